using Cluster.Contracts;
using Cluster.Contracts.V1;

namespace Cluster.Gateway.Access;

/// <summary>The keys of the cluster as the gateway last received them, for all its APIs. Thread-safe.</summary>
public sealed class KeyRing(TimeProvider timeProvider) : IDisposable
{
    private const string Anonymous = "";

    // A timer neither reaches every expiry nor follows a clock that is set.
    private static readonly TimeSpan MaxExpiryDelay = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly TaskCompletionSource _known = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile Dictionary<string, KeyGrant> _grants = [];
    private (long Run, long Number) _version;
    private ITimer? _expiry;

    /// <summary>A task that completes with the first list. Until then it is unknown whether the APIs are open.</summary>
    public Task WhenKnown => _known.Task;

    /// <summary>The access without credentials; null while the APIs are closed.</summary>
    internal KeyGrant? OpenGrant => _grants.GetValueOrDefault(Anonymous);

    /// <summary>Takes over a list unless it is outdated, and ends the requests that it no longer allows.</summary>
    public void Apply(WatchAccessResponse access)
    {
        ArgumentNullException.ThrowIfNull(access);
        lock (_lock)
        {
            if (access.Run == _version.Run && access.Version < _version.Number)
                return;
            _version = (access.Run, access.Version);
            var (old, grants) = (_grants, new Dictionary<string, KeyGrant>());
            var rates = old.Values.DistinctBy(grant => grant.Rate)
                .ToDictionary(grant => (grant.Caller?.User, grant.Rate.PerSecond), grant => grant.Rate);
            foreach (var key in access.Closed ? access.Grants : access.Grants.Append(new() { Hash = Anonymous }))
            {
                var limit = (key.Caller?.User, key.MaxRequestsPerSecond);
                var rate = rates[limit] = rates.GetValueOrDefault(limit) ?? new RequestRate(key.MaxRequestsPerSecond, timeProvider);
                var ended = old.TryGetValue(key.Hash, out var before) && Equals(before.Caller, key.Caller) ? before.Ended : new();
                grants[key.Hash] = new KeyGrant(key.Caller, key.Expires?.ToDateTimeOffset() ?? DateTimeOffset.MaxValue, rate, ended);
            }

            _grants = grants;
            foreach (var (_, grant) in old.Where(pair => grants.GetValueOrDefault(pair.Key)?.Ended != pair.Value.Ended))
                grant.Ended.Cancel();
            EndExpired();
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

    /// <summary>Returns null for a key that is unknown or has expired.</summary>
    internal KeyGrant? Find(string secret) => FindByHash(KeySecret.Hash(secret));

    /// <inheritdoc cref="Find"/>
    internal KeyGrant? FindByHash(string hash) => _grants.TryGetValue(hash, out var grant)
        && timeProvider.GetUtcNow() < grant.Expires && !grant.Ended.IsCancellationRequested ? grant : null;

    private void EndExpired()
    {
        lock (_lock)
        {
            var (now, next) = (timeProvider.GetUtcNow(), DateTimeOffset.MaxValue);
            foreach (var grant in _grants.Values)
            {
                if (grant.Expires <= now)
                    grant.Ended.Cancel();
                else if (grant.Expires < next)
                    next = grant.Expires;
            }

            if (next == DateTimeOffset.MaxValue)
                return;
            _expiry ??= timeProvider.CreateTimer(_ => EndExpired(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            _expiry.Change(next - now < MaxExpiryDelay ? next - now : MaxExpiryDelay, Timeout.InfiniteTimeSpan);
        }
    }
}
