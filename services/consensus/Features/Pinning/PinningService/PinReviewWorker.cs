using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Hosting.Workers;
using Cluster.Model;
using Cluster.Pinset.Claims;
using Ipld;

namespace Cluster.Consensus.PinningService;

/// <summary>
/// Reviews the pins whose stored write is not what their claims add up to: a request that needed more copies has ended, or changes of
/// several peers have met. It removes a pin without claims and rewrites any other. It reads no clock. Without a majority it only makes
/// pins stronger, and the others stay on its list.
/// </summary>
public sealed class PinReviewWorker(
    IConsensus consensus, ReviewPlanner planner, RemovalGate gate, ClusterOptions settings, Random random) : IWorker
{
    private const int PageSize = 256;

    /// <summary>A plan with fewer holders asks them for their copies.</summary>
    private const int MaxConcurrentPlans = 16;

    // The rest of a change that another peer made is usually on its way, and one peer's write is enough for all.
    private static readonly TimeSpan MinDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(5);

    private bool _hasWaited;
    private Cid _after;

    /// <inheritdoc/>
    public string Name => "pin-settling";

    /// <inheritdoc/>
    public Pace FirstStep => settings.FollowerMode ? Pace.Done : Pace.Idle;

    /// <inheritdoc/>
    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        if (!_hasWaited)
        {
            _hasWaited = true;
            return Pace.After(MinDelay + ((MaxDelay - MinDelay) * random.NextDouble()));
        }

        _hasWaited = await RunOnceAsync(cancellationToken) == PageSize;
        return _hasWaited ? Pace.Busy : Pace.Idle;
    }

    /// <inheritdoc/>
    public Task WaitAsync(CancellationToken cancellationToken) => consensus.State.Requests.WaitForReviewsAsync(cancellationToken);

    /// <summary>Reviews the next page of the pins to review.</summary>
    /// <returns>Number of contents looked at.</returns>
    public async Task<int> RunOnceAsync(CancellationToken cancellationToken)
    {
        await consensus.StateMergedAsync(cancellationToken);
        var page = ReadPage();
        var usesClaims = page.Length > 0 && await consensus.SupportsAsync(StateOperationKind.Recompute, cancellationToken);
        var operations = new List<StateOperation>();
        foreach (var chunk in page.Chunk(MaxConcurrentPlans))
        {
            var planned = await Task.WhenAll(chunk.Select(async each => usesClaims && each.Pin is { } pin
                ? await planner.PlanAsync(pin, each.Requests, cancellationToken)
                : StateOperation.Review(each.Cid)));
            operations.AddRange(planned.OfType<StateOperation>());
        }

        await gate.CommitAsync(operations, cancellationToken);
        _after = page.Length == PageSize ? page[^1].Cid : default;
        consensus.State.Requests.ResetReviewSignal();
        return page.Length;
    }

    private (Cid Cid, Pin? Pin, RequestTally Requests)[] ReadPage()
    {
        using var snapshot = consensus.State.CreateSnapshot();
        var contents = snapshot.Requests.ListToReview(PageSize, _after);
        return [.. contents.Select(cid => (cid, snapshot.Find(cid), snapshot.Requests.GetTally(cid.Bytes)))];
    }
}
