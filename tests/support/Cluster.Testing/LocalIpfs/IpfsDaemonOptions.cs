using System.Text.Json.Nodes;

namespace Cluster.Testing.LocalIpfs;

/// <summary>The program that a local IPFS daemon runs.</summary>
public enum IpfsImplementation
{
    /// <summary>Kubo where its command is installed, else JS-IPFS with responses in Kubo's form.</summary>
    Installed,

    /// <summary>Kubo; the start fails where it is not installed.</summary>
    Kubo,

    /// <summary>JS-IPFS with responses in Kubo's form.</summary>
    KuboLike,

    /// <summary>JS-IPFS as it is.</summary>
    JavaScript,
}

/// <summary>Options of a local IPFS daemon.</summary>
public sealed record IpfsDaemonOptions
{
    /// <summary>The program; tests of what only one of them does name it.</summary>
    public IpfsImplementation Implementation { get; init; }

    /// <summary>The repository's folder; none = a new one that is deleted at the end.</summary>
    public string? Repository { get; init; }

    /// <summary>Port of the RPC API on 127.0.0.1; 0 = a free one.</summary>
    public int ApiPort { get; init; }

    /// <summary>The repository's limit in bytes.</summary>
    public long StorageMax { get; init; } = 10_000_000_000;

    /// <summary>Changes Kubo's configuration.</summary>
    public Action<JsonNode>? ConfigureKubo { get; init; }

    /// <summary>Kubo's <c>--routing</c>. It has no bootstrap nodes, so a DHT consists of the daemons that a test connects.</summary>
    public string Routing { get; init; } = "none";

    /// <summary>A PEM file with the certificates that Kubo trusts for HTTPS; null for those of the system.</summary>
    public string? TrustedCertificates { get; init; }

    /// <summary>Whether Kubo collects garbage by itself (<c>--enable-gc</c>).</summary>
    public bool CollectsGarbage { get; init; }

    /// <summary>The beginning of the command line, for a program that sets limits and then becomes the IPFS daemon.</summary>
    public IReadOnlyList<string> Launcher { get; init; } = [];

    /// <summary>Timeout of the start, which takes a second on an idle machine.</summary>
    public TimeSpan StartLimit { get; init; } = TimeSpan.FromMinutes(2);
}
