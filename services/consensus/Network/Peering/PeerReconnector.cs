using Cluster.Consensus.PeerRpc;
using Cluster.Hosting.Workers;
using Libp2p;
using Microsoft.Extensions.Logging;
using Retries;

namespace Cluster.Consensus.Peering;

/// <summary>
/// Keeps this peer connected: dials known peers that are not connected, with increasing delays, and looks up missing addresses of members. In a large cluster it
/// stops at the low mark of connections, except for configured peers.
/// </summary>
public sealed class PeerReconnector : IHostObserver, IAsyncDisposable
{
    private const int MaxConcurrentDials = 8;

    /// <summary>With more absent peers than this, the backoff grows with their number, so that the rate of dials stays the same.</summary>
    private const double MaxDialsPerBackoff = 16;

    private static readonly TimeSpan InitialBackoff = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(30);

    /// <summary>The members are checked this often, whatever the interval of the configuration.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromHours(1);

    /// <summary>Between two saves of the peerstore file.</summary>
    private static readonly TimeSpan SaveInterval = TimeSpan.FromMinutes(1);

    /// <summary>The same after a member has come, moved or left, because a peer that is killed has only the file to go by.</summary>
    private static readonly TimeSpan MinSaveInterval = TimeSpan.FromSeconds(2);

    private readonly ClusterNetwork _network;
    private readonly PeerstoreManager _known;
    private readonly PeeringOptions _settings;
    private readonly Func<IEnumerable<PeerId>> _members;
    private readonly ILogger _logger;
    private readonly TimeProvider _time;
    private readonly Lock _lock = new();
    private readonly Dictionary<PeerId, DialState> _attempts = [];
    private readonly Dictionary<PeerId, Task> _dialling = [];
    private readonly CancellationTokenSource _stopping = new();
    private readonly Signal _changed = new();
    private IDisposable? _observing;
    private Task _running = Task.CompletedTask;
    private long _saved;
    private int _candidateCount;

    /// <param name="network">Dials.</param>
    /// <param name="known">The peers to dial.</param>
    /// <param name="settings">Limits and intervals.</param>
    /// <param name="members">Returns the current members: missing addresses are looked up.</param>
    /// <param name="loggers">Creates the logger of <c>cluster</c>.</param>
    public PeerReconnector(ClusterNetwork network, PeerstoreManager known, PeeringOptions settings, Func<IEnumerable<PeerId>> members, ILoggerFactory loggers)
    {
        _network = network;
        _known = known;
        _settings = settings;
        _members = members;
        _logger = loggers.CreateLogger("cluster");
        _time = network.Host.Options.Time;
    }

    /// <summary>Raised when a peer was connected at the start, so that it can count as a member before its first ping.</summary>
    public event Action<PeerId>? PeerConnected;

    /// <summary>Starts in the background.</summary>
    public void Start()
    {
        _observing = _network.Host.Observe(this);
        _running = Task.Run(RunAsync);
    }

    /// <summary>Starts the next round immediately because there is new information.</summary>
    public void Wake() => _changed.Set();

    /// <inheritdoc/>
    public void OnConnected(PeerConnection connection)
    {
        var peer = connection.RemotePeer;
        lock (_lock)
        {
            if (!_attempts.TryGetValue(peer, out var attempt))
                return;
            var again = attempt.WasConnected || attempt.Failures > 0;
            attempt.Succeeded();
            if (!again)
                return;
        }

        if (_known.IsConfigured(peer))
            PeeringLog.ReconnectedToPriorityPeer(_logger, peer);
        else
            PeeringLog.Reconnected(_logger, peer);
    }

    /// <inheritdoc/>
    public void OnIdentified(PeerConnection connection) => _known.Identified(connection);

    /// <inheritdoc/>
    public void OnUpdated(PeerConnection connection) => _known.Identified(connection);

    /// <inheritdoc/>
    public void OnDisconnected(PeerConnection connection, bool last)
    {
        if (!last)
            return;
        _known.Disconnected(connection.RemotePeer);
        lock (_lock)
        {
            // Both peers notice the loss at the same time: a random delay avoids simultaneous dials.
            var attempt = AttemptOf(connection.RemotePeer);
            attempt.WasConnected = true;
            attempt.Next = _time.GetElapsedTime(0) + (InitialBackoff * _network.Host.Options.Random.NextDouble());
            _changed.Set();
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_stopping.IsCancellationRequested)
            return;
        _observing?.Dispose();
        await _stopping.CancelAsync();
        await _running;
        Task[] dialling;
        lock (_lock)
            dialling = [.. _dialling.Values];
        await Task.WhenAll(dialling);
    }

    private async Task RunAsync()
    {
        try
        {
            await _known.ImportAsync(_stopping.Token);
            _saved = _time.GetTimestamp();
            var dialer = new DelegateWorker("reconnector", MaintainConnectionsAsync) { RetryDelay = InitialBackoff, Due = _changed };
            await Task.WhenAll(
                _network.Workers.RunAsync(_known.CreateNameResolver(Wake), _stopping.Token),
                _network.Workers.RunAsync(dialer, _stopping.Token));
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            // The peer stops.
        }
        catch (Exception e)
        {
            PeeringLog.KeeperFailed(_logger, e);
        }
    }

