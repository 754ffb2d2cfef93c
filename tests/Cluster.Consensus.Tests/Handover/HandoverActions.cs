using Cluster.Consensus.Handover;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Tests.Users;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Handover;

/// <summary>Handovers from Alice to Bob, and what she has for them. Contents are given by their numbers.</summary>
internal static class HandoverActions
{
    /// <summary>An administrator with a password.</summary>
    private static readonly V1.Caller Root = new() { User = "root" };

    public static Task<Api.HandOverResponse> HandOverAsync(this TestPeer peer, bool dryRun = false, params (string, string)[] renames) =>
        peer.CallAsync(new() { Giver = "alice", Receiver = "bob", DryRun = dryRun, Renames = { renames.ToDictionary() } });

    public static Task<Api.HandOverResponse> CallAsync(this TestPeer peer, Api.HandOverRequest request) =>
        peer.Get<HandoverAdministration>().HandOverAsync(Root, PinScope.FromCaller(Root), request, default);

    /// <summary>Gives a user a folder whose versions are uploads of 10 bytes each, in one commit.</summary>
    public static async Task AddFolderAsync(this TestPeer peer, User user, string name, params IEnumerable<int> contents)
    {
        var batch = peer.Operations.BeginBatch();
        FolderVersion[] parents = [];
        foreach (var content in contents)
        {
            var write = peer.Operations.Owned.PlanPin(user.Name, TestPeer.Request(content, new() { Name = name }), uploadedBytes: 10);
            var id = FolderRecordCodec.CreateId($"{content}");
            var version = new FolderVersion(new(user.Name, name), id, write.Pin.Cid, FolderVersionKind.Change)
            {
                Author = user.Name,
                Created = peer.Clock.GetUtcNow(),
                Message = $"step {content}",
            };
            parents = [version.After(parents)];
            batch.Add(user.GetScope(), write with { Operations = [.. write.Operations, StateOperation.Put(parents[0].ToPin())] }, null);
        }

        await batch.CommitAsync(default);
    }

    /// <summary>Returns the requests that keep a content, hidden ones included.</summary>
    public static PinningRequest[] GetKeepers(this PinStore state, int content)
    {
        using var snapshot = state.CreateSnapshot();
        return snapshot.Find(TestPeer.Cid(content)) is null ? [] : [.. snapshot.Requests.ListAll(TestPeer.Cid(content))];
    }

    public static string[] ListFolders(this PinStore state) =>
        [.. state.Folders.Current.Histories.Values.Select(each => $"{each.Key.Owner}/{each.Key.Name} {each.Versions.Count}")];
}
