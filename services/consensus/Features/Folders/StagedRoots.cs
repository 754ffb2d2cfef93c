using Cluster.Consensus.Deltas;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Pinset;
using Ipld;

namespace Cluster.Consensus.Folders;

/// <summary>
/// Gives the pin of a change a short expiry until it becomes a version, so that it ends by itself if its peer dies. An expiry is only ever
/// extended here, because somebody else may have pinned the same content meanwhile. Thread-safe.
/// </summary>
internal sealed class StagedRoots(PinStore state, PinOperations pins, PieceClock clock, TimeProvider timeProvider)
{
    public static readonly TimeSpan Life = TimeSpan.FromHours(1);

    public static readonly TimeSpan RenewalInterval = Life / 4;

    private volatile Reading? _reading;

    /// <summary>Returns the options of a version with the expiry that its pin has while it is staged.</summary>
    public async ValueTask<PinOptions> ShortenAsync(PinOptions version, CancellationToken cancellationToken)
    {
        var now = await GetTimeAsync(cancellationToken);
        var staged = version with { ExpireAt = GoTime.FromDateTimeOffset(now + Life).ToStoredPrecision() };
        return staged.EndsBefore(version) ? staged : version;
    }

    /// <summary>Returns whether the caller's pin of a root still has the short expiry, so that no other write has asked for more.</summary>
    public async Task<bool> IsStagedAsync(PinScope scope, Cid root, PinOptions version, CancellationToken cancellationToken)
    {
        var renewed = await ShortenAsync(version, cancellationToken);
        using var snapshot = state.CreateSnapshot();
        return FolderNames.FindClaim(snapshot, scope.Owner ?? "", root)?.Options is { } own
            && own.EndsBefore(version) && !renewed.EndsBefore(own);
    }

    /// <summary>Gives the caller's pin of a root the expiry of some options, unless it is gone or lasts that long.</summary>
    public async Task ExtendAsync(PinScope scope, Cid root, PinOptions options, CancellationToken cancellationToken)
    {
        using var snapshot = state.CreateSnapshot();
        if (FolderNames.FindClaim(snapshot, scope.Owner ?? "", root) is not { } claim || !claim.Options.EndsBefore(options))
            return;

        // Only the expiry changes. An edit would also drop the base, which holders that are still pinning need.
        var extended = scope.Owner is { } owner
            ? (snapshot.Owned.FindNewest(owner, root)! with { ExpireAt = options.ExpireAt }).ToPin()
            : claim with { Options = claim.Options with { ExpireAt = options.ExpireAt }, Basis = null };
        await pins.WriteAsync(scope.ForCheckedRecord(), root, [StateOperation.Put(extended)], cancellationToken);
    }

    /// <summary>By a local clock that is behind, the pin would expire at once. One reading of the others' serves many changes.</summary>
    private async ValueTask<DateTimeOffset> GetTimeAsync(CancellationToken cancellationToken)
    {
        if (_reading is not { } reading || timeProvider.GetElapsedTime(reading.Timestamp) >= RenewalInterval)
            _reading = reading = new(await clock.GetDateAsync(cancellationToken), timeProvider.GetTimestamp());
        var agreed = reading.Time + timeProvider.GetElapsedTime(reading.Timestamp);
        var local = timeProvider.GetUtcNow();
        return agreed > local ? agreed : local;
    }

    private sealed record Reading(DateTimeOffset Time, long Timestamp);
}
