using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.PinningService;

/// <summary>The state of a content, and what the silence of a holder leaves open about it.</summary>
/// <param name="Shown">The state by the answers of the other holders.</param>
public readonly record struct ContentState(V1.PinningState Shown)
{
    /// <summary>Whether only a silent holder can have the content or be working on it.</summary>
    public bool IsUnknown { get; private init; }

    /// <summary>Whether the content is pinned if the silent holders have it, although others are still working.</summary>
    internal bool MayBePinned { get; init; }

    /// <summary>The API has no word for an unknown state, and clients wait for what is queued.</summary>
    internal static ContentState Unknown => new(V1.PinningState.Queued) { IsUnknown = true };

    /// <summary>Returns whether a filter selects the content.</summary>
    /// <exception cref="ClusterException">That depends on a silent holder.</exception>
    internal bool Passes(PinningFilter filter, Cid cid) =>
        (IsUnknown && !filter.WantsAnyState) || (MayBePinned && filter.Wants(Shown) != filter.Wants(V1.PinningState.Pinned))
            ? throw CreateError(cid)
            : filter.Wants(Shown);

    /// <exception cref="ClusterException">The state is unknown.</exception>
    internal void ThrowIfUnknown(Cid cid)
    {
        if (IsUnknown)
            throw CreateError(cid);
    }

    private static ClusterException CreateError(Cid cid) => new(
        ClusterErrorKind.Unavailable,
        $"the status of {cid} is unknown, because a peer that should hold it does not answer: try again later, or list all four statuses");
}
