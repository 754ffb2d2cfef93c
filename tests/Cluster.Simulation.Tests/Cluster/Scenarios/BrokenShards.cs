using System.Reflection;
using Cluster.Consensus.Census;
using Cluster.Consensus.Replication;
using Cluster.Model;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>The parts of <see cref="BrokenFeature.ShardsIgnoreRoots"/>.</summary>
internal static class BrokenShards
{
    /// <summary>Leaves out the writes of parts whose factors and expiry stay as they are.</summary>
    public static object? DropRenewals(IConsensus inner, MethodInfo method, object?[]? arguments)
    {
        if (arguments is [IReadOnlyList<StateOperation> operations, ..])
            arguments[0] = operations.Where(each => !IsRenewal(each.Pin, inner.State.Find(each.Cid))).ToArray();
        return method.Invoke(inner, arguments);
    }

    /// <summary>Leaves out the automatic writes that bring missing parts back.</summary>
    public static object? DropReturns(IConsensus inner, MethodInfo method, object?[]? arguments)
    {
        if (arguments is not [IReadOnlyList<StateOperation> operations, ..] || !operations.All(each => IsMarked(each.Pin)))
            return method.Invoke(inner, arguments);
        return operations.Any(each => inner.State.Contains(each.Cid)) ? method.Invoke(inner, arguments) : new ValueTask<ulong>(0UL);
    }

    private static bool IsMarked(Pin? pin) => pin?.Options.Metadata?.ContainsKey(ShardParts.RenewedKey) == true;

    private static bool IsRenewal(Pin? written, Pin? present) => IsMarked(written)
        && (written!.Options.Replication, written.Options.ExpireAt) == (present?.Options.Replication, present?.Options.ExpireAt);

    /// <summary>A census that looks at no root. The real one leaves them out of a walk that visits pins.</summary>
    public sealed class RootlessCensus(ICopyCensus inner) : ICopyCensus
    {
        public Task<CensusSummary> TakeAsync(
            CensusQuery query, Func<PinCensus, ValueTask<bool>>? visit, CancellationToken cancellationToken) =>
            inner.TakeAsync(query with { VisitsRoots = false }, visit ?? (static _ => new(true)), cancellationToken);
    }
}
