using System.Net;
using Cluster.Consensus.RaftReplication;
using DotNext.IO.Log;
using DotNext.Net.Cluster;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using Libp2p;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>
/// Raft in simulated time, in place of the library. As there, an election begins with a trial, a member votes only for known members and
/// only when it misses its leader, and a change of the members counts once it is applied. This part follows and votes.
/// </summary>
internal sealed partial class SimRaftEngine : IRaftEngine
{
    private readonly PeerProcess _process;
    private readonly SimCluster _cluster;
    private readonly RaftOptions _options;
    private readonly IPersistentState _log;
    private readonly IClusterConfigurationStorage<EndPoint> _storedMembers;
    private readonly SimRaftLinks _links;
    private readonly SemaphoreSlim _turn = new(1, 1);
    private TaskCompletionSource<PeerId> _elected = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private PeerId[] _members = [];
    private TimeSpan _heardAt;
    private bool _isAside;

    public SimRaftEngine(PeerProcess process, RaftEngineDependencies dependencies)
    {
        _process = process;
        _cluster = process.Machine.Cluster;
        _options = dependencies.Options;
        _log = dependencies.Log;
        _storedMembers = dependencies.Members;
        dependencies.Log.ConfigurationStorage = _storedMembers;
        _links = new SimRaftLinks(process, dependencies.Transport, _options.HeartbeatTimeout);
        _heardAt = Now;
        process.Killed.Register(() => _ = dependencies.Log.DisposeAsync().AsTask());
    }

    public event Action<PeerId?>? LeaderChanged;

    public PeerId? Leader { get; private set; }

    public long LastIndex => _log.LastEntryIndex;

    private PeerId Self => _process.Machine.Id;

    private CancellationToken Killed => _process.Killed;

    // Heartbeats go on during a leap in time.
    private TimeSpan Now => _cluster.Scheduler.RunningTime;

