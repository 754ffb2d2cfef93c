using System.Net;
using Cluster.Consensus.RaftReplication;
using Cluster.Hosting.Workers;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using Libp2p;

namespace Cluster.Simulation.Tests.Clusters;

// The leader's part: it sends the log, commits what a majority has, and changes the members.
internal sealed partial class SimRaftEngine
{
    private static readonly TimeSpan WarmupTimeout = TimeSpan.FromSeconds(5);

    private readonly SemaphoreSlim _changingMembers = new(1, 1);
    private Leadership? _leadership;

    public CancellationToken LeadershipToken =>
        _leadership is { } leadership && _log.LastCommittedEntryIndex >= leadership.FirstIndex ? leadership.Token : new(canceled: true);

    private TimeSpan HeartbeatInterval => _options.HeartbeatTimeout / 4;

    public async ValueTask ReplicateAsync(ReadOnlyMemory<byte> entry, CancellationToken cancellationToken)
    {
        var index = await LeadingAsync(
            (leadership, token) => CommitAsync(leadership, _log.AppendAsync(entry, null, token), token), cancellationToken);
        _cluster.Raft!.OnCommitted(RaftEntry.ParseHeader(entry.Span).Origin, index);
    }

    public async ValueTask ForceReplicationAsync(CancellationToken cancellationToken) => await LeadingAsync(
        async (leadership, token) =>
        {
            var round = leadership.BeginRound();
            await leadership.UntilAsync(() => IsMajority(leadership, follower => follower.Round >= round), token);
            return true;
        },
        cancellationToken);

    public Task<bool> AddMemberAsync(PeerId peer, CancellationToken cancellationToken) => LeadingAsync(
        async (leadership, token) => !_members.Contains(peer) && await WarmUpAsync(leadership, peer, token)
            && await ChangeMembersAsync(leadership, members => members.Add(new RaftEndPoint(peer)), token),
        cancellationToken);

    public Task<bool> RemoveMemberAsync(PeerId peer, CancellationToken cancellationToken) => LeadingAsync(
        async (leadership, token) => _members.Contains(peer)
            && await ChangeMembersAsync(leadership, members => members.Remove(new RaftEndPoint(peer)), token),
        cancellationToken);

    private async Task LeadAsync()
    {
        var leadership = new Leadership(_log.Term, await _log.AppendAsync(new EmptyLogEntry { Term = _log.Term }), Killed);
        _leadership = leadership;
        _cluster.Note("elections", $"  {_process.Machine} leads in term {leadership.Term}");
        FollowMembers(leadership);
        SetLeader(Self);
        _process.Watch(WatchMajorityAsync(leadership));
    }

    private void StepDown()
    {
        if (_leadership is not { } leadership)
            return;
        _leadership = null;
        _heardAt = Now;
        leadership.End();
        SetLeader(null);
    }

    private async Task<T> LeadingAsync<T>(Func<Leadership, CancellationToken, Task<T>> run, CancellationToken cancellationToken)
    {
        var leadership = _leadership ?? throw new NotLeaderException();
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(leadership.Token, cancellationToken);
        try
        {
            return await run(leadership, ended.Token);
        }
        catch (OperationCanceledException error) when (!cancellationToken.IsCancellationRequested)
        {
            throw new NotLeaderException(error);
        }
    }

    private async Task<long> CommitAsync(Leadership leadership, ValueTask<long> appending, CancellationToken cancellationToken)
    {
        var index = await appending;
        leadership.BeginRound();
        await AdvanceCommitAsync(leadership);
        await _log.WaitForApplyAsync(index, cancellationToken);
        return index;
    }

    private async Task<bool> WarmUpAsync(Leadership leadership, PeerId peer, CancellationToken cancellationToken)
    {
        var follower = new Follower { Next = LastIndex + 1 };
        var goal = _log.LastCommittedEntryIndex;
        using var deadline = new Deadline(WarmupTimeout, _process.Clock, cancellationToken);
        while (follower.Match < goal && !deadline.Token.IsCancellationRequested)
        {
            if (!await SendEntriesAsync(leadership, peer, follower, deadline.Token))
                await Task.Delay(HeartbeatInterval, _process.Clock, cancellationToken);
        }

        return follower.Match >= goal;
    }

    private async Task<bool> ChangeMembersAsync(
        Leadership leadership, Func<IClusterConfiguration<EndPoint>, IClusterConfiguration<EndPoint>> change, CancellationToken token)
    {
        await _changingMembers.WaitAsync(token);
        using var turn = new Turn(_changingMembers);

        // The entry of an earlier change may not be applied yet.
        await CommitAsync(leadership, _log.AppendAsync(new EmptyLogEntry { Term = leadership.Term }, token), token);
        var members = change(await _storedMembers.LoadConfigurationAsync(token));
        token.ThrowIfCancellationRequested();
        await CommitAsync(leadership, _log.AppendAsync(members, token), token);
        _cluster.Note("changes of the members", $"  {_process.Machine} now leads {_members.Length} members");
        return true;
    }

