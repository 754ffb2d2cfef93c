using System.Buffers;
using System.Buffers.Binary;
using Cluster.Contracts;
using Cluster.Ctl.Commands;
using Cluster.Ctl.Mirroring;
using Ipld;

namespace Cluster.Ctl.Pushing;

/// <summary>Turns local files and links into blocks, and into entries of a cache. Not thread-safe.</summary>
internal sealed class FileImporter : IBlockSink
{
    private readonly ArrayBufferWriter<byte> _fingerprints = new();
    private readonly IBlockSink? _blocks;
    private readonly TimeProvider _timeProvider;
    private Cid _last;

    /// <param name="format">The shape of the blocks.</param>
    /// <param name="blocks">Receives the blocks; null to compute only the CIDs.</param>
    /// <param name="timeProvider">Tells whether a stamp is too recent to be trusted.</param>
    public FileImporter(ImportOptions format, IBlockSink? blocks, TimeProvider timeProvider)
    {
        Importer = new(format, this);
        _blocks = blocks;
        _timeProvider = timeProvider;
    }

    public EntryImporter Importer { get; }

    /// <exception cref="UnreadableFileException">It cannot be read, or has changed meanwhile.</exception>
    public async ValueTask<CachedEntry> ImportAsync(string path, LocalEntry entry, CancellationToken cancellationToken)
    {
        var began = _timeProvider.GetUtcNow();
        _fingerprints.ResetWrittenCount();
        _last = default;
        var (stamp, link) = entry.Stamp.Kind == FileKind.Symlink
            ? await ImportLinkAsync(path, cancellationToken)
            : await ImportFileAsync(path, cancellationToken);
        return new(entry.Name, stamp.Kind, link)
        {
            Stamp = stamp.IsSettled(began) ? stamp : null,
            Fingerprints = _fingerprints.WrittenSpan.ToArray(),
        };
    }

    /// <summary>Notes the fingerprint of each block but the last, which is the root.</summary>
    ValueTask IBlockSink.WriteAsync(IpldBlock block, CancellationToken cancellationToken)
    {
        if (_last.IsDefined)
        {
            BinaryPrimitives.WriteUInt64BigEndian(_fingerprints.GetSpan(DeltaFormat.FingerprintBytes), DeltaFormat.GetFingerprint(_last));
            _fingerprints.Advance(DeltaFormat.FingerprintBytes);
        }

        _last = block.Cid;
        return _blocks?.WriteAsync(block, cancellationToken) ?? ValueTask.CompletedTask;
    }

    /// <summary>Unlike Kubo, it stores a mode of 0, because a copy of such a file would otherwise become readable for all.</summary>
    private async ValueTask<(FileStamp Stamp, FolderEntry Link)> ImportFileAsync(string path, CancellationToken cancellationToken)
    {
        using var content = new StampedFileStream(path);
        return (content.Stamp, await Importer.AddFileAsync(content, content.Stamp.Attributes, cancellationToken));
    }

    private async ValueTask<(FileStamp Stamp, FolderEntry Link)> ImportLinkAsync(string path, CancellationToken cancellationToken)
    {
        var before = FileStamp.Read(path);
        var (target, failure) = FileStatus.ReadLink(path);
        var (stamp, error) = FileStamp.Read(path);
        if (error is not null)
            throw new UnreadableFileException(error);
        if (stamp != before.Stamp || stamp.Kind != FileKind.Symlink)
            throw UnreadableFileException.CreateChanged();
        return failure is null
            ? (stamp, await Importer.AddSymlinkAsync(target, stamp.Attributes, cancellationToken))
            : throw new UnreadableFileException(new(failure));
    }
}
