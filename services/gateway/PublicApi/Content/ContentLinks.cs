using System.Security.Cryptography;
using Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Gateway.PublicApi.Content;

/// <summary>
/// The links with which browsers read content. A browser sends no key when it loads an image or saves a file, so a link holds a random
/// secret that stands for one read by one caller. Links exist only in memory. Thread-safe.
/// </summary>
internal sealed class ContentLinks(TimeProvider timeProvider)
{
    /// <summary>The limit for each user, so that no user can push out the links of others.</summary>
    public const int MaxLinksPerUser = 500;

    public static readonly TimeSpan Ttl = TimeSpan.FromHours(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Link> _bySecret = [];
    private readonly Dictionary<string, Queue<string>> _secretsByUser = [];

    /// <param name="read">The read that the link allows.</param>
    /// <param name="caller">The user whose pins it may reach; null if the API needs no credentials.</param>
    /// <param name="revoked">Cancelled when the caller's access ends.</param>
    public (string Secret, DateTimeOffset Expires) Add(ReadContentRequest read, V1.Caller? caller, CancellationToken revoked)
    {
        var (secret, expires) = (RandomNumberGenerator.GetHexString(48, lowercase: true), timeProvider.GetUtcNow() + Ttl);
        lock (_lock)
        {
            RemoveOldLinks();
            var user = caller?.User ?? "";
            if (!_secretsByUser.TryGetValue(user, out var secrets))
                _secretsByUser[user] = secrets = new();
            if (secrets.Count == MaxLinksPerUser)
                _bySecret.Remove(secrets.Dequeue());
            secrets.Enqueue(secret);
            _bySecret[secret] = new(read, caller, expires, revoked);
        }

        return (secret, expires);
    }

    /// <summary>Returns null for a link that is unknown, has expired or is revoked.</summary>
    public Link? Find(string secret)
    {
        lock (_lock)
            return _bySecret.TryGetValue(secret, out var link) && IsValid(link) ? link : null;
    }

    private bool IsValid(Link link) => timeProvider.GetUtcNow() < link.Expires && !link.Revoked.IsCancellationRequested;

    private void RemoveOldLinks()
    {
        foreach (var (user, secrets) in _secretsByUser)
        {
            while (secrets.TryPeek(out var oldest) && !IsValid(_bySecret[oldest]))
                _bySecret.Remove(secrets.Dequeue());
            if (secrets.Count == 0)
                _secretsByUser.Remove(user);
        }
    }

    internal sealed record Link(ReadContentRequest Read, V1.Caller? Caller, DateTimeOffset Expires, CancellationToken Revoked);
}
