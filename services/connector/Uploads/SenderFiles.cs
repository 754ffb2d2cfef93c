using Cluster.Contracts;
using Cluster.Contracts.V1;
using DurableFiles;
using Google.Protobuf;
using Ipld;
using Libp2p;

namespace Cluster.Connector.Uploads;

/// <summary>
/// A file for each peer whose uploads may be unsettled, with the first <see cref="PinsetMark"/> among them. Unlike the journal it is
/// synced, which a whole series of uploads pays for only once. When the series has ended, a file that names the roots which are still
/// unsettled takes its place. Not thread-safe.
/// </summary>
internal sealed class SenderFiles(string folder, ILogger logger)
{
    private const string Extension = ".sender";
    private const string RootsExtension = ".roots";
    private const int MaxRoots = 4096;

    private readonly Dictionary<ByteString, PinsetMark?> _marks = [];
    private readonly HashSet<ByteString> _unwritten = [];

    /// <summary>The senders that only have a file of roots, with the number of these.</summary>
    private readonly Dictionary<ByteString, int> _narrowed = [];

    /// <summary>Reads the files that the last run has left. An undefined root stands for any content.</summary>
    public List<UnsettledUpload> Load()
    {
        List<UnsettledUpload> uploads = [];
        foreach (var (sender, file) in List(RootsExtension))
        {
            var named = ReadRoots(file, sender);
            _marks[sender] = named[0].Mark;
            _narrowed[sender] = named.Length;
            uploads.AddRange(named);
        }

        foreach (var (sender, file) in List(Extension))
        {
            _marks[sender] = _marks.GetValueOrDefault(sender) ?? ReadMark(file);
            _narrowed.Remove(sender);
            uploads.Add(CreateUpload(default, sender, _marks[sender]));
        }

        return uploads;
    }

    public void Add(ByteString sender, PinsetMark? mark)
    {
        var isWritten = _marks.TryGetValue(sender, out var first) && !_narrowed.Remove(sender);
        if (isWritten && (first is not null || mark is null))
            return;
        _marks[sender] = first ?? mark;
        Store(sender);
    }

    /// <summary>Records that only the uploads of some roots are unsettled, so that a restart holds back no other content.</summary>
    public void Narrow(ByteString sender, IReadOnlyCollection<UnsettledUpload> uploads)
    {
        if (uploads.Count > MaxRoots || uploads.Any(static upload => !upload.Root.IsDefined)
            || _narrowed.GetValueOrDefault(sender) == uploads.Count)
        {
            return;
        }

        var file = GetPath(sender, RootsExtension);
        try
        {
            var awaited = new AwaitedRoots
            {
                Mark = _marks[sender],
                Roots = { uploads.Select(static upload => upload.Root.ToByteString()) },
                ArrivalsUnixMillis = { uploads.Select(static upload => upload.ArrivalUnixMillis) },
                Kinds = { uploads.Select(static upload => upload.Kind) },
            };
            Write(file, awaited.ToByteArray());
            _narrowed[sender] = uploads.Count;
            File.Delete(GetPath(sender, Extension));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            ConnectorLog.SenderNotWritten(logger, file, error.Message);
        }
    }

    public void Remove(ByteString sender)
    {
        _marks.Remove(sender);
        _narrowed.Remove(sender);
        Store(sender);
    }

    public bool IsUnwritten(ByteString sender) => _unwritten.Contains(sender);

    /// <summary>Tries again to create the files that could not be created.</summary>
    public void Retry() => _unwritten.ToList().ForEach(Store);

    private static UnsettledUpload CreateUpload(Cid root, ByteString sender, PinsetMark? mark) => new(root, sender, null, mark, 0);

    private IEnumerable<(ByteString Sender, string File)> List(string extension)
    {
        foreach (var file in (Directory.Exists(folder) ? Directory.GetFiles(folder, "*" + extension) : []).Order(StringComparer.Ordinal))
        {
            if (PeerId.TryParse(Path.GetFileNameWithoutExtension(file), out var peer, out _))
                yield return (peer.ToByteString(), file);
        }
    }

    private string GetPath(ByteString sender, string extension) => Path.Combine(folder, sender.ToPeerId().ToString() + extension);

    private void Write(string file, byte[] content) =>
        AtomicFile.Write(file, content, new() { TemporaryPath = Path.Combine(folder, "sender-draft") });

    private UnsettledUpload[] ReadRoots(string file, ByteString sender)
    {
        try
        {
            var awaited = AwaitedRoots.Parser.ParseFrom(File.ReadAllBytes(file));
            var uploads = awaited.Roots.Select((root, i) => CreateUpload(Cid.FromBytes(root.Span), sender, awaited.Mark) with
            {
                ArrivalUnixMillis = awaited.ArrivalsUnixMillis.ElementAtOrDefault(i),
                Kind = awaited.Kinds.ElementAtOrDefault(i),
            });
            return awaited.Roots.Count > 0 ? [.. uploads] : throw new FormatException("it names no root");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or FormatException)
        {
            ConnectorLog.SenderNotRead(logger, file, error.Message);
            return [CreateUpload(default, sender, new())];
        }
    }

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
        var file = GetPath(sender, Extension);
        var exists = _marks.TryGetValue(sender, out var mark);
        try
        {
            Directory.CreateDirectory(folder);
            if (exists)
                Write(file, mark?.ToByteArray() ?? []);
            else
                Array.ForEach([GetPath(sender, RootsExtension), file], File.Delete);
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
