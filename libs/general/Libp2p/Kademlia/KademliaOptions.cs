namespace Libp2p.Kademlia;

/// <summary>Parameters of the DHT; the defaults are those of go-libp2p-kad-dht.</summary>
public sealed record KademliaOptions
{
    /// <summary>Prefix of the LAN table of a cluster peer.</summary>
    public const string LanPrefix = "/ipfs/lan";

    /// <summary>Prefix of the WAN table.</summary>
    public const string WanPrefix = "/ipfs";

    /// <summary>Prefix of <c>/kad/1.0.0</c> in the protocol's name; peers with another prefix form another DHT.</summary>
    public string Prefix { get; init; } = LanPrefix;

    /// <summary>Whether this peer serves queries; clients are not added to routing tables.</summary>
    public bool Server { get; init; } = true;

    /// <summary>Whether a client begins to serve queries when a peer with a public address has connected to it: then others reach it too.</summary>
    public bool ServeWhenReached { get; init; }

    /// <summary>Whether only public addresses, and peers that have some, take part.</summary>
    public bool PublicOnly { get; init; }

    /// <summary>The DHT of peers that meet through the internet.</summary>
    public static KademliaOptions Wan { get; } = new() { Prefix = WanPrefix, Server = false, ServeWhenReached = true, PublicOnly = true };

    /// <summary>Size of a bucket, and number of peers that store a record (k).</summary>
    public int BucketSize { get; init; } = 20;

    /// <summary>Number of concurrent requests of a query (alpha).</summary>
    public int Concurrency { get; init; } = 10;

    /// <summary>Bytes of a message, at most.</summary>
    public int MaxMessageSize { get; init; } = 4 << 20;

    /// <summary>Bytes of a key of content, at most.</summary>
    public int MaxProviderKey { get; init; } = 80;

    /// <summary>Timeout of a request, including the dial.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Time a stream of another peer may lie idle.</summary>
    public TimeSpan StreamIdleTimeout { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Time between two refreshes of the table.</summary>
    public TimeSpan RefreshInterval { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>Time without a sign of use after which a peer makes room for another.</summary>
    public TimeSpan UsefulFor { get; init; } = TimeSpan.FromMinutes(30);

    /// <summary>Lifetime of provider records.</summary>
    public TimeSpan ProviderTtl { get; init; } = TimeSpan.FromHours(48);

    /// <summary>Lifetime of records.</summary>
    public TimeSpan RecordTtl { get; init; } = TimeSpan.FromHours(48);

    /// <summary>Provider entries and records kept for others, at most; the oldest go first.</summary>
    public int StoreLimit { get; init; } = 100_000;

    /// <summary>Validators by the first part of the key (<c>pk</c> in <c>/pk/…</c>); records of other namespaces are rejected.</summary>
    public IReadOnlyDictionary<string, IRecordValidator> Validators { get; init; } = new Dictionary<string, IRecordValidator> { ["pk"] = new PublicKeyValidator() };

    /// <summary>The protocol's name.</summary>
    public string Protocol => Prefix + "/kad/1.0.0";
}
