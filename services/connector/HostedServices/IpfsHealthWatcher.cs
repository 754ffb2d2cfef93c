using System.Net;
using System.Threading.Channels;
using Cluster.Hosting.Workers;
using KuboRpc;
using Microsoft.Extensions.Logging;

namespace Cluster.Connector.HostedServices;

/// <summary>
/// Requests the IPFS daemon's id: once a second while it is down, rarely while it is up, and immediately when a request fails. Notifies watchers of changes and
/// caches the response. An IPFS daemon that shuts down counts as down, although it may respond for hours.
/// </summary>
public sealed class IpfsHealthWatcher(KuboClient client, TimeProvider time, ILogger logger)
{
    /// <summary>Interval of checks while the IPFS daemon is down.</summary>
    private static readonly TimeSpan IntervalDown = TimeSpan.FromSeconds(1);

    /// <summary>Interval of checks while it is up and no request fails.</summary>
    private static readonly TimeSpan IntervalUp = TimeSpan.FromSeconds(10);

    /// <summary>Timeout of a check; then the IPFS daemon counts as down.</summary>
    private static readonly TimeSpan CheckTimeout = TimeSpan.FromSeconds(20);

    private const string ShuttingDown = "the IPFS daemon is shutting down";

    private const string CredentialsAdvice = "(set ipfs_connector.ipfshttp.api_auth to an AuthSecret that the IPFS daemon accepts)";

    /// <summary>Number of failed checks until the first warning. Each further warning takes twice as many.</summary>
    private const int FailuresUntilWarning = 10;

    private readonly Lock _lock = new();
    private readonly HashSet<ChannelWriter<IpfsHealth>> _watchers = [];
    private readonly Signal _lookNow = new();
    private IpfsHealth _state = IpfsHealth.Down("the IPFS daemon has not been asked yet");
    private long _answeredAt;
    private bool _isKnown;
    private int _collections;
    private int _announcements;
    private volatile bool _isShuttingDown;
    private volatile bool _reportsShutdown = true;

    /// <summary>The state as known last.</summary>
    public IpfsHealth State
    {
        get
        {
            lock (_lock)
                return _state;
        }
    }

