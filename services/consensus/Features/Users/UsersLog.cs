using Ipld;

namespace Cluster.Consensus.Users;

/// <summary>Log messages of users and their requests.</summary>
internal static partial class UsersLog
{
    [LoggerMessage(3050, LogLevel.Information, "{Author} {Change}")]
    internal static partial void AccessChanged(ILogger logger, string author, string change);

    [LoggerMessage(3059, LogLevel.Warning, "could not check for revoked keys, so the stored ones apply for now: {Reason}")]
    internal static partial void KeysUnconfirmed(ILogger logger, string reason);

    [LoggerMessage(3057, LogLevel.Warning, "could not commit the revocation of a key, so it holds only on this peer for now: {Reason}")]
    internal static partial void RevocationNotCommitted(ILogger logger, string reason);

    [LoggerMessage(3056, LogLevel.Information, "the revocation of the key {Key} now holds on all peers")]
    internal static partial void RevocationCommitted(ILogger logger, string key);

    [LoggerMessage(3051, LogLevel.Warning, "gave up the request of {Owner} for {Cid}: {Reason}")]
    internal static partial void RequestFailed(ILogger logger, string owner, Cid cid, string reason);

    [LoggerMessage(3058, LogLevel.Warning, "some fetches have passed a quota or a fetch timeout, but none is given up until every known "
        + "member has reported its copies: start the peers and IPFS daemons that are down")]
    internal static partial void FailuresWait(ILogger logger);

    [LoggerMessage(3055, LogLevel.Warning, "paused the fetch of {Owner} for {Cid}, because the user is over the quota of bytes")]
    internal static partial void FetchPaused(ILogger logger, string owner, Cid cid);
}
