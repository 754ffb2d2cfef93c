using System.Collections.Concurrent;
using System.Text;
using Cluster.Consensus.Peering;
using Cluster.Hosting.Workers;
using Cluster.Pinset.RaftStore;
using Libp2p;

namespace Cluster.Consensus.RaftReplication;

/// <summary>
/// The check that another peer is in the same cluster, and has the same log. The Raft library follows any leader with a fitting term, so no
/// stream reaches it before this check. Both ends check, because one of them may run an earlier version. Thread-safe.
/// </summary>
/// <param name="host">The cluster's host.</param>
/// <param name="getView">Returns the view of the local peer.</param>
/// <param name="entries">The local log.</param>
/// <param name="state">The local state.</param>
/// <param name="logger">Facility <c>raft</c>.</param>
internal sealed class RaftClusterGuard(
    Libp2pHost host, Func<RaftPeerView> getView, RaftEntryStore entries, RaftStateMachine state, ILogger logger) : IWorker
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<PeerId, bool> _foreignMembers = new();
    private readonly WarningThrottle<PeerId> _errors = new(host.Options.Time);

    public string Name => "raft-cluster-check";

    public Pace FirstStep => Pace.After(CheckInterval);

    /// <summary>
    /// Returns whether the receiver of Raft messages has a peerset that shares no other peer with the sender's. That shows a second
    /// cluster where identities do not: one side has none yet, or a first peer was restored from the time when it was alone.
    /// </summary>
    internal static bool IsApart(PeerId sender, RaftPeerView sending, PeerId receiver, RaftPeerView receiving)
    {
        // A peer that lags or replays the log has an outdated peerset too, but neither a leader in it nor an ID of its own.
        var isEstablished = receiving.Leader is { } leader
            ? leader != sender
            : receiving.Identity.ClusterId != 0 && receiving.Identity.ClusterId != sending.Identity.ClusterId;
        return isEstablished
            && receiving.Members.Contains(receiver)
            && !receiving.Members.Any(peer => peer != receiver && sending.Members.Contains(peer));
    }

    /// <summary>Returns whether a member runs in another cluster, or with a forked log.</summary>
    internal bool IsForeign(PeerId member) => (state.HasForked || _foreignMembers.ContainsKey(member)) && host.IsConnected(member);

    /// <summary>Returns whether a peer that passed the check with an identity would fail it by now.</summary>
    internal bool ConflictsWith(RaftIdentity identity) => state.HasForked || getView().Identity.ConflictsWith(identity);

    /// <summary>Checks a peer that is to send (<paramref name="inbound"/>) or receive Raft messages, and returns its identity.</summary>
    /// <exception cref="IOException">It is in another cluster, a log has forked, or it does not respond.</exception>
    internal async Task<RaftIdentity> CheckAsync(PeerId peer, bool inbound, CancellationToken cancellationToken)
    {
        // A rejected receiver never sees the stream. It gets the local view instead, so that both peers log the error.
        var local = getView() with { Point = entries.GetPoint() };
        var argument = inbound ? RaftPeerView.CreateRequest(local.Point) : Encoding.UTF8.GetBytes(local.Format(withIdentity: true));
        var remote = await DescribeAsync(peer, argument, cancellationToken);
        if (!Compare(peer, remote, inbound))
            throw new IOException($"{peer} is in another Raft cluster");
        if (!CompareLogs(peer, remote) || state.HasForked)
            throw new IOException($"the Raft log of {peer} differs from that of this peer");
        _foreignMembers.TryRemove(peer, out _);
        return remote.Identity;
    }

    /// <summary>Compares the view in the argument of another peer's <see cref="RaftCall.Describe"/>, if there is one.</summary>
    internal void OnChecked(PeerId caller, ReadOnlySpan<byte> argument)
    {
        if (RaftPeerView.Parse(Encoding.UTF8.GetString(argument)) is { } remote && Compare(caller, remote, inbound: true))
            CompareLogs(caller, remote);
    }

    /// <summary>Checks the connected members, because followers send each other no Raft messages, but allocate pins.</summary>
    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        var members = getView().Members.Where(peer => peer != host.Id && host.IsConnected(peer)).ToArray();
        foreach (var absent in _foreignMembers.Keys.Except(members))
            _foreignMembers.TryRemove(absent, out _);
        await Task.WhenAll(members.Select(member => RecheckAsync(member, cancellationToken)));
        return Pace.After(CheckInterval);
    }

    private static string Summarize(RaftPeerView view) =>
        $"ID {(view.Identity.ClusterId == 0 ? "unknown" : $"{view.Identity.ClusterId:x16}")}, peerset of {view.Members.Count}";

    /// <summary>Returns whether a peer may be in the local cluster, and reports one that is in another.</summary>
    private bool Compare(PeerId peer, RaftPeerView remote, bool inbound)
    {
        var local = getView();
        var (sender, sending, receiver, receiving) = inbound ? (peer, remote, host.Id, local) : (host.Id, local, peer, remote);
        var conflicts = local.Identity.ConflictsWith(remote.Identity);
        if (!conflicts && !IsApart(sender, sending, receiver, receiving))
            return true;

        // A removed peer that still asks for votes is no second cluster.
        if (conflicts || (sending.Leader is { } leader && leader != receiver))
        {
            if (local.Members.Contains(peer))
                _foreignMembers[peer] = true;
            if (_errors.TryPass(peer))
                RaftLogMessages.OtherCluster(logger, peer, Summarize(remote), Summarize(local));
        }

        return false;
    }

    /// <summary>Returns whether the log of a peer of the same cluster may be the local one, and reports one that has forked.</summary>
    private bool CompareLogs(PeerId peer, RaftPeerView remote)
    {
        if (!entries.ConflictsWith(remote.Point))
            return true;
        var local = getView();
        if (local.Members.Contains(peer))
        {
            _foreignMembers[peer] = true;

            // A peer that has a leader on its own side of the fork is not the one that has to give way.
            if (remote.Leader == peer && remote.Members.Contains(host.Id) && (local.Leader ?? peer) == peer)
                state.SetForked();
        }

        if (_errors.TryPass(peer))
            RaftLogMessages.OtherLog(logger, peer);
        return false;
    }

    private async Task RecheckAsync(PeerId member, CancellationToken cancellationToken)
    {
        try
        {
            await CheckAsync(member, inbound: false, cancellationToken);
        }
        catch (IOException e)
        {
            RaftLogMessages.NotConfirmed(logger, member, e.Message);
        }
    }

    private async Task<RaftPeerView> DescribeAsync(PeerId peer, ReadOnlyMemory<byte> argument, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(ResponseTimeout, host.Options.Time, cancellationToken);
        try
        {
            var response = await RaftCallProtocol.CallAsync(host, peer, RaftCall.Describe, argument, deadline.Token);
            return RaftPeerView.Parse(response.Text) ?? throw new IOException($"{peer} describes its cluster in an unknown form");
        }
        catch (Exception e) when (e is TimeoutException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw new IOException($"{peer} did not describe its cluster in time", e);
        }
    }
}
