using Cluster.Contracts;
using Cluster.Contracts.V1;
using DurableFiles;
using Google.Protobuf;
using Libp2p;

namespace Cluster.Connector.Uploads;

/// <summary>
/// A file for each peer whose uploads may be unsettled, with the first <see cref="PinsetMark"/> among them. Unlike the journal it is
/// synced, which a whole series of uploads pays for only once. Not thread-safe.
/// </summary>
internal sealed class SenderFiles(string folder, ILogger logger)
{
    private const string Extension = ".sender";

    private readonly Dictionary<ByteString, PinsetMark?> _marks = [];
    private readonly HashSet<ByteString> _unwritten = [];

    /// <summary>Reads the files that the last run has left.</summary>
    public Dictionary<ByteString, PinsetMark?> Load()
    {
        foreach (var file in (Directory.Exists(folder) ? Directory.GetFiles(folder, "*" + Extension) : []).Order(StringComparer.Ordinal))
        {
            if (PeerId.TryParse(Path.GetFileNameWithoutExtension(file), out var peer, out _))
                _marks[peer.ToByteString()] = ReadMark(file);
        }

        return new(_marks);
    }

    public void Add(ByteString sender, PinsetMark? mark)
    {
        if (_marks.TryGetValue(sender, out var first) && (first is not null || mark is null))
            return;
        _marks[sender] = mark;
        Store(sender);
    }

    public void Remove(ByteString sender)
    {
        _marks.Remove(sender);
        Store(sender);
    }

    public bool IsUnwritten(ByteString sender) => _unwritten.Contains(sender);

    /// <summary>Tries again to create the files that could not be created.</summary>
    public void Retry() => _unwritten.ToList().ForEach(Store);

    private PinsetMark? ReadMark(string file)
    {
        try
        {
            return File.ReadAllBytes(file) is { Length: > 0 } bytes ? PinsetMark.Parser.ParseFrom(bytes) : null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // No pinset has the empty mark, so all members are asked.
            ConnectorLog.SenderNotRead(logger, file, error.Message);
            return new();
        }
    }

    /// <summary>Writes or deletes the file of a sender. A failure is only logged, so that a full disk rejects no upload here.</summary>
    private void Store(ByteString sender)
    {
        var file = Path.Combine(folder, sender.ToPeerId().ToString() + Extension);
        var exists = _marks.TryGetValue(sender, out var mark);
        try
        {
            Directory.CreateDirectory(folder);
            if (exists)
                AtomicFile.Write(file, mark?.ToByteArray() ?? [], new() { TemporaryPath = Path.Combine(folder, "sender-draft") });
            else
                File.Delete(file);
            _unwritten.Remove(sender);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            if (!exists)
                _unwritten.Remove(sender);
            if (!exists || _unwritten.Add(sender))
                ConnectorLog.SenderNotWritten(logger, file, error.Message);
        }
    }
}
