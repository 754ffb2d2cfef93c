using Microsoft.Extensions.Logging;

namespace Cluster.Service.State;

/// <summary>Log messages of the state commands. Event ids 8201 to 8299.</summary>
internal static partial class StateCommandLog
{
    [LoggerMessage(8201, LogLevel.Information, "state successfully exported")]
    internal static partial void Exported(ILogger service);

    [LoggerMessage(8202, LogLevel.Information, "state successfully imported.  Make sure all peers have consistent states")]
    internal static partial void Imported(ILogger service);

    [LoggerMessage(8203, LogLevel.Information, "data correctly cleaned up")]
    internal static partial void Cleaned(ILogger service);

    [LoggerMessage(8204, LogLevel.Information, "cleaning all CRDT data from datastore")]
    internal static partial void CleaningCrdt(ILogger crdt);

    [LoggerMessage(8205, LogLevel.Information, "initiating CDRT-DAG DOT file export. Export might take a long time on large graphs")]
    internal static partial void WritingDot(ILogger service);

    [LoggerMessage(8206, LogLevel.Information, "dot file {File}")]
    internal static partial void WroteDot(ILogger service, string file);

    [LoggerMessage(8207, LogLevel.Warning, "marking datastore as dirty")]
    internal static partial void MarkingDirty(ILogger crdt);

    [LoggerMessage(8208, LogLevel.Information, "marking datastore as clean")]
    internal static partial void MarkingClean(ILogger crdt);

    [LoggerMessage(8209, LogLevel.Information, "the previous state is kept in {Folder}")]
    internal static partial void Kept(ILogger service, string folder);

    [LoggerMessage(8210, LogLevel.Information, "older copies of the state: {Folders}")]
    internal static partial void OlderCopies(ILogger service, string folders);

    [LoggerMessage(EventId = 8211, Message = "{Message}")]
    internal static partial void TookOver(ILogger service, LogLevel level, string message);

    [LoggerMessage(8212, LogLevel.Information, "the data of v1.1.6 in {Folder} stays as it is and is not used any more")]
    internal static partial void OldDataStays(ILogger service, string folder);

    [LoggerMessage(8213, LogLevel.Warning, "the pinset is empty: nothing was exported")]
    internal static partial void NothingExported(ILogger service);

    [LoggerMessage(8214, LogLevel.Warning, "could not read a part of the state: {Reason}")]
    internal static partial void Skipped(ILogger service, string reason);

    [LoggerMessage(8215, LogLevel.Warning, "salvaged {Count} entries; pins may be missing, and removed ones may be among them")]
    internal static partial void Salvaged(ILogger service, int count);

    [LoggerMessage(
        8290,
        LogLevel.Warning,
        "the export has no keys, because revoked ones could be among them. After the import, set basic_auth_credentials in api.restapi, "
        + "sign in with that password, check 'users ls' and create new keys")]
    internal static partial void KeysLeftOut(ILogger service);

    [LoggerMessage(8291, LogLevel.Warning, "imported {Count} keys. Any that were revoked since the export work again, "
        + "unless the replaced pinset had their revocation: check 'keys ls'")]
    internal static partial void ImportedKeys(ILogger service, int count);

    [LoggerMessage(8299, LogLevel.Warning, "could not read the revocations of the replaced pinset: {Reason}")]
    internal static partial void RevocationsUnreadable(ILogger service, string reason);

    [LoggerMessage(8292, LogLevel.Warning, "this peer was closed, so its APIs accept only passwords until it has keys again, as it will "
        + "when it joins its cluster. To start over with APIs that are open to everybody, run: {Command}")]
    internal static partial void StaysClosed(ILogger service, string command);

    [LoggerMessage(8216, LogLevel.Information, "imported {Count} pins")]
    internal static partial void ImportedPins(ILogger service, ulong count);

    [LoggerMessage(8239, LogLevel.Information, "history: {Bytes} bytes, {Extent}")]
    internal static partial void History(ILogger service, long bytes, string extent);

    [LoggerMessage(8217, LogLevel.Error, "could not import the entry at line {Line}; the pinset is unchanged")]
    internal static partial void InvalidEntry(ILogger service, long line);

    [LoggerMessage(8218, LogLevel.Warning, "the input has no pins: it leaves this peer with an empty pinset. The IPFS daemon keeps its pins")]
    internal static partial void EmptyInput(ILogger service);
}
