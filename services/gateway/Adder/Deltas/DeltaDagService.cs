using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Google.Protobuf;
using Ipld;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Adder;

/// <summary>
/// Pins the root of a CAR file whose other blocks are in the caller's base or pieces. No IPFS daemon is asked whether it has any other
/// block, so a refusal says nothing about the content of other users.
/// </summary>
internal sealed class DeltaDagService : PartialDagService
{
    private readonly BlockNoteFile _overflow = new(Path.GetTempPath());
    private readonly DagCompleteness _completeness;

    public DeltaDagService(ServiceClients peer, AddParameters parameters, ILogger logger)
        : base(peer, parameters, logger) => _completeness = new(_overflow);

    public override ValueTask WriteAsync(IpldBlock block, CancellationToken cancellationToken)
    {
        _completeness.Add(block);
        ThrowIfUnknown();
        return SendAsync(block, cancellationToken);
    }

    public override ValueTask DisposeAsync()
    {
        _overflow.Dispose();
        return base.DisposeAsync();
    }

    public override async ValueTask FinishAsync(CancellationToken cancellationToken)
    {
        // The peers are chosen with the first block, and a file of one leaf has none besides its piece.
        if (!HasBegun)
            await WriteAsync(new(CidPrefix.V1.Sum(Multicodec.Raw, []), default, 0), cancellationToken);
        var pin = CreatePin(Roots[0], Parameters.Options, PinType.Data, Model.PinDepth.Recursive, default, Allocations);
        var request = new CommitDeltaRequest { Upload = Parameters.UploadKey, Pin = pin, Size = ReceivedBytes, Run = Parameters.Run };
        _completeness.Require(Roots[0]);
        var hasAllBlocks = _completeness.IsWhole(Roots);
        if (Plan.Base == pin.Cid)
            request.Base = Plan.Base;
        else if (!hasAllBlocks)
            await FindOmittedBlocksAsync(request, cancellationToken);

        // An import that pins the root would hang on a peer that lacks an omitted block.
        await Destinations.FinishAsync(Roots, hasAllBlocks ? UploadPinning.Roots : UploadPinning.Blocks, cancellationToken);
        Meter?.Release();
        await CommitAsync(Destinations, request, isAnchored: !hasAllBlocks, cancellationToken);
        await RecordVersionAsync(Roots[0], cancellationToken);
    }

    /// <summary>Reads the lists until every omitted block is found, and names in the request the sources that had one.</summary>
    private async Task FindOmittedBlocksAsync(CommitDeltaRequest request, CancellationToken cancellationToken)
    {
        // The holders walk a base that is not trusted anyway, so its whole list costs nothing extra.
        Func<Cid, bool>? isKept = Parameters.Run is { TrustsBase: true } ? _completeness.MayUse : null;
        var numbers = new Dictionary<ByteString, int>();
        await foreach (var (source, blocks) in Sources.ListAsync(Plan, isKept, cancellationToken))
        {
            numbers.TryAdd(source, numbers.Count);
            var number = numbers[source];
            Array.ForEach(blocks, block => _completeness.Supply(block, number));
            if (_completeness.IsUnknown || (!_completeness.IsOnDisk && _completeness.IsWhole(Roots)))
                break;
        }

        if (!_completeness.IsWhole(Roots))
        {
            ThrowIfUnknown();
            const string Text = "the upload lacks blocks that are neither in its base nor in its pieces: list the known blocks again, "
                + "or send everything";
            throw new AddException(Text) { Cause = ErrorCause.BlocksMissing };
        }

        request.Pieces.Add(Plan.Pieces.Except([Plan.Base]).Where(IsUsed));
        request.Base = IsUsed(Plan.Base) ? Plan.Base : ByteString.Empty;

        bool IsUsed(ByteString source) => numbers.TryGetValue(source, out var number) && _completeness.HasSupplied(number);
    }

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
