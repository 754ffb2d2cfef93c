using System.Diagnostics.Metrics;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset.CrdtStore;
using Crdt;
using Google.Protobuf;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.CrdtReplication;

/// <summary>Reports the history in metrics and alerts.</summary>
internal sealed class HistoryHostedService : IHostedService, IDisposable
{
    private readonly Meter _meter = new("Cluster.Consensus");
    private readonly CrdtConsensus _consensus;

    /// <summary>Subscribes at once, because the network may start before this service.</summary>
    internal HistoryHostedService(CrdtConsensus consensus, AlertList alerts, TimeProvider timeProvider)
    {
        _consensus = consensus;
        consensus.LegacyPeers!.ShutOut += peer => alerts.Add(CreateAlert(peer, timeProvider));
    }

    public Task StartAsync(CancellationToken cancellationToken)
    {
        var set = new CrdtStoreReader(_consensus.State);
        AddGauge("ipfscluster_history_bytes", "Size of the stored DAG nodes", () => BlockHistory.Read(set).Bytes);
        AddGauge("ipfscluster_history_complete", "1 if all DAG nodes are stored", () => BlockHistory.Read(set).IsComplete ? 1 : 0);
        AddGauge("ipfscluster_history_old_peers", "Trusted peers that need all DAG nodes", () => _consensus.LegacyPeers!.Remembered.Count);
        _meter.CreateObservableCounter("ipfscluster_history_state_merges_total", () => _consensus.StateMerges, null, "Merged states");
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken)
    {
        Dispose();
        return Task.CompletedTask;
    }

    public void Dispose() => _meter.Dispose();

    private static V1.Alert CreateAlert(PeerId peer, TimeProvider timeProvider) => new()
    {
        Metric = new V1.Metric
        {
            Name = "history",
            Peer = ByteString.CopyFrom(peer.Bytes),
            Value = "an older version that needs deleted history: upgrade it",
            Expire = timeProvider.GetUtcNow().ToUnixTimeMilliseconds() * 1_000_000,
        },
        TriggeredAt = GoTime.Now(timeProvider).ToMessage(),
    };

    private void AddGauge(string name, string description, Func<long> read) => _meter.CreateObservableGauge(name, read, null, description);
}
