using System.Collections;
using Cluster.Consensus.RawMessages;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.PeerRpc;

/// <summary>Peers that go together.</summary>
internal sealed class TestCluster(IReadOnlyList<RpcTestPeer> peers) : IReadOnlyList<RpcTestPeer>, IAsyncDisposable
{
    public int Count => peers.Count;

    public RpcTestPeer this[int index] => peers[index];

    /// <summary>Waits until no peer serves a call any more.</summary>
    public Task IdleAsync() => Eventually.HoldsAsync(() => peers.All(p => p.ServedNow == 0));

    public IEnumerator<RpcTestPeer> GetEnumerator() => peers.GetEnumerator();

    public async ValueTask DisposeAsync()
    {
        foreach (var peer in peers)
            await peer.DisposeAsync();
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}

internal static class TestPeerExtensions
{
    /// <summary>All statuses as a peer lists them.</summary>
    public static async Task<List<V1.GlobalPinInfo>> StatusesAsync(this RpcTestPeer peer, int mask = 0)
    {
        var items = new List<V1.GlobalPinInfo>();
        await peer.Listing.StatusAllAsync(
            mask,
            local: false,
            (RawMessage message) =>
            {
                items.AddRange(V1.GlobalPinInfoBatch.Parser.ParseFrom(message.Span).Items);
                return Task.CompletedTask;
            },
            CancellationToken.None).WaitAsync(TimeSpan.FromSeconds(60));
        return items;
    }
}
