using System.Collections.Immutable;
using Cluster.Consensus.Jobs;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Placement;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Cluster.Storage;
using Ipld;
using Libp2p;
using static Cluster.Consensus.Events.ObservedJob;
using Event = Cluster.Contracts.Api.V1.Event;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Events;

/// <summary>
/// Records the starts and ends of replicated jobs and of the scrubs that were requested through this peer, and the ends of the jobs of the
/// local runner.
/// </summary>
internal sealed class JobObserver(
    IConsensus consensus, MetricCache metrics, MoveSurvey survey, ClusterOptions options, TimeProvider timeProvider, ILogger logger,
    Func<PeerId, V1.ScrubRequest, CancellationToken, Task<V1.ScrubResponse>> scrub) : IWorker
{
    private const int MaxJobsPerStep = 1024;

    private static readonly WorkRest Rest = new(19);

    private static readonly TimeSpan MinDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StepTimeout = TimeSpan.FromMinutes(15);

    private readonly PinStore _state = consensus.State;
    private readonly Signal _signal = new();
    private ImmutableHashSet<ObservedJob> _removed = [];
    private Task _jobsChanged = Task.CompletedTask;

    public string Name => "job-events";

    /// <summary>Notes the removal of a job, which may have come and gone between two steps. Thread-safe.</summary>
    public void OnJobRemoved(ClusterJob job)
    {
        if (FromStored(job) is { } observed)
            ImmutableInterlocked.Update(ref _removed, jobs => jobs.Add(observed));
    }

    /// <summary>Notes a scrub whose end is to be awaited. Thread-safe.</summary>
    public void OnScrubStarted(PeerId peer, Cid cid) => Report(EventTypes.JobStarted, () =>
    {
        Start(new ObservedJob(Scrub, peer, cid));
        _signal.Set();
    });

    /// <summary>Records the end of a job of the runner. A regular expiry that found nothing is no event. Thread-safe.</summary>
    public void OnCompleted(JobKey job, JobProgress progress)
    {
        var reason = progress.Failed > 0 ? $"{progress.Failed} pins have failed" : string.Empty;
        var observed = new ObservedJob(job.Kind.ToString().ToLowerInvariant(), job.Peer);
        if (job.Kind != JobKind.Expiry || progress.Changed + progress.Failed > 0)
            Report(EventTypes.JobEnded, () => End(observed, new(reason), isInForce: false));
    }

    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(StepTimeout, timeProvider, cancellationToken);
        _signal.Reset();
        _jobsChanged = consensus.State.Jobs.WhenChanged;
        var inForce = consensus.State.Jobs.All.Select(FromStored).OfType<ObservedJob>().ToHashSet();
        foreach (var job in inForce.Union(Interlocked.Exchange(ref _removed, [])))
            Start(job);

        var began = timeProvider.GetTimestamp();
        var rows = _state.Database.ReadRows(ObserverKeys.Jobs, MaxJobsPerStep);
        var isRunning = rows.Count == MaxJobsPerStep;
        foreach (var (key, value) in rows)
        {
            var job = Parse(key);
            var isInForce = inForce.Contains(job);
            var hasEnded = value is not [(byte)JobPhase.Running];
            if (hasEnded && isInForce)
                continue;
            if (hasEnded)
                End(job, null, isInForce);
            else if (await FindOutcomeAsync(job, isInForce, deadline.Token) is { } outcome)
                End(job, outcome, isInForce);
            else
                isRunning = true;
        }

        return isRunning ? Pace.IdleFor(MinDelay + Rest.After(timeProvider.GetElapsedTime(began))) : Pace.Idle;
    }

    public Task WaitAsync(CancellationToken cancellationToken) => _signal.WaitAsync(_jobsChanged, cancellationToken);

    /// <summary>Returns what a job has left undone, which may be nothing; null while it runs.</summary>
    private async Task<Outcome?> FindOutcomeAsync(ObservedJob job, bool isInForce, CancellationToken cancellationToken)
    {
        if (job.Name == Scrub)
        {
            var progress = await scrub(job.Peer, new V1.ScrubRequest { Cid = job.Cid.ToByteString() }, cancellationToken);
            return progress.Error.Length > 0 ? new(progress.Error)
                : progress.Remaining > 0 ? null
                : new Outcome(progress.Damaged > 0 ? $"{progress.Damaged} copies are damaged" : string.Empty);
        }

        // The indexes spare each peer a census until the last move is over. A drain stays in force, other jobs remove themselves.
        var hasMoves = HasMoves(job);
        if (job.Name == Drain && !isInForce)
            return new(hasMoves ? "it was withdrawn" : string.Empty);
        if (hasMoves || (job.Name != Drain && isInForce))
            return null;

        // Other peers report no copies to a follower.
        if (job.Name == Rebalance || options.FollowerMode)
            return new(string.Empty);
        var report = job.Name == Repair
            ? await survey.SurveyRepairAsync(cancellationToken)
            : await survey.SurveyDrainAsync(job.Peer, cancellationToken);
        if (job.Name == Drain ? !report.Settled : report.Fetching > 0)
            return null;
        var left = report.Blocked + report.Queued;
        return new(left switch { 0 => string.Empty, 1 => "1 pin still lacks a copy", _ => $"{left} pins still lack a copy" }, left);
    }

    private bool HasMoves(ObservedJob job)
    {
        using var snapshot = _state.CreateSnapshot();
        using var pins = job.Name == Drain ? snapshot.AllocatedTo(job.Peer) : snapshot.Moving();
        return pins.MoveNext();
    }

    /// <summary>Records the start of a job, unless it has a row already.</summary>
    private void Start(ObservedJob job)
    {
        if (_state.Database.Contains(job.Key))
            return;
        using var batch = new WriteBatch();
        batch.Put(job.Key, [(byte)JobPhase.Running]);
        _state.Journal.Append(batch, Describe(EventTypes.JobStarted, job).ToEntry());
    }

    /// <summary>Ends a job, with an event unless the outcome is null. Its row stays as long as it is in force.</summary>
    private void End(ObservedJob job, Outcome? outcome, bool isInForce)
    {
        using var batch = new WriteBatch();
        if (isInForce)
            batch.Put(job.Key, [(byte)(outcome?.Pins > 0 ? JobPhase.EndedWithRest : JobPhase.Ended)]);
        else
            batch.Delete(job.Key);
        var message = Describe(EventTypes.JobEnded, job);
        message.Reason = outcome?.Reason ?? string.Empty;
        message.PinCount = outcome?.Pins ?? 0;
        _state.Journal.Append(batch, outcome is null ? [] : [message.ToEntry()]);
    }

    private Event Describe(string type, ObservedJob job) =>
        new() { Type = type, Job = job.Name, Peer = job.PeerText, PeerName = metrics.PingOf(job.Peer).PeerName, Cid = job.CidText };

    /// <summary>Writes for a caller whose own work has succeeded, and must not fail for its event.</summary>
    private void Report(string type, Action write)
    {
        try
        {
            write();
        }
        catch (StorageException error)
        {
            EventsLog.EventLost(logger, type, error.Message);
        }
    }

    /// <summary>The unfinished work of a job, in words and as the number of pins that lack a copy.</summary>
    private sealed record Outcome(string Reason, long Pins = 0);
}
