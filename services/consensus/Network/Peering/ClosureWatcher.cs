using System.Collections.Concurrent;
using Cluster.Hosting.Workers;
using Cluster.Pinset.SystemRecords;
using Libp2p;

namespace Cluster.Consensus.Peering;

/// <summary>
/// Closes the APIs of a peer that lacks the keys of its cluster, as one that is new, cleaned or restored does until it has caught up.
/// Peers whose pinset requires credentials announce that in libp2p's identify. Thread-safe.
/// </summary>
public sealed class ClosureWatcher : IWorker, IHostObserver, IClosureWatcher, IDisposable
{
    private readonly Libp2pHost _host;
    private readonly AccessState _access;
    private readonly Func<PeerId, bool> _isTrusted;
    private readonly string _protocol;
    private readonly IDisposable _observing;
    private readonly ConcurrentDictionary<PeerId, bool> _closedPeers = new();
    private readonly TaskCompletionSource _contacted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _accessReplaced = Task.CompletedTask;
    private volatile bool _hasBeenClosed;
    private bool _announces;

    /// <summary>Begins to announce and observe. The host must not have started.</summary>
    public ClosureWatcher(Libp2pHost host, AccessState access, Func<PeerId, bool> isTrusted, string clusterName)
    {
        (_host, _access, _isTrusted) = (host, access, isTrusted);
        _protocol = $"/cluster-micro/closed/{PubsubTopics.Heads(clusterName)}";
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

    /// <inheritdoc/>
    public bool LacksKeys => !_hasBeenClosed && (WasClosed || !_closedPeers.IsEmpty);

    /// <inheritdoc/>
    public Task WhenChanged => Volatile.Read(ref _changed).Task;

    /// <inheritdoc/>
    public Task WhenContacted => _contacted.Task;

    public void OnIdentified(PeerConnection connection)
    {
        var peer = connection.RemotePeer;
        if (!_isTrusted(peer))
            return;
        var isClosed = !_hasBeenClosed && _host.Peerstore.Protocols(peer).Contains(_protocol);
        if (isClosed ? _closedPeers.TryAdd(peer, true) : _closedPeers.TryRemove(peer, out _))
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
        Announce(access.IsClosed);
        if (_hasBeenClosed)
            Remember?.Invoke(access.IsClosed);
        return Task.FromResult(Pace.Idle);
    }

    /// <inheritdoc/>
    public Task WaitAsync(CancellationToken cancellationToken) => _accessReplaced.WaitAsync(cancellationToken);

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
