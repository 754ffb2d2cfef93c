using Cluster.Pinset;

namespace Cluster.Consensus.CrdtReplication;

/// <summary>The parts of a replica that bound its history.</summary>
internal sealed record HistoryDependencies(
    PinStore Store, CrdtWriter Writer, ILegacyPeers LegacyPeers, CrdtOptions Options, Random Random, ILogger Logger);
