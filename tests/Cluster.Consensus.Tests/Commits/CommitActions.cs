using Cluster.Consensus.Commits;
using Cluster.Contracts;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Commits;

/// <summary>The calls that a gateway makes at the end of an upload.</summary>
internal static class CommitActions
{
    public static Task<V1.AwaitCopiesResponse> AwaitCopiesAsync(
        this TestPeer peer, PinScope scope, V1.CommitRequest commit, bool isStaged = false, CancellationToken token = default) =>
        peer.Get<UploadConfirmer>().ConfirmAsync(scope, new() { Commit = commit.Clone(), IsStaged = isStaged }, token);

    /// <summary>Waits for the copies of a committed root that has left out blocks.</summary>
    public static Task<V1.AwaitCopiesResponse> ConfirmDeltaAsync(this TestPeer peer, PinScope scope, int root, int copies, string upload)
    {
        var commit = new V1.CommitRequest { Pin = TestPeer.Request(root).ToMessage(), Sources = new() { Upload = upload }, Delta = new() };
        commit.Delivery = new() { Route = new() { MinCopies = copies }, Coverage = V1.Coverage.Delta };
        return peer.AwaitCopiesAsync(scope, commit);
    }
}
