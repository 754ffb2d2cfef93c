using Ipld;

namespace Cluster.Consensus.Census;

/// <summary>
/// Passes the knowledge that a user's request has never had a copy from its earlier holders to those that take it over. Without that, the
/// new holders must report it as a possible loss.
/// </summary>
internal static class FirstFetchProof
{
    /// <summary>Asks the holders of at most 256 pins, and tells them for which pins all have vouched.</summary>
    /// <returns>The pins for which it is too early, because a holder that is up has not reported its copy.</returns>
    public static async Task<List<Cid>> PassOnAsync(ICopyCensus census, IReadOnlyList<Cid> cids, CancellationToken cancellationToken)
    {
        List<Cid> proven = [], undecided = [];
        if (cids.Count > 0)
            await census.TakeAsync(new() { Cids = cids, ChecksFirstFetch = true }, VisitAsync, cancellationToken);
        if (proven.Count > 0)
            await census.TakeAsync(new() { Cids = proven, Unfetched = proven }, null, cancellationToken);
        return undecided;

        ValueTask<bool> VisitAsync(PinCensus pin)
        {
            if (pin.IsProvenUnfetched)
                proven.Add(pin.Pin.Cid);
            else if (pin.Copies.Any(IsUnreported))
                undecided.Add(pin.Pin.Cid);
            return new(true);
        }
    }

    private static bool IsUnreported(PeerCopy copy) =>
        copy is { State: CopyState.Unknown } or { State: CopyState.Waiting, IsQueued: false, IsLegacy: false };
}
