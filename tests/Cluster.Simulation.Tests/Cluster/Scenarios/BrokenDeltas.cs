using System.Reflection;
using Cluster.Consensus.Replication;
using Cluster.Model.PinningService;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Removes from each write what it says about the base of a delta.</summary>
internal static class BrokenDeltas
{
    public static object? DropBases(IConsensus inner, MethodInfo method, object?[]? arguments)
    {
        if (arguments is [IReadOnlyList<StateOperation> operations, ..])
        {
            arguments[0] = operations.Where(each => !KeepsBase(ReadRequest(each))).Select(each => each.Pin is { } pin
                ? each with { Pin = pin with { Ancestry = null, Options = pin.Options with { PinUpdate = default } } }
                : each).ToArray();
        }

        return method.Invoke(inner, arguments);

        static bool KeepsBase(PinningRequest? request) => request is not null && PinningRequestId.IsEntry(request.Parent.Bytes);
    }

    public static object? DropLineages(IConsensus inner, MethodInfo method, object?[]? arguments)
    {
        if (arguments is [IReadOnlyList<StateOperation> operations, ..])
        {
            arguments[0] = operations.Select(each => ReadRequest(each) is { Lineage: not null } request
                ? each with { Pin = (request with { Lineage = null }).ToPin() }
                : each).ToArray();
        }

        return method.Invoke(inner, arguments);
    }

    private static PinningRequest? ReadRequest(StateOperation operation) =>
        operation.Pin is { } entry && PinningRequest.TryFromPin(entry, out var request) ? request : null;
}
