using Cluster.Consensus.Replication;
using Cluster.Pinset;
using Cluster.Pinset.Transfer;
using Libp2p;

namespace Cluster.Consensus.Tests.PeerRpc;

/// <summary>Consensus of one peer with configurable members and trust; changes of the peerset behave as in CRDT mode.</summary>
internal sealed class FakePeersetConsensus(IConsensus inner, PeerId self) : IConsensus
{
    public HashSet<PeerId> Members { get; } = [self];

    public HashSet<PeerId> Trusted { get; } = [self];

    public IReadOnlyList<PeerId> OlderPeers { get; set; } = [];

    /// <summary>Whether only members count, as in Raft mode.</summary>
    public bool HasExplicitPeerset { get; init; }

    public bool LacksLeader { get; set; }

    /// <summary>The kinds of operations that the members understand. By default one member is of the first release.</summary>
    public IReadOnlySet<StateOperationKind> Kinds { get; set; } = OperationKinds.Current.Assumed;

    public bool JoinsClaims { get; set; } = true;

    /// <summary>Thrown by the removal of a peer; with null it succeeds.</summary>
    public Exception? RemovalError { get; set; } =
        new ClusterException(ClusterErrorKind.FailedPrecondition, "crdt consensus component cannot remove peers");

    /// <summary>Awaited before each commit.</summary>
    public Func<CancellationToken, Task> BeforeCommit { get; set; } = static _ => Task.CompletedTask;

    /// <summary>Receives the operations of each commit.</summary>
    public Action<IReadOnlyList<StateOperation>>? Committing { get; set; }

    /// <summary>Completes when no merge of states is due.</summary>
    public Task StateMerged { get; set; } = Task.CompletedTask;

    /// <summary>Whether the history lacks older changes.</summary>
    public bool HasGap { get; set; }

    public string Kind => "crdt";

    public PinStore State => inner.State;

    public Task ReadyAsync(CancellationToken cancellationToken) => inner.ReadyAsync(cancellationToken);

    public Task<PeerContact> CatchUpWithPeersAsync(CancellationToken cancellationToken) => inner.CatchUpWithPeersAsync(cancellationToken);

    public bool AwaitsOlderChanges() => HasGap;

    public Task StateMergedAsync(CancellationToken cancellationToken) => StateMerged.WaitAsync(cancellationToken);

    public async ValueTask<ulong> CommitAsync(IReadOnlyList<StateOperation> operations, CancellationToken cancellationToken)
    {
        await BeforeCommit(cancellationToken);
        Committing?.Invoke(operations);
        return await inner.CommitAsync(operations, cancellationToken);
    }

    public ValueTask<bool> SupportsAsync(StateOperationKind kind, CancellationToken cancellationToken) => new(Kinds.Contains(kind));

    public Task<ulong> ImportAsync(Stream input, StateImportOptions options, CancellationToken cancellationToken) =>
        inner.ImportAsync(input, options, cancellationToken);

    public ValueTask<IReadOnlyList<PeerId>> PeersAsync(CancellationToken cancellationToken) => new([.. Members.Order()]);

    public bool IsMember(PeerId peer) => !HasExplicitPeerset || Members.Contains(peer);

    public bool IsTrusted(PeerId peer) => Trusted.Contains(peer);

    public void Trust(PeerId peer) => Trusted.Add(peer);

    public Task AddPeerAsync(PeerId peer, CancellationToken cancellationToken) => Task.CompletedTask;

    public Task RemovePeerAsync(PeerId peer, CancellationToken cancellationToken)
    {
        if (RemovalError is not null)
            throw RemovalError;
        Members.Remove(peer);
        return Task.CompletedTask;
    }

    public Task CleanAsync(CancellationToken cancellationToken) => inner.CleanAsync(cancellationToken);

    public Task ShutdownAsync(CancellationToken cancellationToken) => inner.ShutdownAsync(cancellationToken);

    public ValueTask DisposeAsync() => inner.DisposeAsync();
}
