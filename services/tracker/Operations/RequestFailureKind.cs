namespace Cluster.Tracker.Operations;

/// <summary>Kinds of failed requests to the IPFS daemon.</summary>
public enum RequestFailureKind
{
    /// <summary>The IPFS daemon returned an error.</summary>
    Refused,

    /// <summary>The IPFS daemon does not respond, is stopping or restarting.</summary>
    DaemonAway,

    /// <summary>The content could not be found in time.</summary>
    NoProgress,

    /// <summary>The connector returned the request without a result, although it was not cancelled.</summary>
    Returned,

    /// <summary>A pin that could only join a batch needs a request of its own.</summary>
    NotBatched,

    /// <summary>The IPFS daemon has no room for the content.</summary>
    NoSpace,
}
