using System.Collections.Concurrent;
using Cluster.Consensus.Allocation;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Replication;
using Cluster.Hosting.Workers;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.CrdtStore;
using Cluster.Pinset.Journal;
using Cluster.Pinset.Transfer;
using Ipld;
using Libp2p;
using Libp2p.Bitswap;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.CrdtReplication;

/// <summary>
/// Consensus by a merkle-CRDT: each peer writes its own operations to its replica, durably, before it responds, and announces them. Announced heads of other
/// peers are fetched and merged. Works without a network until <see cref="Start"/>.
/// </summary>
public sealed partial class CrdtConsensus : IConsensus, ICrdtReplica
{
    /// <summary>Maximum size of a pin in bytes: larger ones are not transferred by bitswap of all peers.</summary>
    private const int MaxPinBytes = 2 << 20;

    private readonly PeerId _self;
    private readonly CrdtOptions _settings;
    private readonly TimeProvider _clock;
    private readonly Random _random;
    private readonly ILogger _logger;
    private readonly ConcurrentDictionary<PeerId, bool> _trusted = new();
    private readonly CrdtStoreReader _reader;
    private readonly CrdtInputQueue _inbox;
    private readonly CrdtWriter _writer;
    private readonly GroupCommit _commits;
    private readonly CancellationTokenSource _stop = new();
    private readonly Func<IReadOnlyList<PeerId>> _getMembers;
    private PeerCapabilities? _capabilities;
    private BlockFetcher? _fetcher;
    private Task _loops = Task.CompletedTask;
    private Task? _shutdown;
    private int _started;
    private int _dropping;

    /// <summary>Creates the consensus for a state that nothing else writes to.</summary>
    /// <param name="self">The peer.</param>
    /// <param name="state">The state. A pinset without a DAG is migrated into one.</param>
    /// <param name="settings">The configuration.</param>
    /// <param name="metrics">Metrics that determine the members.</param>
    /// <param name="clock">For intervals and timeouts.</param>
    /// <param name="random">For the jitter of broadcasts.</param>
    /// <param name="logger">Facility <c>crdt</c>.</param>
    public CrdtConsensus(
        PeerId self, PinStore state, CrdtOptions settings, MetricCache metrics, TimeProvider clock, Random random, ILogger logger)
    {
        _self = self;
        _settings = settings;
        _getMembers = new CrdtPeerset(self, metrics, settings.PeersetMetric, clock).Get;
        _clock = clock;
        _random = random;
        _logger = logger;
        State = state;
        Workers = new WorkerRunner(Failures.IsExpected, clock, logger);
        foreach (var peer in settings.TrustedPeers)
            _trusted[peer] = true;
        _reader = new CrdtStoreReader(state);
        _inbox = new CrdtInputQueue(() => _commits!.RequestCommit());
        _writer = new CrdtWriter(state, _inbox, logger, settings.IsFollower ? null : GetResponsibility)
        {
            ClockJumps = new ClockJumpDetector(clock),
            MissingNodes = new MissingNodeTimer(state.Database, clock),
            CreateWriterId = settings.CreateWriterId,
            ReplacesAdditions = settings.MaxHistoryBytes > 0 ? () => _legacyPeers is { AreAllCurrent: true } : null,
        };
        Blocks = new CrdtBlockStore(_reader);
        var batching = settings.Batching;
        _commits = batching.IsEnabled
            ? new GroupCommit(
                _writer,
                new CommitBatchingOptions(batching.MaxBatchSize, (reason, items) => CrdtLog.BatchCommitted(logger, reason, items)),
                new CommitQueueOptions(
                    // As in v1.1.6, the queue is what does not fit into the next batch.
                    (int)Math.Min((long)batching.MaxBatchSize + batching.MaxQueueSize, int.MaxValue),
                    "error batching item: batching max_queue_size reached. Too many operations are waiting to be batched. "
                    + "Try increasing the max_queue_size or adjusting the batching options",
                    "shutting down. Pin could not be batched"),
                settings.ScheduleWrite)
            : new GroupCommit(_writer, schedule: settings.ScheduleWrite);
    }

    /// <inheritdoc/>
    public string Kind => "crdt";