    private bool MissesLeader => _leadership is null && Now - _heardAt >= _options.HeartbeatTimeout;

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        SetMembers(await _storedMembers.LoadConfigurationAsync(cancellationToken));
        _storedMembers.ConfigurationChanged += (members, _) =>
        {
            SetMembers(members);
            return default;
        };
        await _log.InitializeAsync(cancellationToken);
        _process.Watch(_links.ListenAsync(HandleAsync));
        _process.Watch(WatchLeaderAsync());
    }

    public Task<PeerId> WaitForLeaderAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
        _elected.Task.WaitAsync(timeout, _process.Clock, cancellationToken);

    public Task StepAsideAsync(CancellationToken cancellationToken)
    {
        _isAside = true;
        StepDown();
        return Task.CompletedTask;
    }

    public Task StepForwardAsync(CancellationToken cancellationToken)
    {
        _isAside = false;
        return Task.CompletedTask;
    }

    // The engine ends with the kill of its process.
    public ValueTask DisposeAsync() => default;

    private static ClusterMemberId ToVoter(PeerId peer) => ClusterMemberId.FromEndPoint(new RaftEndPoint(peer));

    private void SetMembers(IClusterConfiguration<EndPoint> members)
    {
        _members = [.. members.Members.Select(member => ((RaftEndPoint)member).Peer).OrderBy(peer => $"{peer}", StringComparer.Ordinal)];
        if (!_members.Contains(Self))
            StepDown();
        else if (_leadership is { } leadership)
            FollowMembers(leadership);
    }

    private void SetLeader(PeerId? leader)
    {
        if (leader == Leader)
            return;
        Leader = leader;
        if (_elected.Task.IsCompleted)
            _elected = new(TaskCreationOptions.RunContinuationsAsynchronously);
        if (leader is { } known)
            _elected.SetResult(known);
        LeaderChanged?.Invoke(leader);
    }

    private async Task WatchLeaderAsync()
    {
        while (true)
        {
            var patience = _options.HeartbeatTimeout + _cluster.Random.Seconds(0, _options.ElectionTimeout.TotalSeconds / 2);
            await Task.Delay(MissesLeader || _leadership is not null ? patience : _heardAt + patience - Now, _process.Clock, Killed);
            if (!MissesLeader)
                continue;
            SetLeader(null);
            if (!_isAside && _members.Contains(Self))
                await StandAsync();
        }
    }

    private async Task StandAsync()
    {
        var term = _log.Term + 1;
        if (!await CollectVotesAsync(term, isTrial: true))
            return;
        using (await TakeTurnAsync())
        {
            if (!MissesLeader || _log.Term >= term)
                return;
            await _log.IncrementTermAsync(ToVoter(Self), Killed);
        }

        if (!await CollectVotesAsync(term, isTrial: false))
            return;
        using (await TakeTurnAsync())
        {
            if (_log.Term == term && Leader is null && !_isAside)
                await LeadAsync();
        }
    }

    private async Task<bool> CollectVotesAsync(long term, bool isTrial)
    {
        var voters = _members;
        var request = new VoteRequest(Self, term, LastIndex, await GetTermAsync(LastIndex), isTrial);
        var responses = await Task.WhenAll(voters.Where(peer => peer != Self).Select(peer => SendAsync(peer, request with { }, Killed)));
        return 2 * (1 + responses.Count(response => response is { IsAccepted: true })) > voters.Length;
    }

    private async Task<RaftResponse?> SendAsync(PeerId peer, RaftRequest request, CancellationToken cancellationToken)
    {
        var response = await _links.SendAsync(peer, request, cancellationToken);
        if (response?.Term > _log.Term)
        {
            using (await TakeTurnAsync())
                await AdoptTermAsync(response.Term);
        }

        return response;
    }

    private async Task<RaftResponse> HandleAsync(RaftRequest request)
    {
        using var turn = await TakeTurnAsync();
        var isAccepted = request.Term >= _log.Term && request switch
        {
            VoteRequest vote => await VoteAsync(vote),
            AppendRequest append => await AppendAsync(append),
            _ => await InstallAsync((SnapshotRequest)request),
        };
        return new RaftResponse(_log.Term, isAccepted, LastIndex);
    }

    private async Task<bool> VoteAsync(VoteRequest request)
    {
        if (!MissesLeader || !_members.Contains(request.Sender))
            return false;
        var isUpToDate = (request.LastTerm, request.LastIndex).CompareTo((await GetTermAsync(LastIndex), LastIndex)) >= 0;
        if (request.IsTrial)
            return isUpToDate;
        await AdoptTermAsync(request.Term);
        if (!isUpToDate || !_log.IsVotedFor(ToVoter(request.Sender)))
            return false;
        await _log.UpdateVotedForAsync(ToVoter(request.Sender), Killed);
        _heardAt = Now;
        return true;
    }

    private async Task<bool> AppendAsync(AppendRequest request)
    {
        await FollowAsync(request);
        if (request.Previous > LastIndex || await GetTermAsync(request.Previous) != request.PreviousTerm)
            return false;
        await _log.AppendAsync(new LogEntryProducer<IRaftLogEntry>(request.Entries), request.Previous + 1, skipCommitted: true, Killed);
        await _log.CommitAsync(Math.Min(request.Committed, request.Previous + request.Entries.Length), Killed);
        _heardAt = Now;
        return true;
    }

    private async Task<bool> InstallAsync(SnapshotRequest request)
    {
        await _storedMembers.SaveConfigurationAsync(request.Members, request.MembersVersion, Killed);
        if (request.Index <= _log.LastCommittedEntryIndex)
            return true;
        await FollowAsync(request);
        await _log.AppendAsync(request.Snapshot, request.Index, Killed);
        _cluster.Note("pinsets installed", $"{_process.Machine} installs the pinset of its leader");
        return true;
    }

    private async Task FollowAsync(RaftRequest request)
    {
        await AdoptTermAsync(request.Term);
        StepDown();
        _heardAt = Now;
        SetLeader(_members.Contains(request.Sender) ? request.Sender : null);
    }

    private async Task AdoptTermAsync(long term)
    {
        if (term <= _log.Term)
            return;
        StepDown();
        SetLeader(null);
        await _log.UpdateTermAsync(term, resetLastVote: true, Killed);
    }

    private async Task<long> GetTermAsync(long index) => index == 0 ? 0 : (await ReadAsync(index, index)).Entries[0].Term;

    private ValueTask<ReadEntries> ReadAsync(long first, long last) => _log.ReadAsync(new Reader(), first, last, Killed);

    private async Task<Turn> TakeTurnAsync()
    {
        await _turn.WaitAsync(Killed);
        return new Turn(_turn);
    }

    /// <summary>Some entries, or a snapshot with the index of the last entry that it stands for.</summary>
    private sealed record ReadEntries(IRaftLogEntry[] Entries, long? SnapshotIndex);

    private sealed class Reader : ILogEntryConsumer<IRaftLogEntry, ReadEntries>
    {
        public ValueTask<ReadEntries> ReadAsync<TEntry, TList>(TList entries, long? snapshotIndex, CancellationToken token)
            where TEntry : IRaftLogEntry
            where TList : IReadOnlyList<TEntry> => new(new ReadEntries([.. entries.Cast<IRaftLogEntry>()], snapshotIndex));
    }

    private readonly struct Turn(SemaphoreSlim semaphore) : IDisposable
    {
        public void Dispose() => semaphore.Release();
    }
}
