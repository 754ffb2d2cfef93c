using System.Net;
using Cluster.Pinset;
using Cluster.Pinset.RaftStore;
using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;
using Libp2p;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.RaftReplication;

/// <summary>This peer's part in Raft: the library's member with its log, its list of members and its transport.</summary>
internal sealed partial class RaftNode : IAsyncDisposable
{
    private readonly RaftOptions _options;
    private readonly Libp2pHost _host;
    private readonly PinStore _store;
    private readonly RaftTransport _transport;
    private readonly RaftStateMachine _state;
    private readonly RaftStateProtocol _states;
    private readonly RaftMemberFile _members;
    private readonly RaftEntryStore _entries;
    private readonly RaftLog _log;
    private readonly IRaftEngine _cluster;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stopping = new();
    private readonly SemaphoreSlim _nudge = new(0, 1);
    private readonly Lock _lock = new();
    private CancellationTokenSource _leaderChange = new();
    private TaskCompletionSource _memberChange = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile IReadOnlyList<PeerId> _memberIds = [];
    private long _leaderChangedAt;
    private Task _nudging = Task.CompletedTask;
    private volatile Task _fetching = Task.CompletedTask;

    /// <param name="options">The configuration.</param>
    /// <param name="host">The cluster's host.</param>
    /// <param name="store">The state, which nothing else writes to.</param>
    /// <param name="failed">Called when the log cannot go on; the peer must start again.</param>
    /// <param name="logger">Facility <c>raft</c>.</param>
    /// <param name="library">Facility of the library.</param>
    internal RaftNode(RaftOptions options, Libp2pHost host, PinStore store, Action<Exception> failed, ILogger logger, ILoggerFactory library)
    {
        _options = options;
        _host = host;
        _store = store;
        _logger = logger;
        _leaderChangedAt = host.Options.Time.GetTimestamp();
        Progress = new RaftProgress(host.Options.Time);
        _state = new RaftStateMachine(store, failed);
        _state.IdentityChanged += OnIdentityChanged;
        _state.Forked += OnForked;
        _state.Installer.Fetch = FetchState;
        _states = new RaftStateProtocol(host, store, _state) { Progress = Progress };
        var votes = ReleasedRaftLog.MoveAsync(options.Folder.Log, store.Database, _state.LogStart, CancellationToken.None).GetAwaiter().GetResult();
        _entries = new RaftEntryStore(store, _state, new RaftTrimming(options.TrailingLogs, options.SnapshotThreshold), options.ScheduleLogWork);
        Guard = new RaftClusterGuard(host, () => View, _entries, _state, logger);
        _transport = new RaftTransport(host, Guard, options.ShortestElectionTimeout, Progress);
        _log = new RaftLog(votes, _entries, _state, new RaftLogLimits(options.MaxAppendEntries, RaftWriter.EntryBytes))
        {
            MoreToSend = Nudge,
            TimeProvider = host.Options.Time,
        };
        RaftFileCheck.CheckHistory(options, Term, _entries);
        _startedBlank = Term == 0 && LastEntry == 0;
        if (!options.Joins && !HasHistory)
            File.Delete(options.Folder.Members);
        _members = new RaftMemberFile(options.Folder.Members);
        _cluster = options.CreateEngine(new RaftEngineDependencies(options, _log, _members, _transport, library));
        _cluster.LeaderChanged += OnLeaderChanged;
    }

    /// <summary>The movement of entries and pinsets, by which the waits of this peer are limited.</summary>
    internal RaftProgress Progress { get; }

    /// <summary>The members, sorted.</summary>
    internal IReadOnlyList<PeerId> Members => _memberIds;

    /// <summary>The leader, as far as this peer knows.</summary>
    internal PeerId? Leader => HasForked ? null : _cluster.Leader;

    /// <summary>Whether this peer has been without a leader for longer than two elections take, or has forked.</summary>
    internal bool HasLostLeader => HasForked || (Leader is null
        && _host.Options.Time.GetElapsedTime(Volatile.Read(ref _leaderChangedAt)) > (2 * _options.HeartbeatTimeout) + _options.ElectionTimeout);

    /// <summary>Whether this peer leads and may commit.</summary>
    internal bool Leads => !_cluster.LeadershipToken.IsCancellationRequested;

    /// <summary>Index up to which the log is applied.</summary>
    internal long Applied => _entries.Applied;

    /// <summary>Index up to which the log is committed, as far as this peer knows.</summary>
    internal long Committed => _entries.Committed;

    /// <summary>Index of the last entry.</summary>
    internal long LastEntry => _entries.LastIndex;

    /// <summary>The present term.</summary>
    internal long Term => ((IPersistentState)_log).Term;

    /// <summary>Whether the whole state is being fetched from the leader.</summary>
    internal bool IsFetchingState => !_fetching.IsCompleted;

