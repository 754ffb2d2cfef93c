using System.Numerics;
using Cluster.Consensus.CrdtReplication;
using Cluster.Consensus.RaftReplication;
using Cluster.Consensus.Replication;
using Cluster.Pinset;
using Cluster.Pinset.CrdtStore;
using Cluster.Pinset.Transfer;
using Cluster.Storage;
using Crdt;
using Libp2p;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Simulation.Tests.Claims;

/// <summary>
/// A real pinset under the real writer of either mode, without threads and without a network. In CRDT mode changes travel only when
/// the scenario says so. In Raft mode a commit is applied to all replicas at once.
/// </summary>
internal sealed class ClaimReplica : IConsensus
{
    private readonly ClaimWorld _world;
    private readonly Database _database;
    private readonly CrdtInputQueue _inbox;
    private readonly CrdtWriter _writer;
    private readonly CrdtStoreReader _reader;
    private bool _hasWork;

    public ClaimReplica(ClaimWorld world, PeerId id, string folder, TimeProvider clock)
    {
        _world = world;
        Id = id;
        _database = Database.Open(folder, new DatabaseOptions { Format = PinStore.Format });
        State = PinStore.Open(_database, new PinStoreOptions { HistoryTtl = TimeSpan.FromDays(1), TimeProvider = clock });
        _inbox = new CrdtInputQueue(() => _hasWork = true);
        _reader = new CrdtStoreReader(State);
        _writer = new CrdtWriter(State, _inbox, NullLogger.Instance, static () => static _ => true)
        {
            MissingNodes = new(_database, clock),
            ReplacesAdditions = world.LimitsHistory ? static () => true : null,
        };
    }

    public PeerId Id { get; }

    public PinStore State { get; }

    public string Kind => _world.IsRaft ? "raft" : "crdt";

    public bool HasExplicitPeerset => _world.IsRaft;

    /// <summary>The acknowledged calls whose changes this replica has.</summary>
    public BigInteger Known { get; set; }

    /// <summary>The heads that it had after each of its steps. An announcement of any of them may arrive late.</summary>
    public List<(ReadOnlyMemory<byte> Heads, BigInteger Known)> Announcements { get; } = [];

    public void Announce() => Announcements.Add((_writer.Heads, Known));

    /// <summary>Merges what another replica has now, or what it had some steps ago.</summary>
    public void Merge(ClaimReplica source, int age = 0)
    {
        var (heads, known) = age > 0 && age < source.Announcements.Count
            ? source.Announcements[^(age + 1)]
            : (source._writer.Heads, source.Known);
        Known |= known;
        if (!heads.IsEmpty && !heads.Span.SequenceEqual(_writer.Heads.Span))
            Run(new CrdtInput.Step(Fetch, new TaskCompletionSource()));

        void Fetch(MerkleCrdt core, ICrdtTransaction set, CrdtOutput output)
        {
            var next = output.Fetches.Count;
            core.HeadsReceived(set, HeadsBroadcast.Parse(heads.Span), output);
            for (; next < output.Fetches.Count; next++)
            {
                Assert.True(MerkleCrdt.TryGetBlock(source._reader, output.Fetches[next], out var bytes));
                core.BlockArrived(set, output.Fetches[next], bytes, output);
            }
        }
    }

    public ValueTask<ulong> CommitAsync(IReadOnlyList<StateOperation> operations, CancellationToken cancellationToken)
    {
        if (_world.Broken == BrokenClaimRule.NoBasedOn)
            operations = [.. operations.Select(each => each.Kind == StateOperationKind.Reallocate ? WriteAgain(each) : each)];
        if (_world.IsRaft)
        {
            _world.Peers.ForEach(peer => peer.Replica.Apply(operations));
        }
        else
        {
            ReadOnlyMemory<byte>[] values = [.. operations.Select(CrdtConsensus.ValueOf)];
            _writer.Write([new CommitRequest(operations, values)]);
            _writer.OnCommitted();
            Drain();
        }

        return new(State.Totals.Sequence);
    }

    public byte[] GetPosition() => ReplicaPosition.Read(_reader);

    /// <summary>The changes of the reachable peers arrive while the caller waits for them, and not before.</summary>
    public bool Includes(ReadOnlySpan<byte> position)
    {
        foreach (var peer in _world.GetReachable(Id))
            Merge(peer.Replica);
        return _world.IsRaft || ReplicaPosition.IsIncluded(_reader, position);
    }

    public ValueTask<IReadOnlyList<PeerId>> PeersAsync(CancellationToken cancellationToken) =>
        new([.. _world.GetReachable(Id).Select(peer => peer.Replica.Id)]);

    public ValueTask<bool> SupportsAsync(StateOperationKind kind, CancellationToken cancellationToken) => new(true);

    public bool IsTrusted(PeerId peer) => true;

    public Task ReadyAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task<ulong> ImportAsync(Stream input, StateImportOptions options, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public void Trust(PeerId peer) => throw new NotSupportedException();

    public Task AddPeerAsync(PeerId peer, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task RemovePeerAsync(PeerId peer, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task CleanAsync(CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task ShutdownAsync(CancellationToken cancellationToken) => throw new NotSupportedException();

    public ValueTask DisposeAsync()
    {
        _database.Dispose();
        return ValueTask.CompletedTask;
    }

    private StateOperation WriteAgain(StateOperation reallocation) =>
        State.Find(reallocation.Cid) is { } pin ? StateOperation.Put(pin) : reallocation;

    private void Apply(IReadOnlyList<StateOperation> operations)
    {
        using var transaction = State.Begin();
        foreach (var operation in operations)
            RaftStateMachine.Apply(transaction, operation);
        transaction.Commit(Durability.Buffered);
    }

    private void Run(CrdtInput input)
    {
        _inbox.Add(input);
        _hasWork = true;
        Drain();
    }

    private void Drain()
    {
        while (_hasWork)
        {
            _hasWork = false;
            _writer.Write([]);
            _writer.OnCommitted();
        }
    }
}