    private void FollowMembers(Leadership leadership)
    {
        foreach (var gone in leadership.Followers.Keys.Except(_members).ToList())
            leadership.Followers.Remove(gone);
        foreach (var peer in _members.Where(peer => peer != Self && !leadership.Followers.ContainsKey(peer)))
        {
            leadership.Followers[peer] = new Follower { Next = LastIndex + 1, HeardAt = Now };
            _process.Watch(KeepSendingAsync(leadership, peer, leadership.Followers[peer]));
        }
    }

    private async Task WatchMajorityAsync(Leadership leadership)
    {
        while (_leadership == leadership && IsMajority(leadership, follower => Now - follower.HeardAt < _options.HeartbeatTimeout))
        {
            await AdvanceCommitAsync(leadership);
            leadership.BeginRound();
            await Task.Delay(HeartbeatInterval, _process.Clock, Killed);
        }

        if (_leadership == leadership)
            StepDown();
    }

    private async Task KeepSendingAsync(Leadership leadership, PeerId peer, Follower follower)
    {
        while (_leadership == leadership && leadership.Followers.GetValueOrDefault(peer) == follower)
        {
            var round = leadership.Round;
            if (await SendEntriesAsync(leadership, peer, follower, leadership.Token))
            {
                follower.HeardAt = Now;
                if (follower.Next <= LastIndex)
                    continue;
                follower.Round = round;
                await AdvanceCommitAsync(leadership);
                leadership.Notify();
            }

            await leadership.UntilAsync(() => leadership.Round > round, leadership.Token);
        }
    }

    /// <summary>Makes one request, and returns whether the follower has answered it.</summary>
    private async Task<bool> SendEntriesAsync(Leadership leadership, PeerId peer, Follower follower, CancellationToken cancellationToken)
    {
        var previous = follower.Next - 1;
        var read = await ReadAsync(follower.Next, Math.Min(LastIndex, previous + _options.MaxAppendEntries));
        RaftRequest request = new AppendRequest(
            Self, leadership.Term, previous, await GetTermAsync(previous), read.Entries, _log.LastCommittedEntryIndex);
        if (read.SnapshotIndex is { } index)
        {
            var (members, version) = await ((IClusterConfigurationStorage)_storedMembers).LoadConfigurationAsync(Killed);
            request = new SnapshotRequest(Self, leadership.Term, index, read.Entries[0], members, version);
        }

        if (await SendAsync(peer, request, cancellationToken) is not { } response || _leadership != leadership)
            return false;

        // A follower whose directory has returned from an older copy has less than it has acknowledged.
        follower.Match = response.IsAccepted ? read.SnapshotIndex ?? previous + read.Entries.Length : 0;
        follower.Next = response.IsAccepted ? follower.Match + 1 : Math.Clamp(response.LastIndex + 1, 1, Math.Max(1, previous));
        return true;
    }

    private async Task AdvanceCommitAsync(Leadership leadership)
    {
        long[] indexes = [.. leadership.Followers.Values.Select(follower => follower.Match).Append(LastIndex).OrderDescending()];
        if (_leadership == leadership && indexes[indexes.Length / 2] is var agreed && agreed >= leadership.FirstIndex)
            await _log.CommitAsync(agreed, Killed);
    }

    private bool IsMajority(Leadership leadership, Func<Follower, bool> counts) =>
        2 * (1 + leadership.Followers.Values.Count(counts)) > _members.Length;

    private sealed class Follower
    {
        /// <summary>The index of the first entry of the next request.</summary>
        public long Next { get; set; }

        /// <summary>The index up to which it is known to have the leader's log.</summary>
        public long Match { get; set; }

        /// <summary>The last round that it has answered.</summary>
        public long Round { get; set; }

        public TimeSpan HeardAt { get; set; }
    }

    /// <summary>One term of this peer as the leader, which begins with an empty entry.</summary>
    private sealed class Leadership(long term, long firstIndex, CancellationToken killed)
    {
        private readonly CancellationTokenSource _ended = CancellationTokenSource.CreateLinkedTokenSource(killed);
        private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public long Term => term;

        public long FirstIndex => firstIndex;

        public CancellationToken Token => _ended.Token;

        public Dictionary<PeerId, Follower> Followers { get; } = [];

        /// <summary>Grows whenever all followers are to get a request.</summary>
        public long Round { get; private set; } = 1;

        public long BeginRound()
        {
            Notify();
            return ++Round;
        }

        public void Notify()
        {
            _changed.SetResult();
            _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        public async Task UntilAsync(Func<bool> condition, CancellationToken cancellationToken)
        {
            while (!condition())
                await _changed.Task.WaitAsync(cancellationToken);
        }

        public void End() => _ = _ended.CancelAsync();
    }
}
