using Cluster.Contracts;
using Cluster.Contracts.V1;
using Google.Protobuf;
using Ipld;

namespace Cluster.Gateway.Adder;

/// <summary>The stored content of which a root has blocks.</summary>
/// <param name="Base">The base; empty if the root has no block of it.</param>
/// <param name="Pieces">The pieces.</param>
/// <param name="PieceBytes">The bytes of those pieces.</param>
internal sealed record UsedSources(ByteString Base, IReadOnlyList<ByteString> Pieces, long PieceBytes);

/// <summary>Checks that the blocks of a delta link only each other and those of the caller's base and pieces. Not thread-safe.</summary>
internal sealed class ReceivedDelta : IDisposable
{
    private readonly BlockNoteFile _overflow = new(Path.GetTempPath());
    private readonly DagCompleteness _completeness;
    private readonly DeltaSources _sources;

    public ReceivedDelta(DeltaSources sources)
    {
        _sources = sources;
        _completeness = new(_overflow);
    }

    /// <summary>The base and the pieces, once the first block has arrived.</summary>
    public DeltaPlan Plan { get; set; } = new();

    /// <exception cref="AddException">The blocks are too many to check.</exception>
    public void Add(IpldBlock block)
    {
        _completeness.Add(block);
        ThrowIfUnknown();
    }

    /// <summary>Returns whether all blocks of a root have been received. Call it before <see cref="FindSourcesAsync"/>.</summary>
    public bool HasAllBlocks(Cid root)
    {
        _completeness.Require(root);
        return _completeness.IsWhole([root]);
    }

    /// <summary>Reads the lists until every omitted block is found, and returns the sources that had one.</summary>
    /// <param name="root">The root of the received blocks.</param>
    /// <param name="replaced">The block of the base whose changed parts are searched first; undefined to read the whole list.</param>
    /// <param name="cancellationToken">Ends the search.</param>
    /// <exception cref="AddException">A block is in no source.</exception>
    public async Task<UsedSources> FindSourcesAsync(Cid root, Cid replaced, CancellationToken cancellationToken)
    {
        if (HasAllBlocks(root))
            return new(ByteString.Empty, [], 0);
        var numbers = new Dictionary<ByteString, int>();
        await foreach (var (source, blocks) in _sources.ListAsync(Plan, replaced, _completeness.MayUse, cancellationToken))
        {
            numbers.TryAdd(source, numbers.Count);
            var number = numbers[source];
            Array.ForEach(blocks, block => _completeness.Supply(block, number));
            if (_completeness.IsUnknown || (!_completeness.IsOnDisk && _completeness.IsWhole([root])))
                break;
        }

        if (!_completeness.IsWhole([root]))
        {
            ThrowIfUnknown();
            const string Text = "the upload lacks blocks that are neither in its base nor in its pieces: list the known blocks again, "
                + "or send everything";
            throw new AddException(Text) { Cause = ErrorCause.BlocksMissing };
        }

        List<ByteString> pieces = [.. Plan.Pieces.Except([Plan.Base]).Where(IsUsed)];
        var pieceBytes = Plan.Pieces.Zip(Plan.PieceBytes).Where(piece => pieces.Contains(piece.First)).Sum(static piece => piece.Second);
        return new(IsUsed(Plan.Base) ? Plan.Base : ByteString.Empty, pieces, pieceBytes);

        bool IsUsed(ByteString source) => numbers.TryGetValue(source, out var number) && _completeness.HasSupplied(number);
    }

    public void Dispose() => _overflow.Dispose();

    private void ThrowIfUnknown()
    {
        if (!_completeness.IsUnknown)
            return;

        // A client that is told to send everything discards its pieces, which may have taken days.
        throw _completeness.FileError is { } error
            ? new AddException($"the peer needs up to 1.5 GB in its TMPDIR for so large an upload, and cannot use it: {error}")
            {
                IsMistake = Plan.Pieces.Count == 0,
                Cause = Plan.Pieces.Count == 0 ? ErrorCause.FullUploadNeeded : ErrorCause.Unspecified,
            }
            : new AddException($"a delta has and links at most {DeltaFormat.MaxBlocks} blocks: only a whole upload is possible")
            {
                IsMistake = true,
                Cause = ErrorCause.FullUploadNeeded,
            };
    }
}
