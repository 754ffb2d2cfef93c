using Cluster.Hosting.Workers;
using Cluster.Pinset.RaftStore;
using Libp2p;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.RaftReplication;

/// <summary>
/// Asks the other members how they see the cluster when this peer has no leader: a removed peer is told nothing by the others any more, and a user wants to know
/// why a peer does not get ready.
/// </summary>
/// <param name="host">The cluster's host.</param>
/// <param name="node">This peer.</param>
/// <param name="calls">Reaches the others.</param>
/// <param name="joins">Whether the peer asks to be added: then it is no news that others do not know it, until it had a leader.</param>
/// <param name="logger">Facility <c>raft</c>.</param>
internal sealed class RaftMembership(Libp2pHost host, RaftNode node, RaftCallProtocol calls, bool joins, ILogger logger) : IAsyncDisposable
{
    /// <summary>Protocol of the Raft peers of v1.1.6.</summary>
    private const string Version1Protocol = "/raft/1.0.0/rpc";

    private const string Incompatible =
        "Peers in Raft mode, peers in CRDT mode and Raft peers of v1.1.6 cannot be in one cluster; 'state export' and 'state import' move a pinset";

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan RemovalCheckInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Checks for which a leader that is to be removed stays out of elections.</summary>
    private const int ChecksAside = 10;

    private readonly CancellationTokenSource _stopping = new();
    private readonly CancellationTokenSource _removed = new();
    private readonly Signal _told = new();
    private Task _running = Task.CompletedTask;
    private bool _hadLeader;
    private int _aside;

    /// <summary>Whether the others have removed this peer.</summary>
    internal bool IsRemoved => _removed.IsCancellationRequested;

    /// <summary>Cancelled when <see cref="IsRemoved"/> becomes true.</summary>
    internal CancellationToken Removed => _removed.Token;

    private Pace NextCheck => IsRemoved ? Pace.Done : Pace.IdleFor(CheckInterval);

    /// <summary>Begins to check.</summary>
    internal void Start(WorkerRunner workers) => _running = workers.RunAsync(
        new DelegateWorker("raft-membership", CheckAsync) { FirstStep = NextCheck, RetryDelay = CheckInterval, Due = _told },
        _stopping.Token);

    /// <summary>Checks now: another peer says that this one was removed.</summary>
    internal void CheckNow() => _told.Set();

    /// <summary>Lets another member lead, which then removes this one. If that does not happen, this one takes part in elections again.</summary>
    internal async Task StepAsideAsync(CancellationToken cancellationToken)
    {
        await node.StepAsideAsync(cancellationToken);
        Volatile.Write(ref _aside, ChecksAside);
    }

    /// <summary>Waits until the log or the other members show that the removal which this peer has requested is committed.</summary>
    internal async Task WaitForRemovalAsync(CancellationToken cancellationToken)
    {
        while (node.Members.Contains(host.Id))
        {
            if (node.Leader is null && HaveRemoved(host.Id, node.Applied, node.Members, await AskAllAsync(node.Members, cancellationToken)))
                return;
            await Task.Delay(RemovalCheckInterval, host.Options.Time, cancellationToken);
        }
    }

    /// <summary>Records that this peer's removal is committed.</summary>
    internal Task MarkRemovedAsync() => _removed.CancelAsync();

    /// <summary>Says why there is no leader, and whether this peer is a member as far as anybody in its cluster can tell.</summary>
    internal async Task<(string Reason, bool IsMember)> ExplainAsync(CancellationToken cancellationToken)
    {
        var members = node.Members;
        var answers = await AskAllAsync(members.Count > 0 ? members : host.ConnectedPeers, cancellationToken);
        var isMember = members.Contains(host.Id) && !answers.Any(answer => GoesOnWithout(host.Id, node.Applied, answer));
        return (Explain(members, answers), isMember);
    }

    private string Explain(IReadOnlyList<PeerId> members, RaftPeerAnswer[] answers)
    {
        if (answers.Length == 0)
            return members.Count > 0 ? "leader unknown or not existing yet" : "no cluster has added this peer, and no peer of --bootstrap can be reached";
        return (members.Count > 0 ? $"no leader among {members.Count} members" : "no cluster has added this peer") + ". Asked:\n"
            + string.Concat(answers.Select(answer => $"        {answer.Describe(host.Id, members)}\n"));
    }

    /// <summary>Whether a member runs, but waits to be added to a cluster.</summary>
    internal async Task<bool> HasLostDataAsync(PeerId member, CancellationToken cancellationToken) =>
        (await AskAsync(member, cancellationToken)).View is { Members.Count: 0 };

    /// <summary>Says why a peer cannot become a member; null if it can.</summary>
    internal async Task<string?> RefuseAsync(PeerId peer, CancellationToken cancellationToken)
    {
        var answer = await AskAsync(peer, cancellationToken);
        if (answer.IsIncompatible)
            return $"{peer} {answer.Error}";

        if (answer.IsForeign)
            return $"{peer} is in another cluster. Start it with '--bootstrap' and the address of a member of this one, after 'state cleanup'";

        if (answer.IsForked)
            return $"{peer} has committed other changes than this cluster. Run 'state export' and 'state cleanup' there, then start it with '--bootstrap'";

        // One that was a member before still has the list of that time, of which nobody may be left. Then only its ID shows the cluster.
        return answer.View is { Members.Count: > 0 } view && !view.Members.Any(node.Members.Contains)
            && (view.Leader is not null || view.Identity.ClusterId == 0 || view.Identity.ClusterId != node.View.Identity.ClusterId)
            ? $"{peer} is in another cluster. Start it with '--bootstrap' and the address of a member of this one, after 'state cleanup'"
            : null;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running;
        _stopping.Dispose();
        _removed.Dispose();
    }

