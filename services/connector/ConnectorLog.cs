using Ipld;
using Libp2p;
using Microsoft.Extensions.Logging;

namespace Cluster.Connector;

/// <summary>Log messages of the connector, in v1.1.6's wording.</summary>
internal static partial class ConnectorLog
{
    /// <summary>The facility of the connector.</summary>
    public const string Facility = "ipfshttp";

    [LoggerMessage(EventId = 3001, Level = LogLevel.Debug, Message = "posting /{Target}")]
    public static partial void Posting(ILogger logger, string target);

    [LoggerMessage(EventId = 3002, Level = LogLevel.Error, Message = "error posting to IPFS:{Failure}")]
    public static partial void PostFailed(ILogger logger, string failure);

    [LoggerMessage(EventId = 3003, Level = LogLevel.Information, Message = "IPFS Pin request succeeded: {Cid}")]
    public static partial void Pinned(ILogger logger, Cid cid);

    [LoggerMessage(EventId = 3004, Level = LogLevel.Information, Message = "IPFS Pin Update request succeeded. {From} -> {To} (unpin=false)")]
    public static partial void Updated(ILogger logger, Cid? from, Cid to);

    [LoggerMessage(EventId = 3005, Level = LogLevel.Information, Message = "IPFS Unpin request succeeded:{Cid}")]
    public static partial void Unpinned(ILogger logger, Cid cid);

    [LoggerMessage(EventId = 3006, Level = LogLevel.Warning, Message = "Rate-limiting requests to 1req/s")]
    public static partial void Limiting(ILogger logger);

    [LoggerMessage(EventId = 3007, Level = LogLevel.Warning, Message = "Lifting up rate limit")]
    public static partial void LimitLifted(ILogger logger);

    [LoggerMessage(EventId = 3008, Level = LogLevel.Warning, Message = "ipfs does not seem to be available after {Retries} retries")]
    public static partial void NotAvailable(ILogger logger, int retries);

    [LoggerMessage(EventId = 3009, Level = LogLevel.Debug, Message = "streaming blocks to IPFS")]
    public static partial void StreamingBlocks(ILogger logger);

    [LoggerMessage(EventId = 3010, Level = LogLevel.Debug, Message = "ipfs successfully connected to {Address}")]
    public static partial void Connected(ILogger logger, string address);

    [LoggerMessage(EventId = 3011, Level = LogLevel.Debug, Message = "{Failure}")]
    public static partial void NotConnected(ILogger logger, string failure);

    [LoggerMessage(EventId = 3012, Level = LogLevel.Debug, Message = "call to the {Service} service failed: {Reason}")]
    public static partial void NotAnswered(ILogger logger, string service, string reason);

    [LoggerMessage(EventId = 3013, Level = LogLevel.Warning, Message = "could not journal the pin {Cid} of an upload, so it may stay after a restart: {Reason}")]
    public static partial void JournalNotWritten(ILogger logger, Cid cid, string reason);

    [LoggerMessage(EventId = 3014, Level = LogLevel.Warning, Message = "could not read {File}: {Reason}. The pin of that upload stays in the IPFS daemon; the file can be deleted")]
    public static partial void JournalNotRead(ILogger logger, string file, string reason);

    [LoggerMessage(EventId = 3015, Level = LogLevel.Information, Message = "unpinned the upload of {Cid}: no pin in the pinset needs it on this peer")]
    public static partial void UploadExpired(ILogger logger, Cid cid);

    [LoggerMessage(EventId = 3016, Level = LogLevel.Warning, Message = "could not check the pin {Cid} of an upload: {Reason}, retrying")]
    public static partial void UploadNotSwept(ILogger logger, Cid cid, string reason);

    [LoggerMessage(3040, LogLevel.Debug, "could not read the IPFS daemon's Import.BatchMaxSize, keeping the limit of imports: {Reason}")]
    public static partial void ImportSettingsNotRead(ILogger logger, string reason);

    [LoggerMessage(3018, LogLevel.Warning, "could not update {File}, which protects recent uploads across a restart: {Reason}")]
    public static partial void SenderNotWritten(ILogger logger, string file, string reason);

    [LoggerMessage(3019, LogLevel.Warning, "could not read {File}: {Reason}. No copy is deleted until all members have answered")]
    public static partial void SenderNotRead(ILogger logger, string file, string reason);

    [LoggerMessage(3020, LogLevel.Warning, "keeping the uploads that {Sender} cannot report, because {Member} may have their records")]
    public static partial void AwaitingMember(ILogger logger, PeerId sender, PeerId member);

    [LoggerMessage(3017, LogLevel.Warning, "could not read an entry of {File}: {Reason}. The pin of that upload stays in the IPFS daemon")]
    public static partial void JournalSlotNotRead(ILogger logger, string file, string reason);
}
