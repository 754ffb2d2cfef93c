using Cluster.Consensus.Pinning;
using Cluster.Hosting.Workers;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Folders;

/// <summary>
/// Has the coordinator end the versions beyond the limits of their folders. It passes the <see cref="RemovalGate"/>, because a peer that is
/// cut off may not know that a limit was raised. Not thread-safe.
/// </summary>
internal sealed class LimitWorker(
    PinStore state, FolderRecorder coordinator, VersionCommitter committer, RemovalGate gate, TimeProvider timeProvider) : IWorker
{
    /// <summary>The ratio of a pause to the search before it, so that long histories leave the processor to the changes.</summary>
    private static readonly WorkRest Rest = new(20);

    private static readonly TimeSpan MinDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);

    /// <summary>The pause while versions wait for the copies of a newer one, or for the clocks of a majority.</summary>
    private static readonly TimeSpan SparedInterval = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan MaxAgeInterval = TimeSpan.FromMinutes(10);

    private Task _changed = Task.CompletedTask;

    public string Name => "folder-limits";

    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        var catalog = state.Folders.Current;
        var startedAt = timeProvider.GetTimestamp();
        _changed = catalog.WhenReplaced;
        var due = catalog.Limits.IsEmpty ? [] : ListDue();
        var pause = Rest.After(timeProvider.GetElapsedTime(startedAt)) + MinDelay;
        if (due.Count == 0)
        {
            var ages = catalog.Limits.Values.Select(static limits => limits.Age).Where(static age => age > TimeSpan.Zero).ToList();
            var interval = ages.Select(static age => age / 10).Append(MaxAgeInterval).Min();
            return (ages.Count > 0 ? Pace.IdleFor(interval) : Pace.Idle).NotBefore(pause);
        }

        if (!await coordinator.IsLocalAsync(cancellationToken) || await gate.TryGetPermitAsync(cancellationToken) is not { } permit)
            return Pace.After(RetryDelay).NotBefore(pause);
        var hasDropped = false;
        foreach (var folder in due)
            hasDropped |= await committer.DropSurplusAsync(folder, permit, cancellationToken);
        return hasDropped ? Pace.After(pause) : Pace.IdleFor(SparedInterval).NotBefore(pause);
    }

    public Task WaitAsync(CancellationToken cancellationToken) => _changed.WaitAsync(cancellationToken);

    private List<FolderKey> ListDue()
    {
        using var snapshot = state.CreateSnapshot();
        var now = timeProvider.GetUtcNow();
        var due = snapshot.Folders.Limits.Values
            .Where(limits => LimitRule.ListBeyond(snapshot, limits, now).Exists(static version => !version.IsKept));
        return [.. due.Select(static limits => limits.Folder)];
    }
}
