using Cluster.Hosting.Workers;
using Cluster.Pinset;
using Ipld;
using Retries;

namespace Cluster.Consensus.Users;

/// <summary>Runs the <see cref="VersionComparer"/> for the versions whose charges are only upper bounds. Not thread-safe.</summary>
internal sealed class ComparisonWorker(VersionComparer comparer, PinStore state, TimeProvider timeProvider) : IWorker
{
    private const int PageSize = 256;

    /// <summary>The ratio of a pause to the pass before it, so that versions which cannot be compared take little of the time.</summary>
    private static readonly WorkRest Rest = new(10) { Max = TimeSpan.FromMinutes(10) };

    private static readonly TimeSpan MinDelay = TimeSpan.FromSeconds(1);
    private static readonly Backoff IdleDelays = new(MinDelay, TimeSpan.FromMinutes(5));

    private Task _changed = Task.CompletedTask;
    private TimeSpan _backoff = MinDelay;

    public string Name => "version-comparison";

    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        _backoff = _changed.IsCompleted ? MinDelay : IdleDelays.Next(_backoff);
        _changed = state.Owners.WhenChanged;
        var started = timeProvider.GetTimestamp();
        for (var page = ReadPage(after: null); page.Length > 0; page = ReadPage(page[^1]))
        {
            foreach (var (content, owner) in page)
            {
                // A running fetch is compared only once the audit has found that its whole size would not fit the quota.
                var charge = state.Owners.GetCharge(owner, content);
                var isFetching = charge.UploadedBytes == 0 && !state.Requests.GetTally(content).IsSizeFinal;
                if (isFetching && charge.Comparison is null)
                    continue;
                await comparer.CompareAsync(content, owner, isFetching, cancellationToken);
                if (isFetching)
                    _backoff = MinDelay;
            }
        }

        if (ReadPage(after: null).Length == 0)
            return Pace.Idle.NotBefore(MinDelay);
        return Pace.IdleFor(_backoff).NotBefore(MinDelay).NotBefore(Rest.After(timeProvider.GetElapsedTime(started)));
    }

    public Task WaitAsync(CancellationToken cancellationToken) => _changed.WaitAsync(cancellationToken);

    private (Cid Content, string Owner)[] ReadPage((Cid Content, string Owner)? after)
    {
        using var snapshot = state.CreateSnapshot();
        return [.. snapshot.Owned.ListToCompare(after).Take(PageSize)];
    }
}
