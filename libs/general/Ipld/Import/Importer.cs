using System.Buffers;

namespace Ipld;

/// <summary>Converts an upload into blocks. Parts are read as they arrive, and output objects are written in v1.1.6's order. For one import only.</summary>
public sealed class Importer(ImportOptions options, IBlockSink blocks, IImportOutput output)
{
    private readonly List<Cid> _roots = [];
    private bool _used;

    /// <summary>The roots of the top-level entries so far. That of a CAR file is known before its first block is written.</summary>
    public IReadOnlyList<Cid> Roots => _roots;

    /// <summary>Runs the import and returns the root of the last top-level entry.</summary>
    /// <param name="parts">The parts in order of arrival. Exceptions of the source are rethrown unchanged.</param>
    /// <param name="cancellationToken">Cancels the import, for example when the client disconnects.</param>
    /// <exception cref="ImportException">The upload or its parameters are invalid; the message is v1.1.6's.</exception>
    /// <exception cref="CidFormatException">The CID options are incompatible, or a CAR contains an invalid CID.</exception>
    /// <exception cref="MultihashException">The hash function is not supported.</exception>
    /// <exception cref="CarException">The CAR is invalid.</exception>
    /// <exception cref="IpldDecodeException">A block of the CAR does not match its CID.</exception>
    public async Task<Cid> RunAsync(IAsyncEnumerable<ImportPart> parts, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(parts);
        if (_used)
        {
            throw new InvalidOperationException("an importer is for one import");
        }

        _used = true;
        var enumerator = parts.GetAsyncEnumerator(cancellationToken);
        await using (enumerator.ConfigureAwait(false))
        {
            var cursor = new PartCursor(enumerator);
            var sink = new RecentBlockFilter(blocks);
            return options.Car
                ? await ImportCarAsync(cursor, sink, cancellationToken).ConfigureAwait(false)
                : await ImportUnixFsAsync(cursor, sink, cancellationToken).ConfigureAwait(false);
        }
    }

    private async ValueTask<Cid> ImportUnixFsAsync(PartCursor cursor, IBlockSink sink, CancellationToken cancellationToken)
    {
        var import = new UnixFsImporter(options, sink, output, cursor);
        if (options.WrapWithDirectory)
        {
            _roots.Add(await import.AddAsync("", new UploadNode(null, "/"), cancellationToken).ConfigureAwait(false));
            return _roots[0];
        }

        var entries = new UploadEntries(cursor, "/");
        while (await entries.MoveNextAsync().ConfigureAwait(false))
        {
            cancellationToken.ThrowIfCancellationRequested();
            _roots.Add(await import.AddAsync(entries.Name, entries.Node, cancellationToken).ConfigureAwait(false));
        }

        // v1.1.6 crashes here.
        return _roots.Count > 0 ? _roots[^1] : throw new ImportException("no files to add: the request has no file part");
    }

    private async ValueTask<Cid> ImportCarAsync(PartCursor cursor, IBlockSink sink, CancellationToken cancellationToken)
    {
        var entries = new UploadEntries(cursor, "/");
        if (options.WrapWithDirectory)
        {
            throw new ImportException("cannot wrap a CAR file upload");
        }

        if (!await entries.MoveNextAsync().ConfigureAwait(false))
        {
            throw new ImportException("no files to add: the request has no file part");
        }

        return entries.Node is { Directory: null, Part: { Kind: ImportPartKind.File } part }
            ? await new CarImporter(sink, output, _roots, options.OnSectionBytes).AddAsync(entries.Name, part.Content, cancellationToken).ConfigureAwait(false)
            : throw new ImportException("expected CAR file is not of type file") { Kind = ImportErrorKind.NotACarFile };
    }
}

/// <summary>Skips a block that equals one of the last two, as v1.1.6 does.</summary>
internal sealed class RecentBlockFilter(IBlockSink inner) : IBlockOwnerSink
{
    private Cid _last;
    private Cid _beforeLast;

    public async ValueTask WriteAsync(IpldBlock block, CancellationToken cancellationToken)
    {
        if (block.Cid == _last || block.Cid == _beforeLast)
        {
            return;
        }

        await inner.WriteAsync(block, cancellationToken).ConfigureAwait(false);
        (_last, _beforeLast) = (block.Cid, _last);
    }

    public async ValueTask WriteAsync(IpldBlock block, IMemoryOwner<byte> memory, CancellationToken cancellationToken)
    {
        if (inner is IBlockOwnerSink owner && block.Cid != _last && block.Cid != _beforeLast)
        {
            await owner.WriteAsync(block, memory, cancellationToken).ConfigureAwait(false);
            (_last, _beforeLast) = (block.Cid, _last);
            return;
        }

        using (memory)
        {
            await WriteAsync(block, cancellationToken).ConfigureAwait(false);
        }
    }
}
