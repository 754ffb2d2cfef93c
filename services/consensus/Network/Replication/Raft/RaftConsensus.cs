using System.Buffers.Binary;
using Cluster.Consensus.Replication;
using Cluster.Hosting.Workers;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.RaftStore;
using Cluster.Pinset.Transfer;
using DotNext.Net.Cluster.Consensus.Raft;
using Libp2p;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.RaftReplication;

/// <summary>
/// Consensus by Raft: one peer leads, and a change takes effect when it is on the disks of a majority. Any peer takes changes and has the leader commit them.
/// </summary>
public sealed class RaftConsensus : IConsensus
{
    /// <summary>Maximum size of a pin in bytes, as in CRDT mode.</summary>
    private const int MaxPinBytes = 2 << 20;

    /// <summary>A leader that is slow is waited for, so a read has no timeout of its own. It looks this often whether the leader is lost.</summary>
    private static readonly TimeSpan LeaderCheckInterval = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan CatchUpRetryDelay = TimeSpan.FromSeconds(1);

    private readonly PeerId _self;
    private readonly RaftOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly RaftNode _node;
    private readonly RaftCallProtocol _calls;
    private readonly RaftMembership _membership;
    private readonly RaftLeaderCalls _leader;
    private readonly RaftWriter _writer;
    private readonly PeerCapabilities _capabilities;
    private readonly RaftClaimSwitch _claimSwitch;
    private readonly Lock _lock = new();
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _stopping = new();
    private Task _guarding = Task.CompletedTask;
    private Task<bool>? _ready;
    private Task? _caughtUp;
    private Task? _shutdown;

    /// <summary>Creates the consensus for a state that nothing else writes to.</summary>
    /// <param name="host">The cluster's host, which need not listen yet.</param>
    /// <param name="state">The state.</param>
    /// <param name="options">The configuration.</param>
    /// <param name="time">For timeouts.</param>
    /// <param name="logger">Facility <c>raft</c>.</param>
    /// <param name="library">Creates the loggers of the Raft library.</param>
    public RaftConsensus(
        Libp2pHost host, PinStore state, RaftOptions options, TimeProvider time, ILogger logger, ILoggerFactory library)
    {
        ArgumentNullException.ThrowIfNull(host);
        _self = host.Id;
        _options = options;
        _time = time;
        _logger = logger;
        State = state;
        Workers = new WorkerRunner(Failures.IsExpected, time, logger);
        _node = new RaftNode(options, host, state, Fail, logger, library);
        _capabilities = new PeerCapabilities(host, options.Kinds);
        _claimSwitch = new RaftClaimSwitch(state);
        _calls = new RaftCallProtocol(host, ServeAsync);
        _membership = new RaftMembership(host, _node, _calls, options.Joins, logger);
        _leader = new RaftLeaderCalls(_self, _node, _calls, CarryOutAsync, options, time) { Removed = _membership.Removed };
        _writer = new RaftWriter(_self, _node, _leader, state, logger, RaftLogMessages.Committed(logger));
    }

    /// <inheritdoc/>
    public string Kind => "raft";

    /// <inheritdoc/>
    public bool HasExplicitPeerset => true;

    /// <inheritdoc/>
    public PinStore State { get; }

    /// <summary>Runs the background work. A peer sets the runner of its service, so that its metrics show these workers too.</summary>
    public WorkerRunner Workers { get; init; }

    /// <summary>The leader, as far as this peer knows.</summary>
    public PeerId? Leader => _node.Leader;

    /// <inheritdoc/>
    public bool LacksLeader => Leader is null;

    /// <summary>The present term, which grows with each election.</summary>
    public long Term => _node.Term;

    /// <summary>Index up to which the log is applied.</summary>
    public long Applied => _node.Applied;

    /// <summary>Whether the cluster does not have this peer among its members any more.</summary>
    public bool IsRemoved => _membership.IsRemoved;

    /// <summary>Completes when committed entries can no longer be applied: the peer must start again.</summary>
    public Task Failed => _failed.Task;

