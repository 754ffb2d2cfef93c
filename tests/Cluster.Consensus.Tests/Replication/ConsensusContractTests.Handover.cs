using Cluster.Consensus.Replication;
using Cluster.Consensus.Tests.Handover;
using Cluster.Pinset.SystemRecords;
using static Cluster.Consensus.Tests.Users.UserActions;

namespace Cluster.Consensus.Tests;

/// <content>A handover, which each mode must carry across the loss of the peer that makes it.</content>
public abstract partial class ConsensusContractTests
{
    [Fact]
    public async Task A_handover_whose_peer_stops_halfway_is_completed_through_another()
    {
        const int Count = 700;
        var peers = await StartAsync(OperationKinds.Current, OperationKinds.Current, OperationKinds.Current);
        foreach (var peer in peers)
            Assert.True(await peer.SupportsAsync(StateOperationKind.Strengthen, Timeout));
        var stopping = new PeerRpc.FakePeersetConsensus(peers[0], TestPeer.Self) { Kinds = OperationKinds.Current.Understood };
        await using TestPeer first = new(other: stopping), second = new(other: peers[1]);
        await first.ForceAsync(Alice.ToPin(), Bob.ToPin());
        await first.AddFolderAsync(Alice, "docs", 1, 2);
        await Task.WhenAll(Enumerable.Range(3, Count - 2).Select(number => Alice.PinAsync(first, number)));
        await Bob.PinAsync(first, 1);
        var commits = 0;
        stopping.BeforeCommit = _ => ++commits > 1 ? throw new IOException("crash") : Task.CompletedTask;

        await Assert.ThrowsAsync<IOException>(() => first.HandOverAsync());

        // A change of requests alone does not advance the sequence number, so there is no signal to wait for.
        await Eventually.HoldsAsync(() => peers[1].State.Owners.GetUsage("bob").Pins > 1 && IsAllKept(peers[1]));
        await StopAsync(0);
        Assert.InRange(peers[1].State.Owners.GetUsage("alice").Pins, 1, Count - 1);

        Assert.Equal(Count, (await second.HandOverAsync()).After.UsedPins);

        peers[0] = await RestartAsync(0, OperationKinds.Current);
        foreach (var peer in peers)
        {
            await Eventually.HoldsAsync(() => peer.State.Owners.GetUsage("alice") == default && peer.State.ListFolders() is ["bob/docs 2"]);
            await WaitAsync(peer, () => Enumerable.Range(1, Count).All(number => peer.State.Find(TestPeer.Cid(number))?.Author == "bob"));
            Assert.True(IsAllKept(peer));
        }

        static bool IsAllKept(IConsensus peer) => Enumerable.Range(1, Count).All(number => peer.State.GetKeepers(number).Length > 0);
    }
}