    /// <summary>How often that was begun.</summary>
    internal int StateFetches { get; private set; }

    /// <summary>
    /// Whether this peer has voted or heard of a leader. Until then the stored members are only those of an earlier <c>init_peerset</c>, which the user may have
    /// corrected.
    /// </summary>
    private bool HasHistory => Term > 0 || LastEntry is not (0 or OfflineRaftState.FirstIndex);

    /// <summary>Cancelled at the next change of the leader.</summary>
    internal CancellationToken LeaderChange
    {
        get
        {
            lock (_lock)
                return _leaderChange.Token;
        }
    }

    /// <summary>The members that a stopped peer has stored.</summary>
    internal static async Task<IReadOnlyList<PeerId>> ReadMembersAsync(RaftDataFolder folder, CancellationToken cancellationToken)
    {
        using var file = new RaftMemberFile(folder.Members);
        var stored = await ((IClusterConfigurationStorage<EndPoint>)file).LoadConfigurationAsync(cancellationToken);
        return [.. stored.Members.Select(static member => ((RaftEndPoint)member).Peer)];
    }

    /// <summary>Starts with the stored members, or with the first ones.</summary>
    internal async Task StartAsync(CancellationToken cancellationToken)
    {
        IClusterConfigurationStorage<EndPoint> members = _members;
        var stored = await members.LoadConfigurationAsync(cancellationToken);
        if (stored.Members.Count > 0)
        {
            RaftLogMessages.ExistingState(_logger);
        }
        else if (!_options.Joins)
        {
            var voters = _options.InitPeerset.Append(_host.Id).Distinct().OrderBy(static peer => peer.ToString(), StringComparer.Ordinal).ToList();
            RaftLogMessages.Initializing(_logger, string.Concat(voters.Select(static voter => $"        {voter}\n")));
            await SaveFirstMembersAsync(voters, cancellationToken);
            stored = await members.LoadConfigurationAsync(cancellationToken);
        }

        SetMembers(stored);
        members.ConfigurationChanged += (configuration, _) =>
        {
            SetMembers(configuration);
            return default;
        };
        LogClusterId();
        await _cluster.StartAsync(cancellationToken);
        _nudging = NudgeAsync();
    }

