using Cluster.Pinset.CrdtStore;
using Cluster.Storage;
using Crdt;

namespace Cluster.Consensus.Tests.CrdtReplication;

public sealed class LostAncestorTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task A_peer_with_a_gap_includes_a_position_only_if_its_owner_says_that_it_lacks_the_ancestor_too()
    {
        await using var writer = await CrdtTestPeer.OnLoopback().StartAsync();
        await writer.PinAsync(1);
        await writer.PinAsync(2);
        await using var unaware = await CrdtTestPeer.OnLoopback().StartAsync();
        await using var aware = await CrdtTestPeer.OnLoopback().StartAsync();
        await using var follower = await CrdtTestPeer.OnLoopback().StartAsync();
        await Task.WhenAll(follower.DialAsync(unaware), follower.DialAsync(aware));
        Merge(aware, writer, nodes: 2);
        Merge(follower, writer, nodes: 1);
        var position = unaware.Consensus.GetPosition();

        Assert.False(follower.Consensus.Includes(position));
        Assert.True(await follower.Consensus.IncludesAsync(unaware.Id, position, Patience, default));
        Assert.False(await follower.Consensus.IncludesAsync(aware.Id, aware.Consensus.GetPosition(), Patience, default));
        Assert.False(await follower.Consensus.IncludesAsync(TestPeer.Id(9), position, Patience, default));
    }

    /// <summary>Stores the newest nodes of a chain without the peer's writer, which would announce them and fetch the rest.</summary>
    private static void Merge(CrdtTestPeer peer, CrdtTestPeer source, int nodes)
    {
        using var batch = new WriteBatch();
        var set = new CrdtTransaction(peer.Database, batch, peer.State.DagKeyPrefix);
        var (core, output) = (MerkleCrdt.Open(set), new CrdtOutput());
        core.HeadsReceived(set, [.. source.Heads.Keys], output);
        for (var i = 0; i < nodes; i++)
        {
            Assert.True(MerkleCrdt.TryGetBlock(source.Set, output.Fetches[i], out var bytes));
            core.BlockArrived(set, output.Fetches[i], bytes, output);
        }

        foreach (var block in output.Fetches.Skip(nodes))
            core.BlockUnavailable(set, block);
        peer.Database.Write(batch, Durability.Buffered);
    }
}