    /// <summary>Returns the IPFS daemon's id: the cached one if it is recent enough, else a new one.</summary>
    /// <exception cref="KuboException">The IPFS daemon does not respond.</exception>
    public async Task<KuboId> IdAsync(TimeSpan maxAge, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            if (maxAge > TimeSpan.Zero && _state is { Up: true, Id: { } known } && time.GetElapsedTime(_answeredAt) <= maxAge)
                return known;
        }
        try
        {
            var id = await client.IdAsync(cancellationToken);

            // After a shutdown began, only a check decides that the IPFS daemon is back.
            if (!_isShuttingDown)
                Set(new IpfsHealth { Up = true, Id = id });
            return id;
        }
        catch (KuboException failure)
        {
            Set(IpfsHealth.Down(failure is KuboResponseException { Status: HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden }
                ? $"{failure.Message.TrimEnd('\n')} {CredentialsAdvice}"
                : failure.Message));
            throw;
        }
    }

    /// <summary>
    /// Whether a failed request says nothing about its content, because the IPFS daemon is stopping, restarting or unreachable. Kubo has many errors for requests
    /// that a shutdown interrupts; so it is asked.
    /// </summary>
    public async Task<bool> IsAwayAsync(KuboException failure, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(failure);
        var isAway = failure.IsDaemonAway
            || (failure is KuboResponseException or InvalidKuboResponseException && await IsShuttingDownAsync(cancellationToken));
        if (isAway)
            RequestCheck();
        return isAway;
    }

    /// <summary>Reports a garbage collection to the watchers while its results are read.</summary>
    public async IAsyncEnumerable<T> ReportCollectionAsync<T>(IAsyncEnumerable<T> results)
    {
        Count(ref _collections, 1);
        try
        {
            await foreach (var result in results)
                yield return result;
        }
        finally
        {
            Count(ref _collections, -1);
        }
    }

    /// <summary>
    /// Announces a collection by the IPFS daemon until the result is disposed. Call it before the preparation, so that the other peers
    /// have turned their uploads elsewhere by the time that this one takes none.
    /// </summary>
    public IDisposable AnnounceCollection()
    {
        Count(ref _announcements, 1);
        return new Announcement(this);
    }

    /// <summary>Requests a check after a failed request.</summary>
    public void RequestCheck() => _lookNow.Set();

    /// <summary>The state now, then every change; a slow reader gets the newest only.</summary>
    public async IAsyncEnumerable<IpfsHealth> WatchAsync([System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var channel = Channel.CreateBounded<IpfsHealth>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });
        lock (_lock)
        {
            if (_isKnown)
                channel.Writer.TryWrite(_state);
            _watchers.Add(channel.Writer);
        }
        try
        {
            await foreach (var state in channel.Reader.ReadAllAsync(cancellationToken))
                yield return state;
        }
        finally
        {
            lock (_lock)
                _watchers.Remove(channel.Writer);
        }
    }

    /// <summary>Runs the checks until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var inVain = 0;
        var nextWarning = FailuresUntilWarning;
        while (true)
        {
            inVain = await CheckAsync(cancellationToken) ? 0 : inVain + 1;
            if (inVain == 0)
            {
                nextWarning = FailuresUntilWarning;
            }
            else if (inVain == nextWarning)
            {
                ConnectorLog.NotAvailable(logger, inVain);
                nextWarning *= 2;
            }

            using var deadline = new Deadline(inVain > 0 ? IntervalDown : IntervalUp, time, cancellationToken);
            try
            {
                await _lookNow.WaitAsync(deadline.Token);
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                // The next check is due.
            }
        }
    }

    private async Task<bool> CheckAsync(CancellationToken cancellationToken)
    {
        using var limit = new Deadline(CheckTimeout, time, cancellationToken);
        try
        {
            var id = await IdAsync(TimeSpan.Zero, limit.Token);
            _isShuttingDown = await IsShuttingDownAsync(limit.Token);
            Set(_isShuttingDown ? IpfsHealth.Down(ShuttingDown) : new IpfsHealth { Up = true, Id = id });
            return !_isShuttingDown;
        }
        catch (KuboException)
        {
            return false;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            Set(IpfsHealth.Down($"the IPFS daemon did not answer for {CheckTimeout.TotalSeconds} s"));
            return false;
        }
    }

    private async Task<bool> IsShuttingDownAsync(CancellationToken cancellationToken)
    {
        if (!_reportsShutdown)
            return false;
        try
        {
            if (await client.IsShuttingDownAsync(cancellationToken) is { } isShuttingDown)
                return isShuttingDown;
            _reportsShutdown = false;
            return false;
        }
        catch (KuboException failure)
        {
            return failure.IsDaemonAway;
        }
    }

    private void Count(ref int counter, int change)
    {
        lock (_lock)
        {
            counter += change;
            if (_isKnown)
                Publish(_state);
        }
    }

    private void Set(IpfsHealth state)
    {
        lock (_lock)
        {
            if (state.Up)
                _answeredAt = time.GetTimestamp();
            else
                _reportsShutdown = true; // another version may return
            Publish(state with
            {
                Id = state.Id ?? _state.Id,
                Since = state.Up == _state.Up && _isKnown ? _state.Since : time.GetUtcNow(),
            });
        }
    }

    private void Publish(IpfsHealth state)
    {
        var before = _state;
        _state = state = state with { CollectingGarbage = _collections > 0, AnnouncesCollection = _announcements > 0 };
        if (_isKnown && !state.DiffersFrom(before))
            return;
        _isKnown = true;
        foreach (var watcher in _watchers)
            watcher.TryWrite(state);
    }

    private sealed class Announcement(IpfsHealthWatcher owner) : IDisposable
    {
        public void Dispose() => owner.Count(ref owner._announcements, -1);
    }
}