    /// <inheritdoc/>
    public PinStore State { get; }

    /// <inheritdoc/>
    public IBlockStore Blocks { get; }

    /// <summary>Runs the background work. A peer sets the runner of its service, so that its metrics show these workers too.</summary>
    public WorkerRunner Workers { get; init; }

    /// <summary>Begins to announce, fetch and repair. Once.</summary>
    /// <param name="network">The way to other peers.</param>
    public void Start(ICrdtNetwork network)
    {
        if (Interlocked.Exchange(ref _started, 1) != 0)
            throw new InvalidOperationException("the replicated set is connected already");
        _capabilities = network.Capabilities;
        _network = network;
        _fetcher = new BlockFetcher(network, _reader, _clock, _logger, Deliver);
        _writer.Connect(new CrdtNetworking(network, _fetcher));
        _loops = Task.WhenAll(
            RepeatAsync("crdt-rebroadcast", NextRebroadcast, new CrdtInput.Rebroadcast()),
            _settings.RepairInterval > TimeSpan.Zero
                ? RepeatAsync("crdt-repair", () => _settings.RepairInterval, new CrdtInput.Repair())
                : Task.CompletedTask);
        Deliver(new CrdtInput.Repair());
    }

    /// <inheritdoc/>
    public Task ReadyAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public ValueTask<bool> SupportsAsync(StateOperationKind kind, CancellationToken cancellationToken) =>
        _capabilities?.SupportsAsync(kind, _getMembers(), cancellationToken) ?? new(OperationKinds.Current.Understood.Contains(kind));

    /// <inheritdoc/>
    /// <remarks>A peer of 2.5.0 would see a joined claim as a pin that needs a review, and write it back again and again.</remarks>
    public bool JoinsClaims => OlderPeers.Count == 0
        && _capabilities?.IsKnownToAll(StateOperationKind.JoiningPin, [.. _getMembers().Where(IsTrusted)]) != false;

