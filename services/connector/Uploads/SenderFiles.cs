using Cluster.Contracts;
using DurableFiles;
using Google.Protobuf;
using Libp2p;

namespace Cluster.Connector.Uploads;

/// <summary>
/// An empty file for each peer whose uploads may be unsettled. Unlike the journal it is synced, which a whole series of uploads pays for
/// only once. Not thread-safe.
/// </summary>
internal sealed class SenderFiles(string folder, ILogger logger)
{
    private const string Extension = ".sender";

    private readonly HashSet<ByteString> _unwritten = [];

    public IEnumerable<ByteString> ReadAll()
    {
        foreach (var file in (Directory.Exists(folder) ? Directory.GetFiles(folder, "*" + Extension) : []).Order(StringComparer.Ordinal))
        {
            if (PeerId.TryParse(Path.GetFileNameWithoutExtension(file), out var peer, out _))
                yield return peer.ToByteString();
        }
    }

    /// <summary>Creates or deletes the file of a sender. A failure is only logged, so that a full disk rejects no upload here.</summary>
    public void Set(ByteString sender, bool exists)
    {
        var file = Path.Combine(folder, sender.ToPeerId().ToString() + Extension);
        try
        {
            Directory.CreateDirectory(folder);
            if (exists)
                AtomicFile.Write(file, [], new() { TemporaryPath = Path.Combine(folder, "sender-draft") });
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

    /// <summary>Tries again to create the files that could not be created.</summary>
    public void Retry()
    {
        foreach (var sender in _unwritten.ToList())
            Set(sender, exists: true);
    }
}
