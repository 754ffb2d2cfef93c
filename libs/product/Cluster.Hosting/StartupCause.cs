namespace Cluster.Hosting;

/// <summary>The causes of a <see cref="StartupException"/> for which the command line has advice.</summary>
public enum StartupCause
{
    /// <summary>The message says all that is known.</summary>
    Other,

    /// <summary>The configuration or the identity is missing or invalid.</summary>
    ConfigurationNotLoaded,

    /// <summary>The command needs a running peer.</summary>
    PeerNotRunning,

    /// <summary>Another process holds the lock of the configuration directory.</summary>
    DirectoryLocked,

    /// <summary>The address of another peer is malformed.</summary>
    InvalidPeerAddress,
}
