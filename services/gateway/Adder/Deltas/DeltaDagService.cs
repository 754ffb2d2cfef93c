using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Ipld;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Adder;

/// <summary>
/// Pins the root of a CAR file whose other blocks are in the caller's base or pieces. No IPFS daemon is asked whether it has any other
/// block, so a refusal says nothing about the content of other users.
/// </summary>
internal sealed class DeltaDagService(ServiceClients peer, AddParameters parameters, ILogger logger)
    : PartialDagService(peer, parameters, logger)
{
    private readonly DagCompleteness _completeness = new();

    public override ValueTask WriteAsync(IpldBlock block, CancellationToken cancellationToken)
    {
        _completeness.Add(block);
        return !_completeness.IsUnknown
            ? SendAsync(block, cancellationToken)
            : throw new AddException($"a delta has and links at most {DeltaFormat.MaxBlocks} blocks: only a whole upload is possible")
            {
                IsMistake = true,
                Cause = ErrorCause.FullUploadNeeded,
            };
    }

    public override async ValueTask FinishAsync(CancellationToken cancellationToken)
    {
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
        Func<Cid, bool>? isKept = Parameters.Run is { TrustsBase: true } ? _completeness.Uses : null;
        await foreach (var (source, blocks) in Sources.ListAsync(Plan, isKept, cancellationToken))
        {
            var supplied = blocks.Count(_completeness.Supply);
            if (supplied > 0 && source == Plan.Base)
                request.Base = source;
            else if (supplied > 0 && !request.Pieces.Contains(source))
                request.Pieces.Add(source);
            if (_completeness.IsWhole(Roots))
                return;
        }

        const string Text = "the upload lacks blocks that are neither in its base nor in its pieces: list the known blocks again, "
            + "or send everything";
        throw new AddException(Text) { Cause = ErrorCause.BlocksMissing };
    }
}