    private async Task<Pace> CheckAsync(CancellationToken cancellationToken)
    {
        var told = _told.TryReset();
        if (Volatile.Read(ref _aside) > 0 && Interlocked.Decrement(ref _aside) == 0)
            await node.StepForwardAsync(cancellationToken);
        await CompleteJoinAsync(cancellationToken);
        _hadLeader |= node.Leader is not null;

        // A peer that joins is missing from its own list until it is added. Another one is missing there once its removal has reached it.
        var isJoining = joins && (!_hadLeader || !node.Members.Contains(host.Id));
        if ((!told && node.Leader is not null) || isJoining)
            return NextCheck;
        if (HaveRemoved(host.Id, node.Applied, node.Members, await AskAllAsync(node.Members, cancellationToken)))
        {
            RaftLogMessages.Removed(logger);
            await _removed.CancelAsync();
        }

        return NextCheck;
    }

    /// <summary>
    /// A leader that is alone commits the addition of a second peer by itself. If it loses its leadership before that peer has the entry,
    /// it needs that peer's vote, but the library votes only for known members. The new peer therefore takes the committed list from it.
    /// This is safe for two members, because every majority includes the former leader, which votes for no shorter log.
    /// </summary>
    private async Task CompleteJoinAsync(CancellationToken cancellationToken)
    {
        if (node.JoiningThrough is { } founder
            && await AskAsync(founder, cancellationToken) is { IsForeign: false, View: { Leader: null, Members: { Count: 2 } members } }
            && members.Contains(founder)
            && members.Contains(host.Id)
            && node.JoiningThrough == founder)
        {
            RaftLogMessages.CompletingJoin(logger, founder);
            await node.SaveFirstMembersAsync(members, cancellationToken);
        }
    }

    /// <summary>
    /// Whether most of the other members have a leader and go on without this peer. One alone may have lost its data, or have imported a pinset, and lead a cluster of
    /// its own: then this peer must keep its data.
    /// </summary>
    internal static bool HaveRemoved(PeerId self, long applied, IReadOnlyCollection<PeerId> members, IReadOnlyCollection<RaftPeerAnswer> answers)
    {
        var without = answers.Count(answer => GoesOnWithout(self, applied, answer));
        return 2 * without > members.Count(peer => peer != self);
    }

    private static bool GoesOnWithout(PeerId self, long applied, RaftPeerAnswer answer) =>
        answer is { IsForeign: false, IsForked: false, View: { Leader: not null, Members.Count: > 0 } view }
        && !view.Members.Contains(self)
        && Continues(answer.Applied, applied);

    /// <summary>Whether a log can be the continuation of this peer's. That of an imported pinset begins at an index of its own.</summary>
    private static bool Continues(long other, long applied) =>
        applied == 0 || (other >= applied && other / OfflineRaftState.FirstIndex == applied / OfflineRaftState.FirstIndex);

    private Task<RaftPeerAnswer[]> AskAllAsync(IEnumerable<PeerId> peers, CancellationToken cancellationToken) =>
        Task.WhenAll(peers.Where(peer => peer != host.Id).Select(peer => AskAsync(peer, cancellationToken)));

    private async Task<RaftPeerAnswer> AskAsync(PeerId peer, CancellationToken cancellationToken)
    {
        using var limit = new Deadline(AnswerTimeout, host.Options.Time, cancellationToken);
        try
        {
            var answer = await calls.CallAsync(peer, RaftCall.Describe, RaftPeerView.CreateRequest(node.GetPoint()), limit.Token);
            var view = RaftPeerView.Parse(answer.Text);
            return new RaftPeerAnswer(peer, view, "gave an answer that this program does not know")
            {
                Applied = answer.Index,
                IsForeign = view is not null && view.Identity.ConflictsWith(node.View.Identity),
                IsForked = node.IsForkedFrom(view?.Point),
            };
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return new RaftPeerAnswer(peer, null, "does not answer");
        }
        catch (ProtocolNotSupportedException)
        {
            var mode = await IsOfVersion1Async(peer, cancellationToken) ? "runs the Raft of IPFS Cluster v1.1.6" : "does not run in Raft mode";
            return new RaftPeerAnswer(peer, null, $"{mode}. {Incompatible}")
            {
                IsIncompatible = true,
            };
        }
        catch (IOException e)
        {
            return new RaftPeerAnswer(peer, null, host.IsConnected(peer) ? e.Message : $"cannot be reached: {e.Message}");
        }
    }

    private async Task<bool> IsOfVersion1Async(PeerId peer, CancellationToken cancellationToken)
    {
        using var limit = new Deadline(AnswerTimeout, host.Options.Time, cancellationToken);
        try
        {
            await using var stream = await host.NewStreamAsync(peer, Version1Protocol, limit.Token);
            return true;
        }
        catch (Exception e) when (e is IOException || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            return false;
        }
    }
}
