using Cluster.Contracts;
using Cluster.Contracts.V1;
using Libp2p.Transfers;

namespace Cluster.Gateway.Adder;

/// <summary>
/// Decides which destinations an upload stops waiting for. A dropped peer stays allocated, keeps the blocks that it has, and fetches the
/// rest by itself. Does no I/O.
/// </summary>
/// <param name="Required">The copies without which the upload fails.</param>
/// <param name="SourceTime">The time in which the upload has not waited for any destination.</param>
/// <param name="PinningTime">The time for which a destination may stand still because it pins what it has received.</param>
public sealed record LagRule(int Required, TimeSpan SourceTime, TimeSpan PinningTime)
{
    /// <summary>The delay that a destination may always cause. Fetching the blocks afterwards costs more than receiving them.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);

    /// <summary>The same for a peer that was dropped recently. Otherwise each piece or shard of a file would wait for it again.</summary>
    public static readonly TimeSpan ShortGrace = TimeSpan.FromSeconds(1);

    /// <summary>A destination that has stood still for longer may be about to fail, so no other is given up in its favour.</summary>
    private static readonly TimeSpan MaxReliableStandstill = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Returns whether a destination has stood still for so long that it cannot take a second copy, as during a garbage collection.
    /// </summary>
    public bool IsStuck(DestinationProgress progress) =>
        !progress.Ended && TimeSpan.FromMilliseconds(progress.StandstillMillis) >= CopyTimeouts.Idle + PinningTime;

    /// <summary>Returns the destinations to drop.</summary>
    /// <param name="destinations">The progress of those that have not failed.</param>
    /// <param name="wasDropped">Returns whether a peer was dropped from another upload recently.</param>
    /// <param name="candidates">Those of <see cref="UploadRoute.Candidates"/> that are neither failed, dropped nor stuck.</param>
    public IReadOnlyList<T> FindLaggards<T>(
        IReadOnlyDictionary<T, DestinationProgress> destinations, Func<T, bool> wasDropped, IReadOnlyCollection<T>? candidates = null)
    {
        var needsCandidates = candidates?.Count >= SecondCopies.Promised;
        var wanted = needsCandidates ? SecondCopies.Promised : Required;

        // An untrusted peer that throws the blocks away would be the fastest of all.
        var needed = destinations
            .Where(each => !needsCandidates || candidates!.Contains(each.Key))
            .Where(static each => !each.Value.Untrusted && each.Value.StandstillMillis < MaxReliableStandstill.TotalMilliseconds)
            .OrderBy(static each => each.Value.BusyMillis).Take(wanted).ToList();
        if (needed.Count < wanted)
            return [];

        // The source and the destinations work at the same time, so the slowest of them would set the speed.
        var neededTime = TimeSpan.FromMilliseconds(Math.Max(SourceTime.TotalMilliseconds, needed[^1].Value.BusyMillis));
        return [.. destinations.Except(needed).Where(each => !each.Value.Ended && Lags(each.Key, each.Value)).Select(each => each.Key)];

        bool Lags(T peer, DestinationProgress progress) =>
            TimeSpan.FromMilliseconds(progress.BusyMillis) > (2 * neededTime) + (wasDropped(peer) ? ShortGrace : Grace)
            || TimeSpan.FromMilliseconds(progress.StandstillMillis) >= TransferWatch.SlowTimeout + PinningTime;
    }
}
