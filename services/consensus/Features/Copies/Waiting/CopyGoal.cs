using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>The evidence that a holder must give before its copy counts.</summary>
internal enum ProofKind
{
    /// <summary>It has pinned the root. A peer of v1.1.6 can show that too.</summary>
    Pinned,

    /// <summary>It has pinned the root recursively, and has hashed it since the wait or the upload's run began.</summary>
    Hashed,
}

/// <summary>Gives a root other holders in place of some that have failed. Returns false if no candidate is left.</summary>
internal delegate Task<bool> HolderSubstitution(IReadOnlyList<PeerId> failed, CancellationToken cancellationToken);

/// <summary>The copies of one root for which a caller waits.</summary>
/// <param name="Root">The content.</param>
/// <param name="Evidence">What makes a copy count.</param>
/// <param name="Rule">The number of copies that must count, and the holders that are trusted.</param>
internal sealed record CopyGoal(Cid Root, ProofKind Evidence, CopyRule Rule)
{
    /// <summary>The base and the pieces that the holders have been hashing during the upload; null if they have not.</summary>
    public V1.RunSources? Sources { get; init; }

    /// <summary>
    /// With <see cref="ProofKind.Pinned"/>, the only peers whose pin is enough; null for all. The others must hash, because a holder that
    /// has received nothing may report an old, damaged copy as pinned.
    /// </summary>
    public IReadOnlyList<PeerId>? Supplied { get; init; }

    /// <summary>The peers that have just failed. They are asked only if the other holders are too few.</summary>
    public IReadOnlyList<PeerId> Failed { get; init; } = [];

    /// <summary>Null if the holders must stay as they are.</summary>
    public HolderSubstitution? SubstituteAsync { get; init; }
}
