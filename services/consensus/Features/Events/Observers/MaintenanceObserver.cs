using System.Buffers.Binary;
using Cluster.Consensus.Metrics;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Cluster.Storage;
using Google.Protobuf.WellKnownTypes;
using Libp2p;
using Event = Cluster.Contracts.Api.V1.Event;

namespace Cluster.Consensus.Events;

/// <summary>Records that maintenances begin and end, by comparing those in force with those that have an event. Not thread-safe.</summary>
internal sealed class MaintenanceObserver(PinStore state, MetricCache metrics, TimeProvider timeProvider) : IWorker
{
    private const int MaxPeers = 4096;

    /// <summary>A maintenance ends by the wall clock, which may be set meanwhile.</summary>
    private static readonly TimeSpan MaxDelay = TimeSpan.FromMinutes(1);

    private Task _jobsChanged = Task.CompletedTask;

    public string Name => "maintenance-events";

    public Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        _jobsChanged = state.Jobs.WhenChanged;
        var now = timeProvider.GetUtcNow();
        var ends = state.Jobs.All.Where(job => job.Type == ClusterJobType.Maintenance && job.IsActive(now)).Take(MaxPeers)
            .ToDictionary(static job => job.Peer, static job => job.Until ?? DateTimeOffset.MaxValue);
        var recorded = state.Database.ReadRows(ObserverKeys.Maintenances, MaxPeers)
            .ToDictionary(static row => PeerId.FromBytes(row.Key), static row => BinaryPrimitives.ReadInt64LittleEndian(row.Value));
        foreach (var peer in recorded.Keys.Except(ends.Keys))
            Record(peer, null);
        foreach (var (peer, end) in ends.Where(each => recorded.GetValueOrDefault(each.Key) != each.Value.UtcTicks))
            Record(peer, end);
        return Task.FromResult(ends.Count == 0 ? Pace.Idle : Pace.IdleFor(ends.Values.Append(now + MaxDelay).Min() - now));
    }

    public Task WaitAsync(CancellationToken cancellationToken) => _jobsChanged.WaitAsync(cancellationToken);

    /// <summary>Records a maintenance that lasts until a time, or without one that it is over.</summary>
    private void Record(PeerId peer, DateTimeOffset? end)
    {
        using var batch = new WriteBatch();
        byte[] key = [.. ObserverKeys.Maintenances, .. peer.Bytes];
        var row = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(row, end?.UtcTicks ?? 0);
        if (end is null)
            batch.Delete(key);
        else
            batch.Put(key, row);
        var message = new Event
        {
            Type = end is null ? EventTypes.MaintenanceEnded : EventTypes.MaintenanceStarted,
            Peer = peer.ToString(),
            PeerName = metrics.PingOf(peer).PeerName,
            EndTime = end?.ToTimestamp(),
        };
        state.Journal.Append(batch, message.ToEntry());
    }
}
