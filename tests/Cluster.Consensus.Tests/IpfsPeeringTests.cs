using Cluster.Consensus.Peerset;
using Cluster.Consensus.Tests.PeerRpc;
using Cluster.Model;
using Grpc.Core;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests;

public sealed class IpfsPeeringTests
{
    [Fact]
    public async Task Trusted_members_are_peered_when_they_appear_or_move_and_again_each_minute()
    {
        var self = TestPeer.Id(1);
        await using var peer = new TestPeer(
            wrap: inner => new FakePeersetConsensus(inner, self) { Trusted = { TestPeer.Id(2), TestPeer.Id(3) } });
        var connector = new RecordingConnector();
        var worker = new IpfsPeeringWorker(self, peer.Consensus, peer.Metrics, peer.Remote, connector, peer.Clock);
        Ping(1, "own", "a");
        Ping(2, "second", "b");
        Ping(3, "own", "a");
        Ping(4, "untrusted", "d");

        await worker.StepAsync(default);
        await worker.StepAsync(default);
        Assert.Equal(["b"], connector.Addresses);

        Ping(2, "second", "c");
        await worker.StepAsync(default);
        peer.Clock.Advance(TimeSpan.FromMinutes(1));
        await worker.StepAsync(default);
        Assert.Equal(["b", "c", "c"], connector.Addresses);

        void Ping(int number, string daemon, string address)
        {
            var value = $$"""{"ipfs_id":"{{daemon}}","ipfs_addresses":["{{address}}"]}""";
            var ping = new Metric { Name = "ping", Peer = TestPeer.Id(number), Value = value, Valid = true, Expire = long.MaxValue };
            peer.Metrics.Update([ping], []);
        }
    }

    private sealed class RecordingConnector : V1.Connector.ConnectorClient
    {
        public List<string> Addresses { get; } = [];

        public override AsyncUnaryCall<V1.Empty> AddPeeringAsync(V1.SwarmConnectRequest request, CallOptions options)
        {
            Addresses.AddRange(request.Addresses);
            return new(Task.FromResult(new V1.Empty()), Task.FromResult(new Grpc.Core.Metadata()), () => default, () => [], () => { });
        }
    }
}
