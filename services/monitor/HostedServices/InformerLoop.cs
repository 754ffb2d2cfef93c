using System.Threading.Channels;
using Cluster.Hosting.Workers;
using Cluster.Model;
using Cluster.Monitor.Informers;
using Cluster.Monitor.Metrics;
using Libp2p;

namespace Cluster.Monitor.HostedServices;

/// <summary>Runs one informer periodically and publishes its metrics: at half of their TTL, at a quarter after a failure, and on request.</summary>
public sealed class InformerLoop(IInformer informer, PeerId peer, PeerMonitor hub, TimeProvider time, Action<Exception> failed)
{
    /// <summary>TTL to assume when there is no valid metric.</summary>
    private static readonly TimeSpan DefaultTtl = TimeSpan.FromSeconds(30);

    /// <summary>Timeout of a run. JS-IPFS needs up to a second for the size of its repository, more under load.</summary>
    private static readonly TimeSpan RunTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Timers accept at most about 49 days, but a TTL may be longer.</summary>
    private static readonly TimeSpan MaxDelay = TimeSpan.FromDays(1);

    private readonly Channel<TaskCompletionSource> _asked = Channel.CreateBounded<TaskCompletionSource>(64);
    private IReadOnlyList<InformerMetric> _last = [];
    private long _ranAt = time.GetTimestamp();

    /// <summary>The loop with which this one keeps in step, so that their metrics reach the other peers in one frame.</summary>
    public InformerLoop? Leader { get; init; }

    /// <summary>Runs the informer now; returns when it has run.</summary>
    public async Task RunNowAsync(CancellationToken cancellationToken)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await _asked.Writer.WriteAsync(done, cancellationToken);
        await done.Task.WaitAsync(cancellationToken);
    }

    /// <summary>Requests a run without waiting for it. Several pending requests cause one run.</summary>
    public void RequestRun() => _asked.Writer.TryWrite(new TaskCompletionSource());

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        List<TaskCompletionSource> waiting = [];
        while (true)
        {
            var pause = Align(await RunOnceAsync(cancellationToken));
            waiting.ForEach(asked => asked.TrySetResult());
            waiting.Clear();
            using var deadline = new Deadline(pause < MaxDelay ? pause : MaxDelay, time, cancellationToken);
            try
            {
                await _asked.Reader.WaitToReadAsync(deadline.Token);
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                // Time for the next run.
            }
            while (_asked.Reader.TryRead(out var asked))
                waiting.Add(asked);
        }
    }

    /// <summary>Shortens a pause so that it ends a whole number of such pauses after the leader's last run.</summary>
    private TimeSpan Align(TimeSpan pause)
    {
        Volatile.Write(ref _ranAt, time.GetTimestamp());
        if (Leader is null || pause <= TimeSpan.Zero)
            return pause;
        var rest = pause - TimeSpan.FromTicks(time.GetElapsedTime(Volatile.Read(ref Leader._ranAt)).Ticks % pause.Ticks);

        // A run that came a moment before the leader's is in step already.
        return rest < pause / 100 ? pause : rest;
    }

    private async Task<TimeSpan> RunOnceAsync(CancellationToken cancellationToken)
    {
        using var limit = new Deadline(RunTimeout, time, cancellationToken);
        try
        {
            _last = [.. (await FindAsync(limit.Token)).Where(finding => finding.Valid)];
            Publish(_last);
            return (_last.Count > 0 ? informer.TimeToLive : DefaultTtl) / 2;
        }
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
        {
            _last = [];
            failed(failure is OperationCanceledException ? new TimeoutException($"no response within {RunTimeout.TotalSeconds} s", failure) : failure);
            return informer.TimeToLive / 4;
        }
    }

    /// <summary>Runs the informer. The last metrics are published again before they expire: an IPFS daemon may need longer for the size of a large repository.</summary>
    private async Task<IReadOnlyList<InformerMetric>> FindAsync(CancellationToken cancellationToken)
    {
        var finding = informer.FindAsync(cancellationToken);
        while (_last.Count > 0)
        {
            try
            {
                return await finding.WaitAsync(informer.TimeToLive / 4 < MaxDelay ? informer.TimeToLive / 4 : MaxDelay, time, cancellationToken);
            }
            catch (TimeoutException) when (!finding.IsFaulted)
            {
                Publish(_last);
            }
        }

        return await finding;
    }

    private void Publish(IReadOnlyList<InformerMetric> findings)
    {
        var expire = GoTime.Now(time).Add(GoDuration.FromTimeSpan(informer.TimeToLive)).UnixNanoseconds;
        if (findings.Count > 0)
            hub.PublishLocal([.. findings.Select(finding => Metric(finding, expire))]);
    }

    private Metric Metric(InformerMetric finding, long expire) => new()
    {
        Name = finding.Name,
        Peer = peer,
        Value = finding.Value,
        Expire = expire,
        Valid = true,
        Weight = finding.Weight,
        Partitionable = finding.Partitionable,
    };
}
