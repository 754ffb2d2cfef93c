using Cluster.Contracts;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Folders;
using Cluster.Hosting.PublicApi;
using Cluster.Model;

namespace Cluster.Gateway.Adder;

/// <summary>Gives a piece or the root of a push the base and the options of its folder.</summary>
internal static class PushPlanner
{
    /// <exception cref="Grpc.Core.RpcException">The folder cannot be changed.</exception>
    public static async Task<AddParameters> PlanAsync(
        ServiceClients peer, AddParameters parameters, PushParameters push, CancellationToken cancellationToken)
    {
        ApiLimits.CheckFolderMessage(push.Message);
        FolderInput.ParsePath(push.Path, "path", mayBeRoot: true);
        if (push.Creates)
            return parameters with { Options = parameters.Options with { Name = push.Folder }, CreatesFolder = true };
        var start = await new FolderCalls(peer).BeginAsync(new() { Folder = push.Folder, OnlyReads = true }, cancellationToken);
        var given = parameters.Options;
        return parameters with
        {
            Base = start.Cid.ToCid(),
            Options = Combine(start.Options.ToModel(), given) with { Base = start.Cid.ToCid() },
            Push = push with { HasOwnOptions = given.Replication != default || given.HasExpiry || given.Metadata is { Count: > 0 } },
        };
    }

    /// <summary>Returns the options of the newest version with those that the push names. Metadata is combined key by key.</summary>
    private static PinOptions Combine(PinOptions inherited, PinOptions given)
    {
        var added = given.Metadata ?? Metadata.Empty;
        var kept = (inherited.Metadata ?? Metadata.Empty).Where(entry => !added.ContainsKey(entry.Key));
        return inherited with
        {
            Replication = given.Replication == default ? inherited.Replication : given.Replication.CompleteWith(inherited.Replication),
            ExpireAt = given.HasExpiry ? given.ExpireAt : inherited.ExpireAt,
            Metadata = added.Count > 0 ? Metadata.From(kept.Concat(added)) : inherited.Metadata,
        };
    }
}
