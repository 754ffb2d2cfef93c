using Microsoft.Extensions.Logging;

namespace Cluster.Gateway;

/// <summary>Log messages of this process. Ids 5000 to 5099 are the gateway's.</summary>
internal static partial class GatewayLog
{
    [LoggerMessage(5000, LogLevel.Information, "{Line}", EventName = "Access")]
    public static partial void Access(ILogger logger, string line);

    [LoggerMessage(5001, LogLevel.Error, "{Method} {Target}: handler failed", EventName = "HandlerFailed")]
    public static partial void HandlerFailed(ILogger logger, string method, string target, Exception error);

    /// <param name="logger">The facility of the face.</param>
    /// <param name="component">The face in capitals.</param>
    /// <param name="kind"><c>HTTP</c>, or <c>HTTP - authenticated</c> when credentials are wanted.</param>
    /// <param name="address">A multiaddress.</param>
    [LoggerMessage(5002, LogLevel.Information, "{Component} ({Kind}): {Address}", EventName = "Listening")]
    public static partial void Listening(ILogger logger, string component, string kind, string address);

    /// <param name="logger">The facility of the API.</param>
    /// <param name="component">The API in capitals.</param>
    /// <param name="addresses">Multiaddresses with <c>/p2p/</c>, one a line and indented by 8.</param>
    [LoggerMessage(5007, LogLevel.Information, "{Component} (libp2p-http): ENABLED. Listening on:\n{Addresses}\n\n", EventName = "ListeningOnLibp2p")]
    public static partial void ListeningOnLibp2p(ILogger logger, string component, string addresses);

    /// <summary>v1.1.6 logs each as an error, also those that clients cause.</summary>
    [LoggerMessage(EventId = 5008, EventName = "ErrorResponse", Message = "sending error response: {Status}: {Text}")]
    public static partial void ErrorResponse(ILogger logger, LogLevel level, int status, string text);

    [LoggerMessage(5009, LogLevel.Debug, "{Method} {Target}: {Status} in {Milliseconds:0.0} ms", EventName = "Completed")]
    public static partial void Completed(ILogger logger, string method, string target, int status, double milliseconds);

    [LoggerMessage(5003, LogLevel.Debug, "retrying {Operation}: {Reason}", EventName = "Retry")]
    public static partial void Retry(ILogger logger, string operation, string reason);

    [LoggerMessage(5014, LogLevel.Debug, "adding from multipart with params: {Target}", EventName = "Adding")]
    public static partial void Adding(ILogger logger, string target);

    [LoggerMessage(5015, LogLevel.Information, "{Cid} successfully added to cluster", EventName = "Added")]
    public static partial void Added(ILogger logger, Ipld.Cid cid);

    [LoggerMessage(5004, LogLevel.Information, "adding failed: {Reason}", EventName = "AddFailed")]
    public static partial void AddFailed(ILogger logger, string reason);

    [LoggerMessage(5095, LogLevel.Information, "an upload cannot build on {Cid}: {Reason}", EventName = "BaseUnusable")]
    public static partial void BaseUnusable(ILogger logger, Ipld.Cid cid, string reason);

    [LoggerMessage(5090, LogLevel.Warning, "shard {Cid} of a failed add stays pinned: {Reason}", EventName = "ShardLeft")]
    public static partial void ShardLeft(ILogger logger, Ipld.Cid cid, string reason);

    [LoggerMessage(5005, LogLevel.Warning, "stopped sending blocks to {Peer}: {Reason}", EventName = "DestinationFailed")]
    public static partial void DestinationFailed(ILogger logger, string peer, string reason);

    [LoggerMessage(5031, LogLevel.Information, "did not wait for {Peer}, which is slow and fetches the rest of the upload by itself", EventName = "DestinationDropped")]
    public static partial void DestinationDropped(ILogger logger, string peer);

    [LoggerMessage(5030, LogLevel.Warning, "could not abort an upload at {Peer}, which unpins it after an hour: {Reason}", EventName = "AbortFailed")]
    public static partial void AbortFailed(ILogger logger, string peer, string reason);

    [LoggerMessage(5006, LogLevel.Error, "cannot write the access log {Path}: {Reason}", EventName = "AccessLogFailed")]
    public static partial void AccessLogFailed(ILogger logger, string path, string reason);

    /// <param name="logger">Facility ipfsproxy.</param>
    /// <param name="address">Multiaddress that the proxy listens on.</param>
    /// <param name="node">Multiaddress of the IPFS daemon.</param>
    [LoggerMessage(5010, LogLevel.Information, "IPFS Proxy: {Address} -> {Node}", EventName = "Proxying")]
    public static partial void Proxying(ILogger logger, string address, string node);

    [LoggerMessage(5011, LogLevel.Warning, "{Method} {Target} could not be forwarded to the IPFS daemon: {Reason}", EventName = "ForwardFailed")]
    public static partial void ForwardFailed(ILogger logger, string method, string target, string reason);

    [LoggerMessage(5096, LogLevel.Warning, "{Target} failed while its content was verified: {Reason}", EventName = "ProxyReadFailed")]
    public static partial void ReadFailed(ILogger logger, string target, string reason);

    [LoggerMessage(5012, LogLevel.Warning, "repo/stat of peer {Peer} failed, it is not part of the sum: {Reason}", EventName = "RepoStatFailed")]
    public static partial void RepoStatFailed(ILogger logger, string peer, string reason);

    [LoggerMessage(5060, LogLevel.Warning, "could not read the Import settings of the IPFS daemon, adding with those read last or Kubo's defaults: {Reason}", EventName = "ImportSettingsUnread")]
    public static partial void ImportSettingsUnread(ILogger logger, string reason);

    [LoggerMessage(5068, LogLevel.Warning, "{Conflict}; {Cure}", EventName = "PortLeftToCluster")]
    public static partial void PortLeftToCluster(ILogger logger, string conflict, string cure);

    [LoggerMessage(5013, LogLevel.Debug, "response headers could not be copied from the IPFS daemon: {Reason}", EventName = "HeaderExtractionFailed")]
    public static partial void HeaderExtractionFailed(ILogger logger, string reason);
}