    private async Task<Pace> MaintainConnectionsAsync(CancellationToken cancellationToken)
    {
        _changed.Reset();
        var wait = DialDuePeers();
        if (_time.GetElapsedTime(_saved) >= (_known.HasChanged ? MinSaveInterval : SaveInterval))
        {
            _saved = _time.GetTimestamp();
            await _known.SaveAsync(cancellationToken);
            _network.Host.Peerstore.Sweep(peer => _network.Host.IsConnected(peer));
        }

        return Pace.IdleFor(wait < MaxWait ? wait : MaxWait);
    }

    /// <summary>Returns the time until the next dial is due, or the members have to be checked again.</summary>
    private TimeSpan DialDuePeers()
    {
        var candidates = Candidates();
        lock (_lock)
        {
            Forget(candidates);
            _candidateCount = candidates.Count;
            var now = _time.GetElapsedTime(0);
            var wait = _settings.Cluster.PeerWatchInterval.ToTimeSpan();
            foreach (var peer in candidates)
            {
                if (_dialling.ContainsKey(peer))
                    continue;
                var due = AttemptOf(peer).Next - now;
                if (due > TimeSpan.Zero)
                    wait = due < wait ? due : wait;
                else if (_dialling.Count < MaxConcurrentDials)
                    _dialling.Add(peer, Task.Run(() => DialAsync(peer)));
            }

            return wait;
        }
    }

    /// <summary>Removes the state of peers whose addresses expired, because any peer can announce any number of others.</summary>
    private void Forget(List<PeerId> candidates)
    {
        if (_attempts.Count <= candidates.Count)
            return;
        var dialled = candidates.ToHashSet();
        foreach (var peer in _attempts.Keys)
        {
            // Removing while enumerating is permitted.
            if (!dialled.Contains(peer) && !_dialling.ContainsKey(peer) && !_network.Host.IsConnected(peer))
                _attempts.Remove(peer);
        }
    }

    private List<PeerId> Candidates()
    {
        var host = _network.Host;
        var enough = host.ConnectedPeers.Count >= _settings.Cluster.ConnectionManager.LowWater;
        IEnumerable<PeerId> candidates = _known.GetByPriority();
        if (!enough)
            candidates = candidates.Concat(_members());
        return [.. candidates.Where(p => p != host.Id && !host.IsConnected(p) && (!enough || _known.IsConfigured(p))).Distinct()];
    }

    private async Task DialAsync(PeerId peer)
    {
        try
        {
            // Members without an address, and those that are back with another one, are found through the others.
            await _network.Host.DialRoutedAsync(peer, _known.AddressesOf(peer), _stopping.Token);
            PeerConnected?.Invoke(peer);
        }
        catch (DialException e)
        {
            Failed(peer, e.Failure, DialErrorMessages.GetMessage(e));
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException && _stopping.IsCancellationRequested)
        {
            // The peer stops.
        }
        catch (Exception e)
        {
            // Without a delay the peer would be dialled again immediately.
            Failed(peer, DialFailure.Other, e.Message);
        }
        finally
        {
            lock (_lock)
            {
                _dialling.Remove(peer);
                _changed.Set();
            }
        }
    }

    private void Failed(PeerId peer, DialFailure failure, string text)
    {
        bool news;
        var isUrgent = _known.IsConfigured(peer) || _known.Indispensable.Contains(peer);
        lock (_lock)
        {
            var attempt = AttemptOf(peer);
            news = attempt.LastFailure != failure;
            attempt.LastFailure = failure;
            var longest = isUrgent ? MaxBackoff : MaxBackoff * Math.Max(1, _candidateCount / MaxDialsPerBackoff);
            var pause = new Backoff(InitialBackoff, longest).After(Math.Min(attempt.Failures++, 10));
            attempt.Next = _time.GetElapsedTime(0) + (pause * (0.75 + (_network.Host.Options.Random.NextDouble() / 2)));
        }

        if (failure == DialFailure.OtherNetwork)
            _known.RemoveForeign(peer);

        // Log once per outage; misconfigurations at a higher level, because they need an operator.
        if (news && DialErrorMessages.IsMisconfiguration(failure))
            PeeringLog.CannotConnect(_logger, peer, text);
        else if (news && _known.IsConfigured(peer))
            PeeringLog.NotReached(_logger, peer, text);
        else
            PeeringLog.DialFailed(_logger, text);
    }

    private DialState AttemptOf(PeerId peer)
    {
        if (!_attempts.TryGetValue(peer, out var attempt))
            _attempts.Add(peer, attempt = new DialState());
        return attempt;
    }

    private sealed class DialState
    {
        public TimeSpan Next { get; set; }

        public int Failures { get; set; }

        public DialFailure? LastFailure { get; set; }

        public bool WasConnected { get; set; }

        public void Succeeded() => (Failures, LastFailure, WasConnected) = (0, null, false);
    }
}
