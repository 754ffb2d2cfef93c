namespace Cluster.Gateway.Access;

/// <summary>The right that a route requires. Users with a configured password have all rights.</summary>
public enum Permission
{
    /// <summary>Changes peers or their work, or passes a request to the IPFS daemon.</summary>
    Admin,

    /// <summary>Adds content, pins and unpins. Open to the role <c>pin</c>, like <see cref="ReadOwnPins"/>.</summary>
    WritePins,

    /// <summary>Reads the pins of all users.</summary>
    ReadPins,

    /// <summary>Reads pins only through calls that consensus confines to the caller's own if its role is <c>pin</c>.</summary>
    ReadOwnPins,

    /// <summary>Reads peers, metrics and other facts of the whole cluster.</summary>
    ReadCluster,

    /// <summary>Needs valid credentials only.</summary>
    Authenticated,

    /// <summary>Needs no credentials, and ignores those that are sent.</summary>
    Public,
}
