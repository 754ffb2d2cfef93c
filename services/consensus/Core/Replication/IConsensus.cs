using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.Claims;
using Cluster.Pinset.Records;
using Cluster.Pinset.Transfer;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Replication;

/// <summary>
/// The consensus component: how peers agree on the pinset. In every mode each change that takes effect on this peer is written to <see cref="State"/>, gets a
/// sequence number there and is sent to watchers.
/// </summary>
public interface IConsensus : IAsyncDisposable
{
    /// <summary>The name of the mode, for display: "crdt" or "raft".</summary>
    string Kind { get; }

    /// <summary>Whether peers are added and removed by agreement. Otherwise every peer with valid metrics is a member.</summary>
    bool HasExplicitPeerset => false;

    /// <summary>Whether changes of other peers are known to be on their way.</summary>
    bool IsFetching => false;

    /// <summary>Returns whether <see cref="State"/> has changes whose predecessors are missing and may still arrive.</summary>
    bool AwaitsOlderChanges() => false;

    /// <summary>Returns the running time for which each of those predecessors has been awaited.</summary>
    TimeSpan[] ListWaitsForChanges() => [];

    /// <summary>This peer's replica.</summary>
    PinStore State { get; }

    /// <summary>Completes when operations can be committed. A Raft member that has a pinset stops waiting for a leader, and serves reads.</summary>
    /// <exception cref="ClusterException">The component will not become ready (such as no leader in time); the message says why.</exception>
    Task ReadyAsync(CancellationToken cancellationToken);

    /// <summary>Completes when <see cref="State"/> has the changes that the peer lacked at its start, as far as the mode can tell.</summary>
    /// <exception cref="ClusterException">As for <see cref="ReadyAsync"/>.</exception>
    Task CaughtUpAsync(CancellationToken cancellationToken) => ReadyAsync(cancellationToken);

    /// <summary>Asks other peers for their changes, and waits until <see cref="State"/> has them. This can take as long as a join.</summary>
    /// <exception cref="ClusterException">In Raft mode, there is no leader.</exception>
    async Task<PeerContact> CatchUpWithPeersAsync(CancellationToken cancellationToken)
    {
        await ReadyAsync(cancellationToken);
        await SynchronizeAsync(cancellationToken);
        return PeerContact.Current;
    }

    /// <summary>Completes when no merge of another peer's state is due. Until then <see cref="State"/> is too stale for automatic writes.</summary>
    Task StateMergedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>
    /// In Raft mode, waits until <see cref="State"/> has every change that any peer acknowledged before the call, and returns true. The other modes have no such
    /// moment: they return false.
    /// </summary>
    /// <exception cref="ClusterException">There is no leader, so the last change is unknown.</exception>
    ValueTask<bool> SynchronizeAsync(CancellationToken cancellationToken) => new(false);

    /// <summary>Synchronizes as <see cref="SynchronizeAsync"/> does, but goes on with the local pinset if the Raft leader is lost.</summary>
    async ValueTask<Freshness> SynchronizeForReadAsync(CancellationToken cancellationToken) =>
        await SynchronizeAsync(cancellationToken) ? Freshness.Current : Freshness.Unknown;

    /// <summary>
    /// Commits operations in order and atomically. Completes when they are durable on this peer (and, in Raft mode, on a majority). Concurrent calls share a batch; a
    /// single call is not delayed.
    /// </summary>
    /// <returns>The sequence number of the state's last change after the operations.</returns>
    ValueTask<ulong> CommitAsync(IReadOnlyList<StateOperation> operations, CancellationToken cancellationToken);

    /// <summary>
    /// Returns whether all members understand a kind of operation. <see cref="CommitAsync"/> rejects the kind until they do, so callers of a new kind ask first.
    /// </summary>
    ValueTask<bool> SupportsAsync(StateOperationKind kind, CancellationToken cancellationToken) => new(OperationKinds.Current.Assumed.Contains(kind));

    /// <summary>
    /// Whether all members are known to understand <see cref="StateOperation.Join"/>. Until then it is left out of a commit, and one of two
    /// concurrent claims replaces the other.
    /// </summary>
    bool JoinsClaims => true;

