using Cluster.Consensus.Serving;
using Cluster.Model;
using Cluster.Pinset;
using Ipld;

namespace Cluster.Consensus.Links;

/// <summary>Finds the pins that a user may read from the content gateway. Thread-safe.</summary>
internal sealed class ReadablePins(PinStore state, SharedCatchUp catchUp)
{
    /// <summary>
    /// Returns the pin of either version of a CID as a user sees it; null if there is none. The pin may be a moment old, so the other peers
    /// are asked before that. They are also asked if another user has the pin, so that the time of the answer does not reveal it.
    /// </summary>
    /// <param name="owner">The user if it reaches only its own pins; otherwise null.</param>
    /// <param name="cid">The root.</param>
    /// <param name="cancellationToken">Cancels the wait for the other peers.</param>
    public async Task<Pin?> FindAsync(string? owner, Cid cid, CancellationToken cancellationToken)
    {
        if (FindEither() is { } pin)
            return pin;
        await catchUp.WaitAsync(cancellationToken);
        return FindEither();

        Pin? FindEither() => Find(owner, cid) ?? (cid.TryGetOtherVersion(out var other) ? Find(owner, other) : null);
    }

    private Pin? Find(string? owner, Cid cid)
    {
        using var snapshot = state.CreateSnapshot();
        var pin = snapshot.Find(cid);
        return pin is null || owner is null
            ? pin
            : snapshot.Owned.ListRequests(owner, cid).FirstOrDefault(static request => request.Failure.Length == 0)?.ToOwnedPin(pin);
    }
}
