using Cluster.Pinset;

namespace Cluster.Consensus.CrdtReplication;

/// <summary>The parts of a replica that bound its history.</summary>
internal sealed record HistoryDependencies(
    PinStore Store, CrdtWriter Writer, LegacyPeerWatcher LegacyPeers, CrdtOptions Options, TimeProvider TimeProvider, ILogger Logger);
