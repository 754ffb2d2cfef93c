using Cluster.Model.Configuration;
using Libp2p.Pubsub;

namespace Cluster.Consensus.Peering;

/// <summary>Creates gossipsub's options as v1.1.6 does.</summary>
internal static class GossipsubOptionsFactory
{
    /// <summary>Bytes of the author that take part in a message's name.</summary>
    private const int AuthorBytes = 16;

    /// <summary>The list of so many recipients is as long as the metrics that it accompanies.</summary>
    private const int MaxDirectPeers = 256;

    /// <summary>Fixed in v1.1.6, whatever the configuration says.</summary>
    private static readonly TimeSpan SeenFor = TimeSpan.FromMinutes(30);

    internal static GossipsubOptions Options(ClusterSection cluster)
    {
        var (pubsub, usual) = (cluster.Pubsub, new GossipsubOptions());
        var factor = pubsub.DFactor;

        // The ping before a lost one is valid for another interval, within which an offer must make up for the loss.
        var canMetricsWait = pubsub.HeartbeatInterval.ToTimeSpan() * 3 <= cluster.MonitorPingInterval.ToTimeSpan() * 2;
        return usual with
        {
            Degree = factor * usual.Degree,
            DegreeLow = factor * usual.DegreeLow,
            DegreeHigh = factor * usual.DegreeHigh,
            DegreeOutbound = factor * usual.DegreeOutbound,
            DegreeLazy = factor * usual.DegreeLazy,
            HeartbeatInterval = pubsub.HeartbeatInterval.ToTimeSpan(),
            HistoryLength = pubsub.HistoryLength,
            HistoryGossip = Math.Min(pubsub.HistoryGossip, pubsub.HistoryLength),
            MaxIHaveLength = 10_000,
            SeenTtl = SeenFor,
            FloodPublish = pubsub.FloodPublish,
            MaxDirectPeers = MaxDirectPeers,
            PatientTopics = canMetricsWait ? [PubsubTopics.Metrics] : [],
            PatchesFrames = true,
            PeerExchange = !cluster.FollowerMode,
            MessageIdOf = MessageId.ShortAuthor(AuthorBytes),
        };
    }
}
