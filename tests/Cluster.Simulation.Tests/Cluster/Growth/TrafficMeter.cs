using System.Buffers;
using Cluster.Consensus.Peering;
using Cluster.Consensus.PeerRpc.Codecs;
using Cluster.Model;
using Cluster.Model.Configuration;
using GoRpc.Msgpack;
using Libp2p;
using Libp2p.Pubsub;
using Libp2p.Tests.Pubsub;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>
/// Counts the messages that each peer receives from others, and their bytes without the framing of libp2p. The simulated network delivers
/// a broadcast once, so its cost is found by sending it through the product's gossipsub as well.
/// </summary>
internal sealed class TrafficMeter
{
    public const string MetricsKind = "metrics";

    private const string HeadsKind = "heads";

    private readonly Dictionary<PeerId, int> _numbers;
    private readonly ConnectedGossip _metrics;
    private readonly ConnectedGossip _heads;
    private Dictionary<(string Kind, int Peer), (long Messages, long Bytes)> _received = [];

    public TrafficMeter(IReadOnlyList<Machine> machines, GossipsubOptions options)
    {
        _numbers = machines.Index().ToDictionary(machine => machine.Item.Id, machine => machine.Index);
        GossipsubOptions[] all = [.. machines.Select(_ => options)];
        _metrics = new(PubsubTopics.Metrics, all) { Arrived = (peer, bytes) => Count(MetricsKind, peer, bytes) };
        _heads = new(PubsubTopics.Heads("ipfs-cluster"), all) { Arrived = (peer, bytes) => Count(HeadsKind, peer, bytes) };
    }

    /// <summary>The options of gossipsub in a peer with the default configuration.</summary>
    public static GossipsubOptions DefaultOptions { get; } = GossipsubOptionsFactory.Options(new ClusterSection());

    /// <summary>Counts the metrics of a peer, and the length of its queue, which the simulated monitor leaves out.</summary>
    public void PublishMetrics(Machine author, Metric[] metrics) =>
        _metrics.Publish(_numbers[author.Id], [.. metrics.Append(metrics[0] with { Name = "pinqueue", Value = "0" }).Select(Encode)]);

    public void PublishHeads(Machine author, ReadOnlyMemory<byte> heads) => _heads.Publish(_numbers[author.Id], heads.ToArray());

    public void Heartbeat()
    {
        _metrics.Heartbeat();
        _heads.Heartbeat();
    }

    /// <summary>Closes the connections of a machine that has died.</summary>
    public void Disconnect(Machine machine)
    {
        foreach (var other in _numbers.Values)
        {
            _metrics.Disconnect(_numbers[machine.Id], other);
            _heads.Disconnect(_numbers[machine.Id], other);
        }
    }

    public void CountCall(Machine caller, PeerId server, string kind, int requestBytes, IEnumerable<int> responseBytes)
    {
        Count(kind, _numbers[server], requestBytes);
        foreach (var bytes in responseBytes)
            Count(kind, _numbers[caller.Id], bytes);
    }

    /// <summary>Returns what was received since the last call.</summary>
    public Dictionary<(string Kind, int Peer), (long Messages, long Bytes)> Take()
    {
        var taken = _received;
        _received = [];
        return taken;
    }

    private static byte[] Encode(Metric metric)
    {
        var data = new ArrayBufferWriter<byte>();
        MetricCodec.Write(new MsgpackWriter(data), metric);
        return data.WrittenSpan.ToArray();
    }

    private void Count(string kind, int peer, int bytes)
    {
        var (messages, sum) = _received.GetValueOrDefault((kind, peer));
        _received[(kind, peer)] = (messages + 1, sum + bytes);
    }
}
