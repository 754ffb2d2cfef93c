using System.Threading.Channels;
using Cluster.Consensus.Clients;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting;
using Cluster.Hosting.Workers;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Copies;

/// <summary>
/// Has a peer scrub a copy of which a reader has found a block missing or corrupt. Only that scrub decides whether the copy is damaged,
/// because it may still be being made. Thread-safe.
/// </summary>
public sealed class DamageReporter(
    IConsensus consensus, IPeerCalls calls, IClusterDagReader dags, TimeProvider timeProvider, ILogger logger) : IWorker
{
    private const int MaxQueued = 1024;

    private readonly Channel<(PeerId Peer, Cid Pin)> _queued = Channel.CreateBounded<(PeerId, Cid)>(MaxQueued);

    // These scrubs are not throttled, and any reader of the content gateway can cause one.
    private readonly ExpiringCache<(PeerId Peer, Cid Pin), bool> _reported = new(TimeSpan.FromHours(1), timeProvider);

    public string Name => "damage-reports";

    /// <summary>Queues the scrub, at most once an hour. With a full queue it is left to a later read or to the regular scrub.</summary>
    public void Report(PeerId peer, Cid pin)
    {
        if (pin.IsDefined && !_reported.TryGet((peer, pin), out _) && _queued.Writer.TryWrite((peer, pin)))
            _reported.Set((peer, pin), true, timeProvider.GetTimestamp());
    }

    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        if (!_queued.Reader.TryRead(out var report))
            return Pace.Idle;
        if (!consensus.State.Contains(report.Pin))
            return Pace.Busy;
        foreach (var cid in await dags.GetStoredCidsAsync(consensus.State, report.Pin, cancellationToken))
        {
            if (cid != report.Pin && !BlockSources.IsHolder(consensus.State.Find(cid), report.Peer))
                continue;
            var result = await calls.CallAsync(
                report.Peer, ScrubHandler.Method, new() { Cid = cid.ToByteString(), Start = true }, cancellationToken);
            if (result.Succeeded)
                continue;
            ScrubLog.DamageNotReported(logger, report.Peer, cid, result.Error.Message);
            break;
        }

        return Pace.Busy;
    }

    public Task WaitAsync(CancellationToken cancellationToken) => _queued.Reader.WaitToReadAsync(cancellationToken).AsTask();
}
