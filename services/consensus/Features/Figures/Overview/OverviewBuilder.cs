using Cluster.Consensus.Allocation;
using Cluster.Consensus.Copies;
using Cluster.Consensus.Placement;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.PublicApi;
using Google.Protobuf.WellKnownTypes;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Figures;

/// <summary>
/// Builds the part of the overview that is the same for all callers. Counts that read the whole pinset are repeated at their own pace,
/// and do not hold the rest up. Not thread-safe.
/// </summary>
internal sealed class OverviewBuilder(
    PeerDirectory directory, ClusterFigures cluster, CopyQueries copies, JobRequests requests, ClusterOptions settings, ApiSteps steps,
    PeerDescriber describer, MoveSurvey survey, Replication.IConsensus consensus, TimeProvider timeProvider,
    IHostApplicationLifetime lifetime, RepairOutlook outlook, Metrics.MetricCache metrics, IRebalanceTracker rebalance)
{
    /// <summary>A regular pass of the scrub is shown as a job only while it has this much left, because most take a moment.</summary>
    private const ulong MinShownPassBytes = 1_000_000_000;

    private static readonly TimeSpan MaxPause = TimeSpan.FromMinutes(2);

    private readonly RecentCount _census = new(
        (request, cancellationToken) => steps.RunAsync(
            "CountCopies", ApiTimeout.Count.ToTimeSpan(), token => copies.CountForApiAsync(request, token), cancellationToken),
        timeProvider,
        lifetime.ApplicationStopping);

    private Dictionary<Job, SharedResult<Survey>> _surveys = [];
    private ProgressEstimator _scrub = new();
    private ProgressEstimator _queue = new();
    private DateTimeOffset _builtAt;

    public async Task<Overview> BuildAsync(CancellationToken cancellationToken)
    {
        var isFollower = settings.FollowerMode;
        var (peers, jobs, figures) = await directory.ReadAsync(cancellationToken);

        // The other peers do not report to a follower, so all its pins would look degraded.
        var (census, isOutdated) = isFollower ? default : await _census.GetAsync(figures);
        var count = census?.Value;
        var plan = isFollower ? null : PinPreview.ToPlan(cluster.PreviewAllocation(PinScope.Background, new()));
        var mayBeRepairing = !settings.DisableRepinning && count?.Pins is { Degraded: > 0 };
        var hasOutage = count?.Pins is { Degraded: > 0 } or { Unavailable: > 0 }
            && peers.Any(static peer => peer.State is PeerState.Unreachable or PeerState.IpfsDown);
        var needsSurvey = (mayBeRepairing || hasOutage) && jobs.All(job => job.Type != JobType.Repair);
        Job[] repairs = needsSurvey ? [new() { Type = JobType.Repair, Automatic = true }] : [];
        var isFinishing = rebalance.IsRunning && jobs.All(job => job.Type != JobType.Rebalance);
        Job[] finishing = isFinishing ? [new() { Type = JobType.Rebalance, Finishing = true }] : [];
        var (errors, repairSurvey) =
            await AddProgressAsync(isFollower ? [] : [.. jobs.Where(job => job.Type != JobType.Maintenance), .. finishing, .. repairs]);
        var overview = new Overview
        {
            Consensus = figures.Consensus,
            Follower = isFollower,
            PinCount = figures.Pins.ToApi(),
            Pins = count?.Pins,
            CountTime = count is null ? null : census!.Time.ToTimestamp(),
            CountOutdated = count is not null && isOutdated,
            Counts = Sum([.. peers.Select(peer => peer.Counts).OfType<PeerCounts>()]),
            FreeBytes = figures.Peers.Sum(peer => peer.GetFreeBytes().GetValueOrDefault().ToApi()),
            CapacityBytes = figures.Peers.Where(peer => peer.GetFreeBytes() is not null).Sum(peer => peer.Space.StorageMax.ToApi()),
            Peers = { peers },
            Jobs =
            {
                jobs,
                finishing.Where(job => !isFollower && job.Progress is not { RemainingPins: 0 }),
                repairs.Where(repair => mayBeRepairing && repair.Progress is { Settled: false }),
            },
        };
        AddEstimates(overview, [.. figures.Peers.Select(peer => peer.Counts?.Scrub).OfType<V1.ScrubResponse>()]);
        if (figures.HasListIndexPercent)
            overview.ListIndex = new() { Percent = figures.ListIndexPercent };
        if (figures.UnjoinedAddresses.Count > 0)
            overview.Problems.Add(ProblemFinder.DescribeUnjoined(figures.UnjoinedAddresses));
        if (ProblemFinder.FindLostMajority(figures.LeaderlessMembers, figures.RespondingMembers) is { } lostMajority)
        {
            overview.Problems.Add(lostMajority);

            // No move can start or end, and a survey that waits for a leader leaves the last estimate in place.
            foreach (var job in overview.Jobs.Where(static job => job is { Type: not JobType.Scrub, Progress: not null }))
                job.Progress = new(job.Progress) { TimeLeft = null, BytesPerSecond = 0 };
        }

        overview.Problems.Add(figures.SeparatedMembers.Select(
            id => ProblemFinder.DescribeSeparated(overview.Peers.FirstOrDefault(peer => peer.Id == id) ?? new() { Id = id })));
        if (figures.ExpiryObstacle.Length > 0)
            overview.Problems.Add(ProblemFinder.DescribeWaitingExpiry(figures.ExpiryObstacle));
        overview.Problems.Add(ProblemFinder.FindWaitingDeletions(figures.Peers, peers));
        if (figures.Backup is not null)
        {
            overview.Backup = BackupJudge.ToStatus(figures.Backup, timeProvider.GetUtcNow());
            overview.Problems.Add(BackupJudge.FindProblems(figures.Backup, timeProvider.GetUtcNow()));
        }

        overview.Problems.Add(TagProblems.Find([.. figures.Peers.Select(peer => describer.Describe(peer.Peer.Id.ToPeerId()))], peers));
        overview.Problems.Add(GatewayAccessRule.FindProblems(figures.Peers));
        overview.Problems.Add(IgnoredKeys.FindProblems(figures.Peers, consensus));
        overview.Problems.Add(ProblemFinder.FindChangedMachines(figures.Peers));
        overview.Notes.Add(ProblemFinder.FindSlowHealing(figures.Peers));
        overview.Problems.Add(ProblemFinder.FindWaitingCollections(figures.Peers));
        overview.Notes.Add(CollectionNotes.Find(figures.Peers));
        overview.Notes.Add(DetourNotes.Find(figures.Peers));
        overview.Notes.Add(MachineNotes.Find(count?.Pins.OnOneMachine ?? 0, peers, metrics.GetMachine));
        overview.Notes.Add(RegionNotes.Find(count?.Pins.InTooFewRegions ?? 0));
        overview.Problems.Add(figures.UnservedSites.Select(site => ProblemFinder.DescribeUnserved(site.Name, site.Reason)));

        // Changes arrive newest first, so a folder seems to have two heads while some are on their way.
        if (!consensus.IsFetching)
            overview.Problems.Add(ProblemFinder.FindDivergedFolders(consensus.State));
        ProblemFinder.Judge(overview, count?.Peers ?? [], plan, census is { Value: null } ? [census.Status.Detail, .. errors] : errors);
        outlook.AddTo(overview, repairSurvey);
        return overview;
    }

    private static PeerCounts Sum(PeerCounts[] peers) => new()
    {
        Copies = peers.Sum(peer => peer.Copies),
        Waiting = peers.Sum(peer => peer.Waiting),
        Pinning = peers.Sum(peer => peer.Pinning),
        Unpinning = peers.Sum(peer => peer.Unpinning),
        Failed = peers.Sum(peer => peer.Failed),
        OldestScrubTime = peers.Min(peer => peer.OldestScrubTime),
    };

    private void AddEstimates(Overview overview, V1.ScrubResponse[] scrubs)
    {
        var now = timeProvider.GetUtcNow();
        var passes = Array.ConvertAll(scrubs, static scrub =>
            scrub.Remaining > 0 ? (Pins: scrub.Remaining, Bytes: scrub.RemainingBytes, Total: scrub.PassBytes)
            : scrub.DueBytes >= MinShownPassBytes ? (Pins: scrub.Due, Bytes: scrub.DueBytes, Total: scrub.DuePassBytes)
            : default);
        var waiting = overview.Counts.Waiting + overview.Counts.Pinning;
        var toScrub = passes.Sum(pass => pass.Pins.ToApi());

        // After a pause the work may be another one.
        if (waiting == 0 || now - _builtAt > MaxPause)
            _queue = new();
        if (toScrub == 0 || now - _builtAt > MaxPause)
            _scrub = new();
        _builtAt = now;
        overview.CreateTime = now.ToTimestamp();
        overview.WaitingTimeLeft = _queue.Observe(now, waiting, 0).TimeLeft;
        var progress = _scrub.Observe(now, toScrub, passes.Sum(pass => pass.Bytes.ToApi()));
        progress.TotalBytes = Math.Max(progress.TotalBytes, passes.Sum(pass => pass.Total.ToApi()));

        // The peers read side by side, so the slowest one decides.
        if (scrubs.Select(static scrub => scrub.SecondsLeft).DefaultIfEmpty().Max() is > 0 and var seconds)
            progress = new(progress) { TimeLeft = new() { Seconds = seconds }, StallTime = null };
        if (toScrub > 0)
            overview.Jobs.Add(new Job { Type = JobType.Scrub, Progress = progress });
    }

    /// <returns>The errors of the surveys that failed, and the survey of a repair.</returns>
    private async Task<(string[] Errors, V1.MoveReport? Repair)> AddProgressAsync(Job[] jobs)
    {
        _surveys = jobs.Distinct().ToDictionary(job => job.Clone(), job => _surveys.GetValueOrDefault(job) ?? CreateSurvey(job));
        var outcomes = await Task.WhenAll(jobs.Select(job => _surveys[job].GetLatestAsync(lifetime.ApplicationStopping)));
        foreach (var (job, outcome) in jobs.Zip(outcomes))
            job.Progress = outcome?.Value?.Progress;
        var repair = outcomes.Where((_, i) => jobs[i].Type == JobType.Repair).FirstOrDefault()?.Value?.Report;
        return ([.. outcomes.Where(outcome => outcome is { Value: null }).Select(outcome => outcome!.Status.Detail)], repair);
    }

    private SharedResult<Survey> CreateSurvey(Job job)
    {
        var estimator = new ProgressEstimator();
        var request = new V1.SurveyMovesRequest { Order = JobMapper.ToOrder(job.Type, job.Peer) };
        return new(SurveyAsync, RecentCount.TtlFactor, timeProvider) { GetMaxTtl = () => _census.MaxTtl };

        async Task<Survey> SurveyAsync()
        {
            var report = await steps.RunAsync(
                "SurveyMoves",
                ApiTimeout.Count.ToTimeSpan(),
                token => job.Automatic ? survey.SurveyAutomaticRepairAsync(token)
                    : job.Finishing ? survey.SurveyMovesInProgressAsync(token)
                    : requests.SurveyAsync(request, token),
                lifetime.ApplicationStopping);
            var pins = report.Queued + report.Fetching + report.Confirming + report.Releasing + report.Blocked;
            var progress = estimator.Observe(timeProvider.GetUtcNow(), pins, report.Bytes, report.Blocked);
            progress.Settled = report.Settled;
            progress.CopiedPins = report.Confirming + report.Releasing;
            progress.Stage = report switch
            {
                { Fetching: > 0 } => Contracts.Api.V1.MoveStage.Fetching,
                { Queued: > 0 } => Contracts.Api.V1.MoveStage.Queued,
                { Confirming: > 0 } => Contracts.Api.V1.MoveStage.Confirming,
                { Releasing: > 0 } => Contracts.Api.V1.MoveStage.Releasing,
                { Blocked: > 0 } => Contracts.Api.V1.MoveStage.Blocked,
                _ => Contracts.Api.V1.MoveStage.Unspecified,
            };
            return new(progress, report);
        }
    }

    private sealed record Survey(JobProgress Progress, V1.MoveReport Report);
}
