namespace Cluster.Tracker;

/// <summary>Log messages of the tracker. Event ids are stable; the facility is `pintracker`.</summary>
internal static partial class TrackerLog
{
    [LoggerMessage(2001, LogLevel.Error, "skipping change {Sequence} of the pinset, invalid CID: {Error}")]
    public static partial void UnreadableCid(ILogger logger, ulong sequence, string error);

    [LoggerMessage(2002, LogLevel.Information, "watching the pinset from change {Sequence}")]
    public static partial void Watching(ILogger logger, ulong sequence);

    [LoggerMessage(2003, LogLevel.Warning, "lost the pinset stream, reconnecting: {Error}")]
    public static partial void WatchEnded(ILogger logger, string error);

    [LoggerMessage(2004, LogLevel.Information, "reloaded the pinset: {Total} items, {Lost} to be checked in IPFS")]
    public static partial void SnapshotDone(ILogger logger, long total, long lost);

    [LoggerMessage(2017, LogLevel.Warning, "building the index anew from the pinset; nothing is unpinned, and {Folder} can be deleted: {Reason}")]
    public static partial void IndexDamaged(ILogger logger, string folder, string reason);

    [LoggerMessage(2018, LogLevel.Warning, "the pinset was replaced, lost or restored from a backup and lacks {Count} earlier pins; the IPFS daemon keeps them")]
    public static partial void PinsetReplaced(ILogger logger, long count);

    [LoggerMessage(2019, LogLevel.Debug, "could not report completed unpins, retrying: {Reason}")]
    public static partial void UnpinsNotConfirmed(ILogger logger, string reason);

    [LoggerMessage(2060, LogLevel.Information, "loading the pinset: {Read} of {Total} pins")]
    public static partial void Loading(ILogger logger, ulong read, ulong total);

    [LoggerMessage(2061, LogLevel.Warning, "could not list the pins of the IPFS daemon, queueing them instead: {Reason}")]
    public static partial void NotListed(ILogger logger, string reason);

    [LoggerMessage(2062, LogLevel.Warning, "could not search the IPFS daemon for pins of other peers, retrying: {Reason}")]
    public static partial void SearchFailed(ILogger logger, string reason);

    [LoggerMessage(2005, LogLevel.Information, "connected to the connector")]
    public static partial void ConnectorHere(ILogger logger);

    [LoggerMessage(2006, LogLevel.Warning, "lost the connector, operations are paused: {Error}")]
    public static partial void ConnectorGone(ILogger logger, string error);

    [LoggerMessage(2007, LogLevel.Information, "the IPFS daemon is available")]
    public static partial void DaemonUp(ILogger logger);

    [LoggerMessage(2008, LogLevel.Warning, "the IPFS daemon is unavailable: {Error}")]
    public static partial void DaemonDown(ILogger logger, string error);

    [LoggerMessage(2009, LogLevel.Information, "reconciled {Compared} items with {Pins} pins in IPFS: {Lost} missing, {Found} found again")]
    public static partial void Compared(ILogger logger, long compared, long pins, long lost, long found);

    [LoggerMessage(2010, LogLevel.Warning, "reconciliation with IPFS failed, retrying in {Wait}: {Error}")]
    public static partial void CompareFailed(ILogger logger, TimeSpan wait, string error);

    [LoggerMessage(2011, LogLevel.Information, "Restarting pin operation for {Cid}")]
    public static partial void RestartingPin(ILogger logger, Ipld.Cid cid);

    [LoggerMessage(2012, LogLevel.Information, "Restarting unpin operation for {Cid}")]
    public static partial void RestartingUnpin(ILogger logger, Ipld.Cid cid);

    [LoggerMessage(2013, LogLevel.Critical, "fatal tracker error")]
    public static partial void Failed(ILogger logger, Exception exception);

    [LoggerMessage(2014, LogLevel.Information, "{Spared} of {Waiting} queued pins are already pinned in IPFS")]
    public static partial void Spared(ILogger logger, long spared, long waiting);

    [LoggerMessage(2020, LogLevel.Debug, "tracking {Cid}")]
    public static partial void Tracking(ILogger logger, Ipld.Cid cid);

    [LoggerMessage(2021, LogLevel.Debug, "untracking {Cid}")]
    public static partial void Untracking(ILogger logger, Ipld.Cid cid);

    [LoggerMessage(2022, LogLevel.Debug, "issuing pin call for {Cid}")]
    public static partial void IssuingPin(ILogger logger, Ipld.Cid cid);

    [LoggerMessage(2023, LogLevel.Debug, "issuing unpin call for {Cid}")]
    public static partial void IssuingUnpin(ILogger logger, Ipld.Cid cid);

    [LoggerMessage(2024, LogLevel.Debug, "operation on {Cid} failed: {Error}")]
    public static partial void OperationFailed(ILogger logger, Ipld.Cid cid, string error);

    [LoggerMessage(2025, LogLevel.Debug, "operations: {Completed} completed, {Pinning} pinning, {PinQueued} waiting to be pinned, {UnpinQueued} to be unpinned")]
    public static partial void Operations(ILogger logger, int completed, int pinning, int pinQueued, int unpinQueued);

    [LoggerMessage(2026, LogLevel.Information, "pinned {Count} spare copies again whose pins the IPFS daemon had lost")]
    public static partial void PinnedAgain(ILogger logger, int count);

    [LoggerMessage(2027, LogLevel.Debug, "could not pin the spare copies that have lost their pins, retrying: {Reason}")]
    public static partial void NotPinnedAgain(ILogger logger, string reason);

    [LoggerMessage(2015, LogLevel.Error, "cannot store statuses of pins, retrying every second: {Error}")]
    public static partial void DiskFull(ILogger logger, string error);

    [LoggerMessage(2016, LogLevel.Information, "the disk has space again")]
    public static partial void DiskHasSpace(ILogger logger);
}
