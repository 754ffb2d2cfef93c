using Cluster.Consensus.Replication;
using Cluster.Model.Configuration;
using Crdt;
using Ipld;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.CrdtReplication;

/// <summary>Log messages of the facility <c>crdt</c>. Event ids 1100 to 1149, without 1104 and 1105.</summary>
internal static partial class CrdtLog
{
    /// <summary>Logs the start of the crdt component.</summary>
    internal static void Started(ILogger logger, CrdtSection settings)
    {
        if (settings.TrustAll)
            TrustAll(logger);
        if (settings.Batching.IsEnabled)
            Batching(logger, settings.Batching.MaxBatchSize, settings.Batching.MaxBatchAge.ToString());
    }

    /// <summary>Logs the reason of a commit.</summary>
    internal static void BatchCommitted(ILogger logger, BatchCommitReason end, int items) =>
        BatchCommitted(logger, end switch { BatchCommitReason.Size => "size", BatchCommitReason.Age => "max age", _ => "shutdown" }, items);

    [LoggerMessage(2800, LogLevel.Information, "correcting {Count} pins that a user changed while they were reallocated")]
    internal static partial void Correcting(ILogger logger, int count);

    [LoggerMessage(1106, LogLevel.Information, "batch commit ({End}): {Items} items")]
    private static partial void BatchCommitted(ILogger logger, string end, int items);

    [LoggerMessage(1110, LogLevel.Information, "store is marked clean. No need to repair")]
    internal static partial void StoreIsClean(ILogger logger);

    [LoggerMessage(1111, LogLevel.Information, "store is marked dirty. Starting DAG repair operation: {Missing} blocks are missing")]
    internal static partial void Repairing(ILogger logger, int missing);

    [LoggerMessage(1112, LogLevel.Error, "invalid heads broadcast from {Author}: {Error}")]
    internal static partial void BadAnnouncement(ILogger logger, string author, string error);

    [LoggerMessage(1113, LogLevel.Error, "block {Block} could not be merged: {Error}")]
    internal static partial void BadBlock(ILogger logger, string block, string error);

    [LoggerMessage(1120, LogLevel.Warning, "marking datastore as dirty: block {Block} is not available from any peer")]
    internal static partial void MarkedDirty(ILogger logger, string block);

    [LoggerMessage(1121, LogLevel.Information, "marking datastore as clean")]
    internal static partial void MarkedClean(ILogger logger);

    [LoggerMessage(1114, LogLevel.Debug, "block {Block} could not be fetched: {Error}")]
    internal static partial void BlockUnavailable(ILogger logger, string block, string error);

    [LoggerMessage(1115, LogLevel.Error, "skipping entry {Key}, not a valid pin: {Error}")]
    internal static partial void UnreadableEntry(ILogger logger, string key, string error);

    [LoggerMessage(1116, LogLevel.Error, "could not write to the CRDT store: {Error}")]
    internal static partial void WriteFailed(ILogger logger, string error);

    [LoggerMessage(1117, LogLevel.Error, "could not broadcast heads: {Error}")]
    internal static partial void AnnounceFailed(ILogger logger, string error);

    [LoggerMessage(1118, LogLevel.Information, "migrated {Pins} existing pins to the CRDT store")]
    internal static partial void TakenOver(ILogger logger, ulong pins);

    [LoggerMessage(1119, LogLevel.Warning, "more than {Limit} heads broadcasts are queued, dropping the oldest")]
    internal static partial void AnnouncementsDropped(ILogger logger, int limit);

    [LoggerMessage(1122, LogLevel.Debug, "received {Blocks} ancestors from {Peer}: {End}")]
    internal static partial void AncestorsTold(ILogger logger, string peer, int blocks, string end);

    [LoggerMessage(1123, LogLevel.Error, "could not request missing blocks: {Error}")]
    internal static partial void FetchFailed(ILogger logger, string error);

    /// <summary>Logs heads at debug level; formatting them is not free.</summary>
    internal static void Heads(ILogger logger, Action<ILogger, string> log, IEnumerable<BlockId> heads)
    {
        if (logger.IsEnabled(LogLevel.Debug))
            log(logger, string.Join(' ', heads.Select(static head => head.ToString())));
    }

    [LoggerMessage(1130, LogLevel.Debug, "broadcasting [{Heads}]")]
    internal static partial void Broadcasting(ILogger logger, string heads);

    [LoggerMessage(1131, LogLevel.Debug, "received heads [{Heads}]")]
    internal static partial void HeadsReceived(ILogger logger, string heads);

    [LoggerMessage(1132, LogLevel.Debug, "merged delta from node {Block}")]
    internal static partial void Merged(ILogger logger, string block);

    [LoggerMessage(1133, LogLevel.Debug, "{Blocks} blocks are missing, requesting them")]
    internal static partial void Requesting(ILogger logger, int blocks);

    [LoggerMessage(1102, LogLevel.Information, "new pin added: {Cid}")]
    internal static partial void PinAdded(ILogger logger, Cid cid);

    [LoggerMessage(1103, LogLevel.Information, "pin removed: {Cid}")]
    internal static partial void PinRemoved(ILogger logger, Cid cid);

    [LoggerMessage(1100, LogLevel.Information, "'trust all' mode enabled. Any peer in the cluster can modify the pinset.")]
    private static partial void TrustAll(ILogger logger);

    [LoggerMessage(1101, LogLevel.Information, "'crdt batching' enabled: {Items} items / {Age}")]
    private static partial void Batching(ILogger logger, int items, string age);
}