    /// <summary>Replaces the pinset by an exported one; nothing changes when the input is bad.</summary>
    /// <returns>Pins imported.</returns>
    Task<ulong> ImportAsync(Stream input, StateImportOptions options, CancellationToken cancellationToken);

    /// <summary>The members, this peer included, sorted by id.</summary>
    ValueTask<IReadOnlyList<PeerId>> PeersAsync(CancellationToken cancellationToken);

    /// <summary>Returns a position that includes every change in <see cref="State"/>. Unlike sequence numbers, positions compare between peers.</summary>
    byte[] GetPosition() => [];

    /// <summary>Returns whether <see cref="State"/> has every change of a position; false in doubt.</summary>
    bool Includes(ReadOnlySpan<byte> position) => position.IsEmpty;

    /// <summary>Returns whether <see cref="State"/> has every change of a position. In doubt it may ask the position's owner.</summary>
    ValueTask<bool> IncludesAsync(PeerId owner, ReadOnlyMemory<byte> position, TimeSpan timeout, CancellationToken cancellationToken) =>
        new(Includes(position.Span));

    /// <summary>The leader in Raft mode, as far as this peer knows.</summary>
    PeerId? Leader => null;

    /// <summary>Whether writes need a leader, and this peer knows none.</summary>
    bool LacksLeader => false;

    /// <summary>Whether pins can be allocated to a peer. In modes without an explicit peerset, its metrics alone decide.</summary>
    bool IsMember(PeerId peer) => true;

    /// <summary>Whether operations of a peer are accepted.</summary>
    bool IsTrusted(PeerId peer);

    /// <summary>The trusted peers that ran v1.1.6 when they were last seen, also before a restart. Raft mode has none.</summary>
    IReadOnlyList<PeerId> OlderPeers => [];

    /// <summary>Returns whether a peer may run v1.1.6, as any may that this process has not seen.</summary>
    bool MayBeOlder(PeerId peer) => OlderPeers.Contains(peer);

    /// <summary>Accepts operations of a peer from now on.</summary>
    void Trust(PeerId peer);

    /// <summary>Adds a peer to the peerset, in modes with an explicit one.</summary>
    Task AddPeerAsync(PeerId peer, CancellationToken cancellationToken);

    /// <summary>Removes a peer from the peerset.</summary>
    Task RemovePeerAsync(PeerId peer, CancellationToken cancellationToken);

    /// <summary>Removes the replica and the log.</summary>
    Task CleanAsync(CancellationToken cancellationToken);

    /// <summary>Finishes what was accepted and lets go of everything. Further commits fail.</summary>
    Task ShutdownAsync(CancellationToken cancellationToken);
}

/// <summary>Kinds of operations. Their numbers are stored in the Raft log and announced to other peers: add new ones at the end.</summary>
public enum StateOperationKind
{
    /// <summary>Adds or replaces a pin.</summary>
    Pin,

    /// <summary>Removes a pin; no error if it does not exist.</summary>
    Unpin,

    /// <summary>
    /// Removes a pin that has no claim left. Decided when it is carried out, so that no concurrent request or pin is overlooked. A Raft
    /// cluster before <see cref="UseClaims"/> does what <see cref="Pinset.SystemRecords.RequestWriter.TryReview"/> finds.
    /// </summary>
    Review,

    /// <summary>Changes the allocations of a pin, unless its record has changed or is gone. It never undoes a user's write.</summary>
    Reallocate,

    /// <summary>Adds a pin for a request, or strengthens the present one when it is carried out. It is never the administrator's claim.</summary>
    Strengthen,

    /// <summary>
    /// Writes what the claims for a pin add up to, with the holders that were chosen for that, or removes a pin without claims. It has no
    /// effect if the pin or its factors have changed since the plan, and it never undoes a user's write.
    /// </summary>
    Recompute,

    /// <summary>Records that a request was given up, unless its owner has changed or removed it.</summary>
    FailRequest,

    /// <summary>Removes a pin if its expiry has passed at a given time and no request keeps it.</summary>
    Expire,

    /// <summary>Switches a Raft cluster to <see cref="PinTransaction.ComputesPins"/>, so that all members change their rule at one entry.</summary>
    UseClaims,

    /// <summary>Stands for a <see cref="Pin"/> with a <see cref="StateOperation.Join"/>, in announcements and in the Raft log.</summary>
    JoiningPin,
}