    /// <inheritdoc/>
    public async Task CaughtUpAsync(CancellationToken cancellationToken)
    {
        await _writer.CatchUp.WaitAsync(() => _writer.KnowsPeers, _clock, cancellationToken);
        await StateMergedAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<ulong> CommitAsync(IReadOnlyList<StateOperation> operations, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        _capabilities?.ThrowIfUnsupported(operations, _getMembers);
        operations = StateOperation.LimitJoins(operations, this);
        var values = new ReadOnlyMemory<byte>[operations.Count];
        for (var i = 0; i < values.Length; i++)
            values[i] = ValueOf(operations[i]);

        // From here on the operations will be written: a caller that goes away does not undo what was accepted.
        return new ValueTask<ulong>(_commits.CommitAsync(operations, values).WaitAsync(cancellationToken));
    }

    /// <inheritdoc/>
    public async Task<ulong> ImportAsync(Stream input, StateImportOptions options, CancellationToken cancellationToken)
    {
        try
        {
            using var replacement = new CrdtReplacement(State);
            await OfflineState.ReadAsync(replacement, input, options, cancellationToken);
            return await ReplaceAsync(replacement);
        }
        catch (FormatException e)
        {
            throw new ClusterException(ClusterErrorKind.InvalidArgument, $"error importing state: {e.Message}", e);
        }
        catch (InvalidOperationException e)
        {
            throw new ClusterException(ClusterErrorKind.FailedPrecondition, e.Message, e);
        }
    }

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<PeerId>> PeersAsync(CancellationToken cancellationToken) => new(_getMembers());

    /// <inheritdoc/>
    public byte[] GetPosition() => Crdt.ReplicaPosition.Read(_reader);

    /// <inheritdoc/>
    public bool Includes(ReadOnlySpan<byte> position) => Crdt.ReplicaPosition.IsIncluded(_reader, position);

    /// <inheritdoc cref="IConsensus.IsTrusted"/>
    public bool IsTrusted(PeerId peer) => _settings.TrustAll || peer == _self || _trusted.ContainsKey(peer);

    /// <inheritdoc/>
    public bool IsTrustedByName(PeerId peer) => _trusted.ContainsKey(peer);

    /// <inheritdoc/>
    public void Trust(PeerId peer) => _trusted[peer] = true;

    /// <inheritdoc/>
    public Task AddPeerAsync(PeerId peer, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public async Task CleanAsync(CancellationToken cancellationToken)
    {
        using var replacement = new CrdtReplacement(State);
        await ReplaceAsync(replacement);
    }

    /// <inheritdoc/>
    public void HeadsAnnounced(PeerId author, ReadOnlyMemory<byte> message)
    {
        if (!IsTrusted(author))
            return;
        if (_inbox.Add(new CrdtInput.HeadsReceived(author, message, IsOwn: author == _self)))
            Volatile.Write(ref _dropping, 0);
        else if (Interlocked.Exchange(ref _dropping, 1) == 0)
            CrdtLog.AnnouncementsDropped(_logger, CrdtInputQueue.MaxPendingHeads);
        _inbox.SignalWriter();
    }

    /// <inheritdoc/>
    public ReadOnlyMemory<byte> CurrentHeads() => _writer.Heads;

    /// <inheritdoc/>
    public Task ShutdownAsync(CancellationToken cancellationToken)
    {
        lock (_stop)
            _shutdown ??= Task.Run(ShutdownAsync, CancellationToken.None);
        return _shutdown.WaitAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await ShutdownAsync(CancellationToken.None);
        _stop.Dispose();
    }

    internal static ReadOnlyMemory<byte> ValueOf(StateOperation operation)
    {
        if (!operation.Cid.IsDefined)
            throw new ClusterException(ClusterErrorKind.InvalidArgument, "bad pin object");
        var value = operation.Kind switch
        {
            StateOperationKind.Pin => JoinCodec.Write(
                KeyAttribution.AddToValue(CopiedMarks.Vouch(PinProtobuf.ToBytes(operation.Pin!)), operation.KeyId), operation.Join),
            StateOperationKind.Unpin or StateOperationKind.Review or StateOperationKind.Reallocate or StateOperationKind.Strengthen
                or StateOperationKind.Recompute or StateOperationKind.FailRequest or StateOperationKind.Expire => [],
            _ => throw OperationKinds.CreateUnknownError(operation.Kind),
        };
        return value.Length <= MaxPinBytes
            ? value
            : throw new ClusterException(ClusterErrorKind.InvalidArgument, $"pin too large: {value.Length} bytes, maximum {MaxPinBytes}");
    }

    private async Task ShutdownAsync()
    {
        await _stop.CancelAsync();
        _commits.Dispose();
        _inbox.Close();
        if (_fetcher is not null)
            await _fetcher.DisposeAsync();
        await _loops;
    }

    private async Task<ulong> ReplaceAsync(CrdtReplacement replacement)
    {
        Task? shutdown;
        lock (_stop)
            shutdown = _shutdown;
        if (shutdown is not null)
        {
            await shutdown;
            return replacement.Finish();
        }

        // Awaited without the caller's token: the replacement must exist until the end.
        var replace = new CrdtInput.ReplaceState(replacement, new TaskCompletionSource<ulong>(TaskCreationOptions.RunContinuationsAsynchronously));
        Deliver(replace);
        return await replace.Done.Task;
    }

    /// <summary>Returns a function that says whether the local peer is the closest to a CID of those that correct conflicts.</summary>
    private Func<Cid, bool> GetResponsibility()
    {
        var rivals = _getMembers().Where(peer => IsTrusted(peer) && _capabilities?.Announces(peer, StateOperationKind.Reallocate) != false);
        var distance = new DistanceChecker(_self, rivals);
        return cid => distance.IsClosest(cid);
    }

    private void Deliver(CrdtInput input)
    {
        _inbox.Add(input);
        _inbox.SignalWriter();
    }

    private TimeSpan NextRebroadcast() => _settings.RebroadcastInterval * (0.7 + (0.6 * _random.NextDouble()));

    private Task RepeatAsync(string name, Func<TimeSpan> interval, CrdtInput input)
    {
        return Workers.RunAsync(new DelegateWorker(name, StepAsync) { FirstStep = Pace.After(interval()) }, _stop.Token);

        Task<Pace> StepAsync(CancellationToken cancellationToken)
        {
            Deliver(input);
            return Task.FromResult(Pace.After(interval()));
        }
    }
}
