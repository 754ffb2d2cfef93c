using System.Collections.Concurrent;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Workers;

namespace Cluster.Gateway.Access;

/// <summary>The keys of the cluster as the gateway last received them, for all its APIs. Thread-safe.</summary>
public sealed class KeyRing(TimeProvider timeProvider) : IDisposable
{
    private const string Anonymous = "";

    // A timer neither reaches every expiry nor follows a clock that is set.
    private static readonly TimeSpan MaxExpiryDelay = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly TaskCompletionSource _known = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentDictionary<string, KeyGrant> _grants = [];

    /// <summary>The rate that the keys of a user share, and the number of these keys.</summary>
    private readonly Dictionary<(string? User, int PerSecond), (RequestRate Rate, int Keys)> _rates = [];

    private TaskCompletionSource _applied = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private DateTimeOffset _nextExpiry = DateTimeOffset.MaxValue;
    private (long Run, long Number) _version;
    private ITimer? _expiry;

    /// <summary>A task that completes with the first list. Until then it is unknown whether the APIs are open.</summary>
    public Task WhenKnown => _known.Task;

    /// <summary>The keys that clients have sent.</summary>
    internal KeyUseLog Uses { get; } = new(timeProvider);

    /// <summary>The access without credentials; null while the APIs are closed.</summary>
    internal KeyGrant? OpenGrant => _grants.GetValueOrDefault(Anonymous);

    /// <summary>Takes over a list or the changes of one unless it is outdated, and ends the requests that it no longer allows.</summary>
    public void Apply(WatchAccessResponse access)
    {
        ArgumentNullException.ThrowIfNull(access);
        lock (_lock)
        {
            if (access.Run == _version.Run && access.Version < _version.Number)
                return;
            _version = (access.Run, access.Version);

            // Requests are decided meanwhile, so access is taken away before any is given.
            var listed = access.Grants.Select(static key => key.Hash);
            foreach (var hash in access.Partial ? access.Removed : _grants.Keys.Except(listed.Append(Anonymous)))
                Remove(hash);
            if (access.Closed)
                Remove(Anonymous);
            foreach (var key in access.Closed ? access.Grants : access.Grants.Append(new() { Hash = Anonymous }))
                Put(key);
            EndExpired();
            _applied.SetResult();
            _applied = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        _known.TrySetResult();
    }

    public void Dispose() => _expiry?.Dispose();

    /// <summary>Waits as long as a call to consensus would, and returns whether the keys have arrived.</summary>
    internal async Task<bool> WaitUntilKnownAsync(CancellationToken cancellationToken)
    {
        await WhenKnown.WaitAsync(Clients.ServiceClients.CallDeadline, timeProvider, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return WhenKnown.IsCompleted;
    }

    /// <summary>Waits until a version of the keys has been applied, or until a timeout has passed.</summary>
    internal async Task WaitForVersionAsync(long run, long number, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(timeout, timeProvider, cancellationToken);
        while (!deadline.Token.IsCancellationRequested)
        {
            Task applied;
            lock (_lock)
            {
                if (_version.Run == run && _version.Number >= number)
                    return;
                applied = _applied.Task;
            }

            await applied.WaitAsync(deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Returns the access of a key that a client has sent, as <see cref="FindByHash"/> does, and notes the use.</summary>
    internal KeyGrant? Find(string secret)
    {
        var grant = FindByHash(KeySecret.Hash(secret));
        if (grant?.Caller is { KeyId: [_, ..] id })
            Uses.Note(id);
        return grant;
    }

    /// <summary>Returns whether a key fails because its user is suspended.</summary>
    internal bool IsSuspended(string secret) => _grants.GetValueOrDefault(KeySecret.Hash(secret)) is { IsSuspended: true };

    /// <summary>Returns null for a key that is unknown or has expired, or whose user is suspended.</summary>
    internal KeyGrant? FindByHash(string hash) => _grants.TryGetValue(hash, out var grant)
        && timeProvider.GetUtcNow() < grant.Expires && !grant.Ended.IsCancellationRequested ? grant : null;

    private void Put(WatchAccessResponse.Types.Grant key)
    {
        var limit = (key.Caller?.User, key.MaxRequestsPerSecond);
        var (rate, keys) = _rates.TryGetValue(limit, out var shared) ? shared : (new(key.MaxRequestsPerSecond, timeProvider), 0);
        _rates[limit] = (rate, keys + 1);

        var before = _grants.GetValueOrDefault(key.Hash);
        var ended = before is { IsSuspended: false } && Equals(before.Caller, key.Caller) ? before.Ended : new();
        if (key.Suspended)
            ended.Cancel();
        var expires = key.Expires?.ToDateTimeOffset() ?? DateTimeOffset.MaxValue;
        var grant = _grants[key.Hash] = new KeyGrant(key.Caller, expires, rate, ended) { IsSuspended = key.Suspended };
        _nextExpiry = grant.Expires < _nextExpiry ? grant.Expires : _nextExpiry;
        if (before is null)
            return;
        ReleaseRate(before);
        if (before.Ended != ended)
            before.Ended.Cancel();
    }

    private void Remove(string hash)
    {
        if (!_grants.TryRemove(hash, out var grant))
            return;
        ReleaseRate(grant);
        Uses.Forget(grant.Caller?.KeyId ?? string.Empty);
        grant.Ended.Cancel();
    }

    private void ReleaseRate(KeyGrant grant)
    {
        var limit = (grant.Caller?.User, grant.Rate.PerSecond);
        if (_rates.Remove(limit, out var shared) && shared.Keys > 1)
            _rates[limit] = (shared.Rate, shared.Keys - 1);
    }

    private void EndExpired()
    {
        lock (_lock)
        {
            var now = timeProvider.GetUtcNow();
            if (_nextExpiry <= now)
            {
                _nextExpiry = DateTimeOffset.MaxValue;
                foreach (var (_, grant) in _grants)
                {
                    if (grant.Expires <= now)
                        grant.Ended.Cancel();
                    else if (grant.Expires < _nextExpiry)
                        _nextExpiry = grant.Expires;
                }
            }

            if (_nextExpiry == DateTimeOffset.MaxValue)
                return;
            _expiry ??= timeProvider.CreateTimer(_ => EndExpired(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            _expiry.Change(_nextExpiry - now < MaxExpiryDelay ? _nextExpiry - now : MaxExpiryDelay, Timeout.InfiniteTimeSpan);
        }
    }
}
