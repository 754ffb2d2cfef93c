using System.Security.Cryptography;
using System.Text.Json;
using DurableFiles;

namespace Cluster.Connector.Uploads;

/// <summary>
/// The files of the journal. They are synced only on request, and errors are only logged: a lost entry leaves a pin behind, and costs no
/// content. Not thread-safe.
/// </summary>
/// <remarks>
/// The tracker takes the pin of a root over within moments, so a new entry of a root gets a slot in the <see cref="UploadPinTable"/>. An
/// anchor, a changed entry, and one for which the table has no room get a file each.
/// </remarks>
internal sealed class UploadPinFolder(string path, ILogger logger) : IDisposable
{
    /// <summary>Name of the table's file.</summary>
    internal const string TableName = "table";

    private readonly UploadPinTable _table = new(Path.Combine(path, TableName), logger);

    /// <summary>Reads all entries, except damaged ones. Call it once, before any change.</summary>
    public List<UploadPin> ReadAll()
    {
        if (!Directory.Exists(path))
            return [];
        var inTable = _table.ReadAll();
        List<UploadPin> inFiles = [.. Directory.GetFiles(path, "*.json").Select(Read).OfType<UploadPin>()];

        // A crash in the middle of a change leaves an entry in both places, and the file is the newer one.
        var keys = inFiles.Select(static entry => (entry.Pin, entry.Root)).ToHashSet();
        var isOutdated = inTable.ToLookup(entry => keys.Contains((entry.Pin, entry.Root)));
        foreach (var entry in isOutdated[true])
            Change(entry, () => _table.TryRemove(entry));
        return [.. inFiles, .. isOutdated[false]];
    }

    /// <summary>Writes a new entry.</summary>
    public void Add(UploadPin entry, bool syncs = false) => Change(entry, () =>
    {
        if (entry.IsAnchor || !_table.TryAdd(entry))
            WriteFile(entry, syncs);
    });

    /// <summary>Writes an entry that has changed.</summary>
    public void Replace(UploadPin entry) => Change(entry, () =>
    {
        WriteFile(entry);
        _table.TryRemove(entry);
    });

    /// <summary>Deletes an entry.</summary>
    public void Delete(UploadPin entry) => Change(entry, () =>
    {
        if (!_table.TryRemove(entry))
            File.Delete(GetFile(entry));
    });

    /// <inheritdoc/>
    public void Dispose() => _table.Dispose();

    private string GetFile(UploadPin entry) =>
        Path.Combine(path, Convert.ToHexStringLower(SHA256.HashData([.. entry.Pin.Bytes, .. entry.Root.Bytes])) + ".json");

    private void WriteFile(UploadPin entry, bool syncs = false)
    {
        var draft = Path.Combine(Directory.CreateDirectory(path).FullName, "draft");
        AtomicFile.Write(GetFile(entry), UploadPinCodec.Encode(entry), new() { TemporaryPath = draft, Syncs = syncs });
    }

    private void Change(UploadPin entry, Action change)
    {
        try
        {
            change();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            ConnectorLog.JournalNotWritten(logger, entry.Pin, error.Message);
        }
    }

    private UploadPin? Read(string file)
    {
        try
        {
            var entry = UploadPinCodec.Decode(File.ReadAllBytes(file));
            return GetFile(entry) == file ? entry : throw new FormatException("its CIDs do not match its name");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or JsonException or FormatException)
        {
            ConnectorLog.JournalNotRead(logger, file, error.Message);
            return null;
        }
    }
}
