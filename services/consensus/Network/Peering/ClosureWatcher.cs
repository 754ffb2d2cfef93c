using System.Collections.Concurrent;
using Cluster.Hosting.Workers;
using Cluster.Pinset.SystemRecords;
using Libp2p;

namespace Cluster.Consensus.Peering;

/// <summary>
/// Closes the APIs of a peer that lacks the keys of its cluster, as one that is new, cleaned or restored does until it has caught up.
/// Peers whose pinset requires credentials announce that in libp2p's identify. An invited peer is also closed until it has met a member,
/// and announces that too, so that two new peers do not take each other's silence for an open cluster. Thread-safe.
/// </summary>
public sealed class ClosureWatcher : IWorker, IHostObserver, IClosureWatcher, IDisposable
{
    private readonly Libp2pHost _host;
    private readonly AccessState _access;
    private readonly Func<PeerId, bool> _isTrusted;
    private readonly string _protocol;
    private readonly string _awaitingProtocol;
    private readonly IDisposable _observing;
    private readonly ConcurrentDictionary<PeerId, bool> _closedPeers = new();
    private readonly TaskCompletionSource _contacted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _accessReplaced = Task.CompletedTask;
    private Task _peersChanged = Task.CompletedTask;
    private volatile bool _hasBeenClosed;
    private volatile bool _hasMetOpenMember;
    private bool _announces;
    private bool _announcesAwaiting;

    /// <summary>Begins to announce and observe. The host must not have started.</summary>
    public ClosureWatcher(Libp2pHost host, AccessState access, Func<PeerId, bool> isTrusted, string clusterName)
    {
        _host = host;
        _access = access;
        _isTrusted = isTrusted;
        _protocol = $"/cluster-micro/closed/{PubsubTopics.Heads(clusterName)}";
        _awaitingProtocol = $"/cluster-micro/awaiting/{PubsubTopics.Heads(clusterName)}";
        Announce(access.Current.IsClosed);
        _observing = host.Observe(this);
    }

    /// <inheritdoc/>
    public string Name => "closure-announcer";

    /// <inheritdoc/>
    public bool NeedsReadiness => false;

    /// <summary>Whether the peer was closed in its last run. It then stays closed until its pinset has said so too.</summary>
    public bool WasClosed { get; init; }

    /// <summary>Records for the next run whether the peer is closed.</summary>
    public Action<bool>? Remember { get; init; }

    /// <summary>Whether the peer was invited, and had not learned in an earlier run whether its cluster has keys.</summary>
    public bool AwaitsCluster
    {
        get;
        init
        {
            field = _announcesAwaiting = value;
            if (value)
                _host.Handle(_awaitingProtocol, static (_, _) => Task.CompletedTask, maxInboundPerPeer: 1);
        }
    }

    /// <summary>Records for the next run that the peer no longer <see cref="AwaitsCluster"/>.</summary>
    public Action? OnFirstContact { get; init; }

    /// <inheritdoc/>
    public bool LacksKeys => !_hasBeenClosed && (WasClosed || !_closedPeers.IsEmpty || (AwaitsCluster && !_hasMetOpenMember));

    /// <inheritdoc/>
    public Task WhenChanged => Volatile.Read(ref _changed).Task;

    /// <inheritdoc/>
    public Task WhenContacted => _contacted.Task;

    public void OnIdentified(PeerConnection connection)
    {
        var peer = connection.RemotePeer;
        if (!_isTrusted(peer))
            return;
        var protocols = _host.Peerstore.Protocols(peer);
        var isClosed = !_hasBeenClosed && protocols.Contains(_protocol);
        var hasChanged = isClosed ? _closedPeers.TryAdd(peer, true) : _closedPeers.TryRemove(peer, out _);
        if (AwaitsCluster && !_hasMetOpenMember && !protocols.Contains(_protocol) && !protocols.Contains(_awaitingProtocol))
            hasChanged = _hasMetOpenMember = true;
        if (hasChanged)
            Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
        _contacted.TrySetResult();
    }

    public void OnUpdated(PeerConnection connection) => OnIdentified(connection);

    public void Dispose() => _observing.Dispose();

    /// <inheritdoc/>
    public Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        var access = _access.Current;
        _accessReplaced = access.WhenReplaced;
        _peersChanged = WhenChanged;
        Announce(access.IsClosed);
        if (_hasBeenClosed)
            Remember?.Invoke(access.IsClosed);
        if (_announcesAwaiting && !LacksKeys)
        {
            OnFirstContact?.Invoke();
            _host.RemoveHandler(_awaitingProtocol);
            _announcesAwaiting = false;
        }

        return Task.FromResult(Pace.Idle);
    }

    /// <inheritdoc/>
    public Task WaitAsync(CancellationToken cancellationToken) =>
        Task.WhenAny(_accessReplaced, _peersChanged).WaitAsync(cancellationToken);

    private void Announce(bool isClosed)
    {
        _hasBeenClosed |= isClosed;
        if (!isClosed)
            _host.RemoveHandler(_protocol);
        else if (!_announces)
            _host.Handle(_protocol, static (_, _) => Task.CompletedTask, maxInboundPerPeer: 1);
        _announces = isClosed;
    }
}
