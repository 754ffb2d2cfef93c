using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Cluster.Model;
using Cluster.Pinset;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Copies;

/// <summary>
/// Walks the pinset in rounds, and samples each copy on a follower that has not passed within <c>scrub_interval</c>. A round ends with one
/// path through a random copy that had passed, so that a follower cannot delete its copies after their samples.
/// </summary>
internal sealed class SamplingWorker(
    IConsensus consensus, FollowerSampler sampler, SampleMisses misses, PassedSamples passed, ClusterOptions options, Random random,
    TimeProvider timeProvider) : IWorker
{
    /// <summary>As in a scrub, a small copy counts as this much, because its requests cost more than its bytes.</summary>
    private const long MinBytesPerCopy = 500_000;

    /// <summary>The rate while <c>scrub_bytes_per_second</c> is not set, because the time of a follower's disk is unknown here.</summary>
    private const long DefaultBytesPerSecond = 20_000_000;

    private const int MaxConcurrentFollowers = 16;

    /// <summary>Ratio of the pause after a page to the time that it took to read the page from the database.</summary>
    private static readonly WorkRest Rest = new(20);

    /// <summary>A follower that has used up this time in a page is left to the next round, or it would hold up the others.</summary>
    private static readonly TimeSpan MaxTimePerPage = TimeSpan.FromMinutes(5);

    private Progress[] _round = [];
    private Cid _after;
    private bool _isLastPage;
    private double _bytesPerSecond;

    public string Name => "follower-samples";

    private bool Repeats => options.ScrubInterval > TimeSpan.Zero;

    /// <summary>Samples a copy again that an operator has had scrubbed. An undefined CID stands for all copies of the peer.</summary>
    public void OnScrubStarted(PeerId peer, Cid pin)
    {
        if (!sampler.Covers(peer))
            return;
        if (pin.IsDefined)
            passed.Forget(peer, pin);
        else
            passed.Forget(peer);
        sampler.RoundRequested.Set();
    }

    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        if (_round.Length == 0 && !await TryBeginRoundAsync(cancellationToken))
            return Pace.IdleFor(options.StateSyncInterval);
        if (_round.Where(IsDue).Take(MaxConcurrentFollowers).ToList() is [_, ..] due)
        {
            var bytes = await Task.WhenAll(due.Select(follower => SampleNextAsync(follower, cancellationToken)));
            return Pace.After(TimeSpan.FromSeconds(bytes.Sum() / _bytesPerSecond));
        }

        foreach (var progress in _round)
            progress.HasGaps |= progress.IsSkipped || progress.Due.Count > 0;
        if (!_isLastPage)
            return Pace.After(Rest.After(ReadPage()));
        foreach (var progress in _round.Where(static each => !each.HasGaps))
            misses.OnAllSampled(progress.Follower, progress.FailuresAtStart);
        passed.Counts = _round.ToDictionary(static each => each.Follower, static each => each.Passed);
        _round = [];
        return Pace.IdleFor(options.StateSyncInterval);
    }

    public Task WaitAsync(CancellationToken cancellationToken) => sampler.RoundRequested.WaitAsync(cancellationToken);

    private async Task<bool> TryBeginRoundAsync(CancellationToken cancellationToken)
    {
        var members = await consensus.PeersAsync(cancellationToken);
        _round = [.. members.Where(sampler.Covers).Select(peer => new Progress(peer) { FailuresAtStart = misses.CountFailures(peer) })];
        (_after, _isLastPage) = (default, false);

        // Every trusted peer takes its own samples, and together they keep to the rate of one scrub.
        var rate = options.ScrubBytesPerSecond > 0 ? options.ScrubBytesPerSecond : DefaultBytesPerSecond;
        _bytesPerSecond = (double)rate / Math.Max(1, members.Count - _round.Length);
        return _round.Length > 0;
    }

    private bool IsDue(Progress progress) => progress is { Due.Count: > 0, IsSkipped: false } && !misses.IsFailing(progress.Follower);

    /// <summary>Queues the copies of the next page of pins, and returns the time that this took.</summary>
    private TimeSpan ReadPage()
    {
        var (start, pins) = (timeProvider.GetTimestamp(), new List<Pin>());
        using var snapshot = consensus.State.CreateSnapshot();
        using var cursor = snapshot.List(new PinFilter { After = _after });
        while (pins.Count < CopyLimits.MaxCids && cursor.MoveNext())
            pins.Add(cursor.Current);
        var last = pins.Count == CopyLimits.MaxCids ? pins[^1].Cid : default;
        var valid = passed.Prune(_after, last, pins, Repeats ? options.ScrubInterval : TimeSpan.MaxValue);
        (_after, _isLastPage) = (last, !last.IsDefined);
        foreach (var progress in _round)
        {
            (progress.Due, progress.HasReported, progress.TimeInPage) = ([], false, TimeSpan.Zero);
            foreach (var pin in pins.Where(pin => pin.Type != PinType.Meta && !pin.IsRemoteFor(progress.Follower)))
            {
                if (!valid.Contains((progress.Follower, pin.Cid)))
                    progress.Due.Add(pin);
                else if (random.NextInt64(++progress.Passed) == 0)
                    progress.SpotCheck = pin;
            }

            if (_isLastPage && Repeats && progress.SpotCheck is { } chosen)
                progress.Due.Add(chosen);
        }

        return timeProvider.GetElapsedTime(start);
    }

    /// <summary>Takes one sample of a follower, or first asks which of the due copies it has. Returns the bytes to charge.</summary>
    private async Task<long> SampleNextAsync(Progress progress, CancellationToken cancellationToken)
    {
        if (!progress.HasReported)
        {
            var claimed = await sampler.ListClaimedAsync(progress.Follower, progress.Due, cancellationToken);
            (progress.Due, progress.HasReported, progress.IsSkipped) = (claimed ?? [], true, claimed is null);
            return MinBytesPerCopy;
        }

        var (start, pin) = (timeProvider.GetTimestamp(), progress.Due[^1]);
        progress.Due.RemoveAt(progress.Due.Count - 1);
        var isSpotCheck = ReferenceEquals(pin, progress.SpotCheck);
        var paths = isSpotCheck ? 1 : FollowerSampler.Paths;
        var (hasPassed, bytes) = await sampler.SampleAsync(progress.Follower, pin, paths, cancellationToken);
        progress.Passed += (hasPassed == true ? 1 : 0) - (isSpotCheck ? 1 : 0);
        progress.HasGaps |= hasPassed == false;
        progress.TimeInPage += timeProvider.GetElapsedTime(start);
        progress.IsSkipped = progress.TimeInPage > MaxTimePerPage;
        return Math.Max(bytes, MinBytesPerCopy);
    }

    /// <summary>The part of one follower in a round.</summary>
    private sealed class Progress(PeerId follower)
    {
        public PeerId Follower => follower;

        /// <summary>The pins of the current page that are still to be sampled.</summary>
        public List<Pin> Due { get; set; } = [];

        public bool HasReported { get; set; }

        public TimeSpan TimeInPage { get; set; }

        /// <summary>Whether it is silent or too slow, and gets no further sample in this round.</summary>
        public bool IsSkipped { get; set; }

        /// <summary>Whether a copy that was due in this round has not passed.</summary>
        public bool HasGaps { get; set; }

        public long FailuresAtStart { get; init; }

        public long Passed { get; set; }

        public Pin? SpotCheck { get; set; }
    }
}
