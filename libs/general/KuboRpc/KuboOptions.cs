namespace KuboRpc;

/// <summary>Endpoint and timeouts. The defaults are those of v1.1.6.</summary>
public sealed record KuboOptions
{
    /// <summary>Endpoint of the IPFS daemon.</summary>
    public required KuboEndpoint Address { get; init; }

    /// <summary>Credentials for an IPFS daemon with <c>API.Authorizations</c>; null for none.</summary>
    public KuboCredentials? Credentials { get; init; }

    /// <summary>
    /// Letters and digits that go with every request, by which the client finds its own among those in Kubo's log; null for none.
    /// </summary>
    public string? Signature { get; init; }

    /// <summary>Limit of a whole call that has no limit of its own (<c>ipfs_request_timeout</c>).</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>A pin ends when it made no progress for this long (<c>pin_timeout</c>). Also the timeout of <c>pin/update</c>, which reports no progress.</summary>
    public TimeSpan PinTimeout { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>Timeout of <c>pin/rm</c> (<c>unpin_timeout</c>).</summary>
    public TimeSpan UnpinTimeout { get; init; } = TimeSpan.FromHours(3);

    /// <summary>Limit of <c>repo/gc</c> (<c>repogc_timeout</c>).</summary>
    public TimeSpan RepoGcTimeout { get; init; } = TimeSpan.FromHours(24);

    /// <summary>Whether <c>pin/rm</c> is refused (<c>unpin_disable</c>).</summary>
    public bool UnpinDisabled { get; init; }

    /// <summary>Timeout for connecting, for a host that is off or drops packets.</summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Maximum number of connections to the IPFS daemon; further requests wait. Dials and reads of files do not count.</summary>
    public int MaxConnections { get; init; } = 512;

    /// <summary>A <c>block/put</c> request ends when no block arrives for this time, so that its blocks are acknowledged.</summary>
    public TimeSpan BlockIdle { get; init; } = TimeSpan.FromMilliseconds(100);
}
