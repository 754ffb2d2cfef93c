namespace Cluster.Model.Configuration;

/// <summary>The values of <c>kubo.network</c>.</summary>
public static class IpfsNetworks
{
    /// <summary>The public IPFS network.</summary>
    public const string Public = "public";

    /// <summary>The IPFS daemons that share a swarm key.</summary>
    public const string Private = "private";

    /// <summary>The IPFS daemons on loopback.</summary>
    public const string Local = "local";

    /// <summary>Returns whether a name is one of the three.</summary>
    public static bool Contains(string name) => name is Public or Private or Local;
}
