using System.Buffers.Binary;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Tests.PeerRpc;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Libp2p;
using static Cluster.Consensus.Tests.TestPeer;

namespace Cluster.Consensus.Tests.Pinning;

public sealed class MajorityClockTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_draining_peer_without_valid_pings_votes_while_it_is_connected(bool isConnected)
    {
        await using var peer = new TestPeer(wrap: static inner => new FakePeersetConsensus(inner, Self) { Trusted = { Id(1) } });
        await peer.ForceAsync(new ClusterJob(ClusterJobType.Drain, Id(1)).ToPin());
        var rightTime = GoTime.Now(peer.Clock).UnixNanoseconds;
        peer.Clock.Advance(TimeSpan.FromHours(3));
        var response = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(response, rightTime);
        var clock = peer.Create<MajorityClock>(new FakeClockCalls(isConnected, [.. response, .. peer.Consensus.GetPosition()]));

        var agreed = await clock.GetAgreedTimeAsync(default).WaitAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(isConnected ? rightTime : GoTime.Now(peer.Clock).UnixNanoseconds, agreed?.UnixNanoseconds);
    }

    private sealed class FakeClockCalls(bool isConnected, byte[] response) : IPeerCalls
    {
        public PeerId LocalPeer => Self;

        public bool IsConnected(PeerId peer) => isConnected;

        public Task<PeerResult<TResponse>> CallAsync<TRequest, TResponse>(
            PeerId peer, PeerMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken)
            where TRequest : class
            where TResponse : class => Task.FromResult(new PeerResult<TResponse>((TResponse)(object)response));

        public IAsyncEnumerable<PeerResult<TResponse>> StreamAsync<TRequest, TResponse>(
            PeerId peer, PeerMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken)
            where TRequest : class
            where TResponse : class => throw new NotSupportedException();
    }
}