    /// <summary>Waits for a leader; null when there is none in time.</summary>
    internal async Task<PeerId?> WaitForLeaderAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        try
        {
            return await _cluster.WaitForLeaderAsync(timeout, cancellationToken);
        }
        catch (Exception e) when (e is TimeoutException or QuorumUnreachableException || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            return null;
        }
    }

    /// <summary>Commits an entry as the leader; returns when it is on the disks of a majority and visible here.</summary>
    internal async Task<RaftCallAnswer> CommitAsync(ReadOnlyMemory<byte> entry, CancellationToken cancellationToken)
    {
        if (!await TryIdentifyAsync(cancellationToken))
            return new RaftCallAnswer(RaftCallResult.NotLeader);
        var written = RaftEntry.ParseHeader(entry.Span);
        try
        {
            await _cluster.ReplicateAsync(entry, cancellationToken);
        }
        catch (NotLeaderException e)
        {
            // With an inner exception the leadership ended while the entry was under way.
            return new RaftCallAnswer(e.InnerException is null ? RaftCallResult.NotLeader : RaftCallResult.Unknown);
        }
        catch (RaftTermException)
        {
            return new RaftCallAnswer(RaftCallResult.NotLeader);
        }
        catch (Exception e) when (e is OperationCanceledException or IntegrityException)
        {
            return new RaftCallAnswer(RaftCallResult.Unknown);
        }

        Nudge();
        var last = RaftStateRows.ReadLastWrite(_store, written.Origin);
        return last.Session == written.Id.Session && last.Number >= written.Id.Number
            ? new RaftCallAnswer(RaftCallResult.Done, Applied)
            : new RaftCallAnswer(RaftCallResult.Unknown);
    }

    /// <summary>Waits until an entry is applied here; false if nothing arrives for too long.</summary>
    internal async Task<bool> WaitForApplyAsync(long index, TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (index <= Applied)
            return true;
        using var limit = Progress.Watch(timeout, cancellationToken);
        try
        {
            await _entries.WaitForApplyAsync(index, limit.Token);
            return true;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return false;
        }
    }

    /// <summary>Waits until this peer is a member.</summary>
    internal async Task WaitForMembershipAsync(CancellationToken cancellationToken)
    {
        while (!Members.Contains(_host.Id))
        {
            Task change;
            lock (_lock)
                change = _memberChange.Task;
            if (!Members.Contains(_host.Id))
                await change.WaitAsync(cancellationToken);
        }
    }

    /// <summary>Adds a member, as the leader. False while the peer lacks entries that it is being sent.</summary>
    internal async Task<bool> AddMemberAsync(PeerId peer, CancellationToken cancellationToken) =>
        await TryIdentifyAsync(cancellationToken) && await _cluster.AddMemberAsync(peer, cancellationToken);

    /// <summary>Lets another member lead: this one follows and does not stand for election until <see cref="StepForwardAsync"/>.</summary>
    internal Task StepAsideAsync(CancellationToken cancellationToken) => _cluster.StepAsideAsync(cancellationToken);

    /// <summary>Takes part in elections again.</summary>
    internal Task StepForwardAsync(CancellationToken cancellationToken) => _cluster.StepForwardAsync(cancellationToken);

    /// <summary>Removes a member, as the leader.</summary>
    internal Task<bool> RemoveMemberAsync(PeerId peer, CancellationToken cancellationToken) => _cluster.RemoveMemberAsync(peer, cancellationToken);

    /// <summary>
    /// Confirms by a majority that this peer still leads, then waits until all that was committed before the call is visible here. Gives the index of that.
    /// </summary>
    internal async Task<RaftCallAnswer> SynchronizeAsync(CancellationToken cancellationToken)
    {
        // Every peer that starts asks this, so an idle cluster gains its ID too. One peer without history may still get another init_peerset.
        if (!Leads || (HasHistory && !await TryIdentifyAsync(cancellationToken)))
            return new RaftCallAnswer(RaftCallResult.NotLeader);
        var committed = Committed;
        try
        {
            await _cluster.ForceReplicationAsync(cancellationToken);
        }
        catch (NotLeaderException)
        {
            return new RaftCallAnswer(RaftCallResult.NotLeader);
        }

        await _entries.WaitForApplyAsync(committed, cancellationToken);
        Nudge();
        return new RaftCallAnswer(RaftCallResult.Done, committed, GetPoint(committed).Format());
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_stopping.IsCancellationRequested)
            return;
        await _stopping.CancelAsync();
        await _nudging;
        _states.Dispose();
        await _fetching;
        await _cluster.DisposeAsync();
        _entries.Dispose();
        await _log.DisposeAsync();
        _state.Installer.Dispose();
        _members.Dispose();
        _store.Database.Sync();
        _nudge.Dispose();
        _leaderChange.Dispose();
    }

    private void SetMembers(IClusterConfiguration<EndPoint> configuration)
    {
        RaftMemberCopy.Save(_options.Folder);
        _memberIds = [.. configuration.Members.Select(static member => ((RaftEndPoint)member).Peer).OrderBy(static peer => peer.ToString(), StringComparer.Ordinal)];
        TaskCompletionSource before;
        lock (_lock)
        {
            before = _memberChange;
            _memberChange = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        before.SetResult();
    }

    private void OnLeaderChanged(PeerId? leader)
    {
        Volatile.Write(ref _leaderChangedAt, _host.Options.Time.GetTimestamp());
        CancellationTokenSource before;
        lock (_lock)
        {
            before = _leaderChange;
            _leaderChange = new CancellationTokenSource();
        }

        before.Cancel();
        before.Dispose();
        if (_stopping.IsCancellationRequested)
            return;
        if (leader is { } peer)
            RaftLogMessages.Leader(_logger, peer);
        else
            RaftLogMessages.NoLeader(_logger);
    }

    /// <summary>Has the leader send again at once: members learn of a commit, or get the next portion of what they lack, before the next heartbeat.</summary>
    private void Nudge()
    {
        lock (_lock)
        {
            if (_nudge.CurrentCount == 0 && _memberIds.Count > 1 && !_stopping.IsCancellationRequested)
                _nudge.Release();
        }
    }

    private async Task NudgeAsync()
    {
        while (true)
        {
            try
            {
                await _nudge.WaitAsync(_stopping.Token);
                await _cluster.ForceReplicationAsync(_stopping.Token);
            }
            catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e) when (e is NotLeaderException or ObjectDisposedException or OperationCanceledException)
            {
                // The next leader sends everything.
            }
        }
    }

    private void FetchState()
    {
        lock (_lock)
        {
            if (_fetching.IsCompleted && !_stopping.IsCancellationRequested && (Leader ?? _transport.LastCaller) is { } leader && leader != _host.Id)
            {
                StateFetches++;
                _fetching = Task.Run(() => FetchStateAsync(leader));
            }
        }
    }

    private async Task FetchStateAsync(PeerId leader)
    {
        RaftLogMessages.FetchingState(_logger, leader);
        try
        {
            await _states.FetchAsync(leader, _stopping.Token);
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            // The peer stops.
        }
        catch (Exception e)
        {
            // The leader offers the state again with its next heartbeat.
            RaftLogMessages.StateNotFetched(_logger, leader, e.Message);
        }
    }
}