/// <summary>One entry of the log.</summary>
/// <param name="Kind">What it does.</param>
/// <param name="Cid">To which CID.</param>
/// <param name="Pin">The pin; null for an unpin.</param>
public readonly record struct StateOperation(StateOperationKind Kind, Cid Cid, Pin? Pin)
{
    /// <summary>Time of the request; of a <see cref="StateOperationKind.Review"/> and an <see cref="StateOperationKind.Expire"/> only.</summary>
    public GoTime Time { get; private init; }

    /// <summary>The change of a <see cref="StateOperationKind.Reallocate"/> or a <see cref="StateOperationKind.Recompute"/>.</summary>
    public AllocationChange? Change { get; private init; }

    /// <summary>The user behind an unpin or a <see cref="StateOperationKind.Review"/>, if there is one.</summary>
    public string? Remover { get; init; }

    /// <summary>The ID of the key that the author or the remover has used, if there is one.</summary>
    public string? KeyId { get; init; }

    /// <summary>The effect of an administrator's pin on a claim that its plan has not seen.</summary>
    public ClaimJoin Join { get; init; }

    /// <summary>Whether this strengthening comes from <see cref="Relabel"/>, and so must not bring back a pin that is gone.</summary>
    public bool OnlyRelabels { get; private init; }

    /// <summary>
    /// Creates the write of a result of <see cref="Pinset.Claims.LabelRule"/>. It is a strengthening, because no other write changes labels
    /// and spares an administrator's claim. In CRDT mode it is an automatic write, which undoes no unpin.
    /// </summary>
    public static StateOperation Relabel(Pin pin) => Strengthen(pin) with { OnlyRelabels = true };

    /// <summary>Returns operations for a cluster in which <see cref="IConsensus.JoinsClaims"/> may be false.</summary>
    public static IReadOnlyList<StateOperation> LimitJoins(IReadOnlyList<StateOperation> operations, IConsensus consensus) =>
        operations.Any(static each => each.Join != ClaimJoin.None) && !consensus.JoinsClaims
            ? [.. operations.Select(static each => each with { Join = ClaimJoin.None })]
            : operations;

    /// <summary>Creates an automatic write.</summary>
    public static StateOperation Reallocate(AllocationChange change) => new(StateOperationKind.Reallocate, change.Cid, null) { Change = change };

    /// <summary>Adds or replaces a pin.</summary>
    public static StateOperation Put(Pin pin) => new(StateOperationKind.Pin, pin.Cid, pin);

    /// <summary>Creates the write of a content's pin that goes with every request.</summary>
    public static StateOperation Strengthen(Pin pin) => new(StateOperationKind.Strengthen, pin.Cid, pin);

    /// <summary>Creates an operation that removes a pin.</summary>
    public static StateOperation Remove(Cid cid) => new(StateOperationKind.Unpin, cid, null);

    /// <summary>Creates the automatic write that makes a pin equal to its claims.</summary>
    public static StateOperation Recompute(AllocationChange change) => new(StateOperationKind.Recompute, change.Cid, null) { Change = change };

    /// <summary>Creates the automatic write of the entry of a failed request.</summary>
    public static StateOperation FailRequest(Pin entry) => new(StateOperationKind.FailRequest, entry.Cid, entry);

    /// <summary>Creates an operation that removes a pin if it has expired.</summary>
    public static StateOperation Expire(Cid cid, GoTime now) => new(StateOperationKind.Expire, cid, null) { Time = now };

    /// <summary>The switch of a Raft cluster. Its CID, that of no bytes, means nothing.</summary>
    public static StateOperation UseClaims { get; } = new(StateOperationKind.UseClaims, Cid.FromBytes([0x01, 0x55, 0x00, 0x00]), null);

    /// <summary>Removes the pin of a content if it has no claim left. At the time in it, no member of an older version expires anything.</summary>
    public static StateOperation Review(Cid content) => Review(content, GoTime.FromUnix(0));

    /// <summary>Creates a <see cref="StateOperationKind.Review"/> with the time that the log of an older version has for it.</summary>
    public static StateOperation Review(Cid content, GoTime now) => new(StateOperationKind.Review, content, null) { Time = now };
}
