using Cluster.Consensus.Deltas;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.Claims;
using Ipld;

namespace Cluster.Consensus.Folders;

/// <summary>
/// Gives the pin of a change a short expiry until it becomes a version, so that it ends by itself if its peer dies. Another caller may pin
/// the same content at any time, so no write of that expiry may replace theirs. Thread-safe.
/// </summary>
/// <remarks>
/// A user's staged pin is a request of its own. An administrator's shares its record with the other caller, and relies on the
/// <see cref="JoinRule"/>. Beside a peer that lacks that rule it gets no short expiry, because a pin that is left over does less harm.
/// </remarks>
internal sealed class StagedRoots(IConsensus consensus, PinOperations pins, PieceClock clock, TimeProvider timeProvider)
{
    public static readonly TimeSpan Life = TimeSpan.FromHours(1);

    public static readonly TimeSpan RenewalInterval = Life / 4;

    private volatile Reading? _reading;

    /// <summary>Plans the write that gives an owner's pin the expiry of some options; null if it is gone or lasts that long.</summary>
    public static StateOperation? PlanExtension(StateSnapshot snapshot, string owner, Cid root, PinOptions options)
    {
        if (FolderNames.FindClaim(snapshot, owner, root) is not { } claim || !claim.Options.EndsBefore(options))
            return null;
        if (owner.Length > 0)
            return StateOperation.Put((snapshot.Owned.FindNewest(owner, root)! with { ExpireAt = options.ExpireAt }).ToPin());

        // Only the expiry changes. An edit would also drop the base, which holders that are still pinning need.
        var extended = claim with { Options = claim.Options with { ExpireAt = options.ExpireAt }, Basis = null };
        return StateOperation.Put(extended) with { Join = ClaimJoin.Borrowing };
    }

    /// <summary>Returns the options of a version with the expiry that its pin has while it is staged.</summary>
    public async ValueTask<PinOptions> ShortenAsync(PinScope scope, PinOptions version, CancellationToken cancellationToken) =>
        MayExpire(scope) ? await LimitAsync(version, cancellationToken) : version;

    /// <summary>Returns whether a pin that a change has made is still staged, so that no other write has asked for a longer life.</summary>
    public async Task<bool> IsStagedAsync(PinScope scope, Cid root, PinOptions version, CancellationToken cancellationToken)
    {
        var renewed = await LimitAsync(version, cancellationToken);
        using var snapshot = consensus.State.CreateSnapshot();
        if (FolderNames.FindClaim(snapshot, scope.Owner ?? "", root) is not { } claim)
            return false;

        // A user who has pinned the root through another peer at the same time has a second request for it.
        return scope.Owner is { } owner
            ? snapshot.Owned.ListRequests(owner, root).All(request => IsShort(request.ToOwnedPin(null).Options))
            : !MayExpire(scope) || IsShort(claim.Options);

        bool IsShort(PinOptions own) => own.EndsBefore(version) && !renewed.EndsBefore(own);
    }

    /// <summary>Gives the caller's pin of a root the expiry of some options, unless it is gone or lasts that long.</summary>
    public async Task ExtendAsync(PinScope scope, Cid root, PinOptions options, CancellationToken cancellationToken)
    {
        using var snapshot = consensus.State.CreateSnapshot();
        if (PlanExtension(snapshot, scope.Owner ?? "", root, options) is { } extension)
            await pins.WriteAsync(scope.ForCheckedRecord(), root, [extension], cancellationToken);
    }

    /// <summary>Extends the expiry of the caller's staged pin.</summary>
    public async Task RenewAsync(PinScope scope, Cid root, PinOptions version, CancellationToken cancellationToken)
    {
        var renewed = await ShortenAsync(scope, version, cancellationToken);
        if (scope.Owner is not { } owner)
        {
            await ExtendAsync(scope, root, renewed, cancellationToken);
            return;
        }

        // The user may be making the present request a lasting one through another peer, so it is left to expire beside a new one.
        using var snapshot = consensus.State.CreateSnapshot();
        if (snapshot.Owned.FindNewest(owner, root) is not { Failure.Length: 0 } old || !old.ToOwnedPin(null).Options.EndsBefore(renewed))
            return;
        var id = PinningRequestId.Create(old.Id.Microseconds + 1);
        var request = old with { Id = id, ExpireAt = renewed.ExpireAt, FirstMicroseconds = old.KeptSince };
        await pins.WriteAsync(scope.ForCheckedRecord(), root, [StateOperation.Put(request.ToPin())], cancellationToken);
    }

    private bool MayExpire(PinScope scope) => scope.Owner is not null || consensus.JoinsClaims;

    private async ValueTask<PinOptions> LimitAsync(PinOptions version, CancellationToken cancellationToken)
    {
        var now = await GetTimeAsync(cancellationToken);
        var staged = version with { ExpireAt = GoTime.FromDateTimeOffset(now + Life).ToStoredPrecision() };
        return staged.EndsBefore(version) ? staged : version;
    }

    /// <summary>A local clock that is behind would let the pin expire at once. One reading of the others serves many changes.</summary>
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