    /// <summary>Begins to take part, when the host listens.</summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await _node.StartAsync(cancellationToken);
        _guarding = Workers.RunAsync(_node.Guard, _stopping.Token);
        _membership.Start(Workers);
        _started.TrySetResult();
    }

    /// <inheritdoc/>
    public Task ReadyAsync(CancellationToken cancellationToken) => GetReady().WaitAsync(cancellationToken);

    /// <inheritdoc/>
    public Task CaughtUpAsync(CancellationToken cancellationToken)
    {
        lock (_lock)
            _caughtUp ??= CatchUpAsync(_stopping.Token);
        return _caughtUp.WaitAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask<Freshness> SynchronizeForReadAsync(CancellationToken cancellationToken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task synchronizing = SynchronizeAsync(ended.Token).AsTask();
        while (!synchronizing.IsCompletedSuccessfully)
        {
            if (_node.HasLostLeader && !State.IsEmpty)
            {
                await ended.CancelAsync();
                await synchronizing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                return Freshness.MayLag;
            }

            if (synchronizing.IsCompleted)
                break;
            await synchronizing.WaitAsync(LeaderCheckInterval, _time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await synchronizing;
        return Freshness.Current;
    }

    /// <inheritdoc/>
    public async ValueTask<bool> SynchronizeAsync(CancellationToken cancellationToken)
    {
        var answer = await _leader.CallAsync(RaftCall.Synchronize, default, cancellationToken);
        var isApplied = await _node.WaitForApplyAsync(answer.Index, _options.NetworkTimeout, cancellationToken);

        // An index alone does not show that this peer has the leader's changes, and the deletion rule relies on this call.
        _node.CompareWithLeader(RaftLogPoint.Parse(answer.Text));
        _node.ThrowIfForked();
        return isApplied ? true : throw new ClusterException(ClusterErrorKind.Unavailable, "this peer lags behind the leader. Try again later");
    }

    /// <inheritdoc/>
    public ValueTask<bool> SupportsAsync(StateOperationKind kind, CancellationToken cancellationToken) =>
        _capabilities.SupportsAsync(kind, _node.Members, cancellationToken);

    /// <inheritdoc/>
    public bool JoinsClaims => _capabilities.IsKnownToAll(StateOperationKind.JoiningPin, _node.Members);

    /// <inheritdoc/>
    public ValueTask<ulong> CommitAsync(IReadOnlyList<StateOperation> operations, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        operations = _claimSwitch.PrependIfDue(StateOperation.LimitJoins(operations, this));
        _capabilities.ThrowIfUnsupported(operations, () => _node.Members);
        var values = OperationMarks.Insert(operations).ConvertAll(ValueOf);

        // From here on the operations will be written: a caller that goes away does not undo what was accepted.
        return new ValueTask<ulong>(_writer.CommitAsync(operations, values).WaitAsync(cancellationToken));
    }

    /// <inheritdoc/>
    public Task<ulong> ImportAsync(Stream input, StateImportOptions options, CancellationToken cancellationToken) => throw new ClusterException(
        ClusterErrorKind.Unimplemented, "a running peer in Raft mode imports no state. Stop it and use 'ipfs-cluster-service state import'");

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<PeerId>> PeersAsync(CancellationToken cancellationToken) =>
        new(IsRemoved ? [.. _node.Members.Where(peer => peer != _self)] : _node.Members);

    /// <inheritdoc/>
    public byte[] GetPosition()
    {
        var position = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(position, RaftStateRows.ReadPosition(State).Applied);
        return position;
    }

    /// <inheritdoc/>
    public bool Includes(ReadOnlySpan<byte> position) => BinaryPrimitives.TryReadInt64LittleEndian(position, out var index) && Applied >= index;

    /// <inheritdoc/>
    public bool IsMember(PeerId peer) => _node.Members.Contains(peer) && !_node.Guard.IsForeign(peer);

    /// <inheritdoc/>
    public bool IsTrusted(PeerId peer) => true;

    /// <inheritdoc/>
    public void Trust(PeerId peer)
    {
    }

    /// <inheritdoc/>
    public async Task AddPeerAsync(PeerId peer, CancellationToken cancellationToken)
    {
        // A peer that joins a cluster does not add the members of that cluster to its own.
        if (_node.Members.Contains(_self) && (!_node.Members.Contains(peer) || await _membership.HasLostDataAsync(peer, cancellationToken)))
            await _leader.CallAsync(RaftCall.AddPeer, peer.ToBytes(), cancellationToken);
    }

    /// <inheritdoc/>
    public Task RemovePeerAsync(PeerId peer, CancellationToken cancellationToken) => peer == _self && _node.Members.Contains(_self)
        ? LeaveAsync(cancellationToken)
        : _leader.CallAsync(RaftCall.RemovePeer, peer.ToBytes(), cancellationToken);

    /// <summary>Puts the data aside. Closes the database: nothing of this peer can be read any more.</summary>
    public async Task CleanAsync(CancellationToken cancellationToken)
    {
        await ShutdownAsync(cancellationToken);
        State.Database.Dispose();
        if (_options.Folder.PutAside(_options.BackupsRotate) is { } backup)
            RaftLogMessages.PutAside(_logger, _options.Folder.Root, backup);
    }

    /// <inheritdoc/>
    public Task ShutdownAsync(CancellationToken cancellationToken)
    {
        lock (_lock)
            _shutdown ??= Task.Run(ShutdownAsync, CancellationToken.None);
        return _shutdown.WaitAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync() => await ShutdownAsync(CancellationToken.None);

    private static ReadOnlyMemory<byte> ValueOf(StateOperation operation)
    {
        if (!operation.Cid.IsDefined)
            throw new ClusterException(ClusterErrorKind.InvalidArgument, "bad pin object");
        var value = RaftEntry.Encode(operation);
        return value.Length <= MaxPinBytes
            ? value
            : throw new ClusterException(ClusterErrorKind.InvalidArgument, $"pin too large: {value.Length} bytes, maximum {MaxPinBytes}");
    }

    /// <summary>
    /// Removes this peer. The commit also ends its contact with the leader, and that can happen before the leader's answer arrives. The
    /// call would then wait for a next leader that never comes, so the peer also looks for the result itself.
    /// </summary>
    private async Task LeaveAsync(CancellationToken cancellationToken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task answer = _leader.CallAsync(RaftCall.RemovePeer, _self.ToBytes(), ended.Token);
        var removal = _membership.WaitForRemovalAsync(ended.Token);
        await Task.WhenAny(answer, removal);
        await ended.CancelAsync();
        await Task.WhenAll(answer, removal).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!removal.IsCompletedSuccessfully && !IsRemoved)
            await answer;
        await _membership.MarkRemovedAsync();
    }

    /// <summary>The log no longer reaches a removed peer; it would find out later by itself.</summary>
    private async Task NotifyRemovedAsync(PeerId peer, CancellationToken cancellationToken)
    {
        using var limit = new Deadline(TimeSpan.FromSeconds(1), _time, cancellationToken);
        try
        {
            await _calls.CallAsync(peer, RaftCall.CheckMembership, default, limit.Token);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // It is down, or cut off.
        }
    }

    private async Task<bool> TrySynchronizeAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await SynchronizeAsync(cancellationToken);
        }
        catch (ClusterException)
        {
            return false;
        }
    }

    private Task<bool> GetReady()
    {
        // One wait for all callers: they must not come to different results.
        lock (_lock)
            return _ready ??= WaitUntilReadyAsync(_stopping.Token);
    }

    private async Task CatchUpAsync(CancellationToken cancellationToken)
    {
        if (await GetReady())
            return;
        while (!await TrySynchronizeAsync(cancellationToken))
            await Task.Delay(CatchUpRetryDelay, _time, cancellationToken);
        RaftLogMessages.CaughtUp(_logger);
    }

    /// <returns>Whether the peer has caught up with a leader. Otherwise it is a member that has a pinset to serve.</returns>
    private async Task<bool> WaitUntilReadyAsync(CancellationToken cancellationToken)
    {
        await _started.Task.WaitAsync(cancellationToken);
        int fetches;
        do
        {
            fetches = _node.StateFetches;
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _membership.Removed);
            using var limit = _node.Progress.Watch(_options.WaitForLeader + TimeSpan.FromSeconds(5), ended.Token);
            try
            {
                await _node.WaitForMembershipAsync(limit.Token);
                while (!await TrySynchronizeAsync(limit.Token))
                    await Task.Delay(_options.CommitRetryDelay, _time, limit.Token);
                return true;
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                // A great pinset takes its time, and a new member is added when it has it.
            }
        }
        while (!IsRemoved && (_node.IsFetchingState || _node.StateFetches != fetches));

        var (answers, isMember) = await _membership.ExplainAsync(cancellationToken);
        if (isMember && !IsRemoved && !State.IsEmpty)
        {
            RaftLogMessages.ServingWithoutLeader(_logger, answers);
            return false;
        }

        throw IsRemoved
            ? new ClusterException(ClusterErrorKind.Unavailable, answers)
            : new ClusterException(
                ClusterErrorKind.Unavailable, Contracts.ErrorCause.NoMajority, $"timed out waiting for leader: {answers}");
    }

    private void Fail(Exception error)
    {
        RaftLogMessages.ApplyFailed(_logger, error.Message);
        _failed.TrySetResult();
    }

    private async Task ShutdownAsync()
    {
        await _stopping.CancelAsync();
        await _writer.DisposeAsync();
        await _membership.DisposeAsync();
        await _guarding;
        _calls.Dispose();
        _capabilities.Dispose();
        await _node.DisposeAsync();
    }

    /// <summary>Answers the call of another member.</summary>
    private async Task<RaftCallAnswer> ServeAsync(PeerId caller, RaftCall call, ReadOnlyMemory<byte> argument, CancellationToken cancellationToken)
    {
        if (call == RaftCall.Describe)
            _node.Guard.OnChecked(caller, argument.Span);

        // The caller may still take this peer for the leader that it was before it lost its data. A removed peer may repeat its own removal.
        var isOpen = call is RaftCall.Describe or RaftCall.CheckMembership || (call == RaftCall.RemovePeer && argument.Span.SequenceEqual(caller.Bytes));
        if (!isOpen && !IsMember(caller))
            return new RaftCallAnswer(RaftCallResult.NotLeader, Text: $"{caller} is not in the cluster of {_self}");

        // What is in the log must be readable by all: an entry that is not would stop every member.
        if (call == RaftCall.Commit && !IsEntryOf(caller, argument.Span, out var error))
            return new RaftCallAnswer(RaftCallResult.Refused, Text: error);
        using var limit = _node.Progress.Watch(_options.NetworkTimeout, cancellationToken);
        return await CarryOutAsync(call, argument, limit.Token);
    }

    private bool IsEntryOf(PeerId caller, ReadOnlySpan<byte> entry, out string error)
    {
        try
        {
            var write = RaftEntry.Parse(entry);
            _capabilities.ThrowIfUnsupported(write.Operations, () => _node.Members);
            error = write.Origin == caller ? string.Empty : "the entry is that of another peer";
        }
        catch (Exception e) when (e is FormatException or ClusterException)
        {
            error = e.Message;
        }

        return error.Length == 0;
    }

    private async Task<RaftCallAnswer> CarryOutAsync(RaftCall call, ReadOnlyMemory<byte> argument, CancellationToken cancellationToken)
    {
        try
        {
            switch (call)
            {
                case RaftCall.Commit:
                    return await _node.CommitAsync(argument, cancellationToken);
                case RaftCall.AddPeer:
                    return await AddMemberAsync(PeerId.FromBytes(argument.Span), cancellationToken);
                case RaftCall.RemovePeer:
                    return await RemoveMemberAsync(PeerId.FromBytes(argument.Span), cancellationToken);
                case RaftCall.Synchronize:
                    return await _node.SynchronizeAsync(cancellationToken);
                case RaftCall.Describe:
                    return _node.Describe(argument.Span);
                case RaftCall.CheckMembership:
                    _membership.CheckNow();
                    return new RaftCallAnswer(RaftCallResult.Done);
                default:
                    return new RaftCallAnswer(RaftCallResult.Refused, Text: $"call {(int)call} is not known to this program");
            }
        }
        catch (FormatException e)
        {
            return new RaftCallAnswer(RaftCallResult.Refused, Text: e.Message);
        }
        catch (Exception e) when (e is NotLeaderException or ObjectDisposedException)
        {
            return new RaftCallAnswer(RaftCallResult.NotLeader);
        }
        catch (RaftProtocolException)
        {
            return new RaftCallAnswer(RaftCallResult.NotLeader, Text: "another change of the members is under way");
        }
    }

    private async Task<RaftCallAnswer> AddMemberAsync(PeerId peer, CancellationToken cancellationToken)
    {
        if (!_node.Leads)
            return new RaftCallAnswer(RaftCallResult.NotLeader);
        if (_node.Members.Contains(peer))
        {
            if (!await _membership.HasLostDataAsync(peer, cancellationToken))
                return new RaftCallAnswer(RaftCallResult.Done);

            // The log tells a peer the members only when they change, and the votes of this one are lost: it is a new member.
            await _node.RemoveMemberAsync(peer, cancellationToken);
        }

        if (await _membership.RefuseAsync(peer, cancellationToken) is { } reason)
            return new RaftCallAnswer(RaftCallResult.Refused, Text: reason);
        if (await _capabilities.GetMissingAsync(peer, _node.Members, cancellationToken) is [var kind, ..])
            return new RaftCallAnswer(RaftCallResult.Refused, Text: $"{peer} is not known to understand operation {kind}, which the log may hold. Start or upgrade it");
        if (!await _node.AddMemberAsync(peer, cancellationToken))
            return new RaftCallAnswer(RaftCallResult.NotLeader, Text: $"{peer} is still receiving the pinset");
        RaftLogMessages.PeerAdded(_logger, peer);
        return new RaftCallAnswer(RaftCallResult.Done);
    }

    private async Task<RaftCallAnswer> RemoveMemberAsync(PeerId peer, CancellationToken cancellationToken)
    {
        if (_node.Members.Count == 1 && _node.Members.Contains(peer))
            return new RaftCallAnswer(RaftCallResult.Refused, Text: "cannot remove ourselves from a 1-peer cluster");
        if (!_node.Members.Contains(peer))
            return new RaftCallAnswer(RaftCallResult.Done);
        if (peer == _self)
        {
            // The others would not learn that the removal is committed: the next leader removes this one.
            if (_node.Leads)
                await _membership.StepAsideAsync(cancellationToken);
            return new RaftCallAnswer(RaftCallResult.NotLeader, Text: "another peer is to lead first");
        }

        if (!await _node.RemoveMemberAsync(peer, cancellationToken))
            return new RaftCallAnswer(RaftCallResult.Done);
        RaftLogMessages.PeerRemoved(_logger, peer);
        await NotifyRemovedAsync(peer, cancellationToken);
        return new RaftCallAnswer(RaftCallResult.Done);
    }
}
