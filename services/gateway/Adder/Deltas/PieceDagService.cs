using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Ipld;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Adder;

/// <summary>Stores the leaves of a CAR file as a piece: a whole DAG of one node that links them.</summary>
internal sealed class PieceDagService(ServiceClients peer, AddParameters parameters, ILogger logger)
    : PartialDagService(peer, parameters, logger)
{
    private readonly List<DagPbLink> _links = [];
    private readonly Func<Guid> _createId = peer.CreateId;

    public override ValueTask WriteAsync(IpldBlock block, CancellationToken cancellationToken)
    {
        if (_links.Count == DeltaFormat.MaxPieceLeaves || !DeltaFormat.FitsInPiece(block))
        {
            var text = $"a piece has at most {DeltaFormat.MaxPieceLeaves} blocks, and none with links: send those with format=delta";
            throw new AddException(text) { IsMistake = true };
        }

        _links.Add(new(block.Cid, $"{_links.Count:D4}", (ulong)block.Data.Length));
        return SendAsync(block, cancellationToken);
    }

    /// <summary>Commits the piece as soon as one peer has pinned it. Only the root has a promise of copies.</summary>
    public override async ValueTask FinishAsync(CancellationToken cancellationToken)
    {
        // The random bytes make the pin the sender's alone, even if another user uploads the same file.
        var node = DagPbNode.Encode(_links, new UnixFsNode { Type = UnixFsType.Directory, Data = _createId().ToByteArray() }.Encode());
        var cid = CidPrefix.V1.Sum(Multicodec.DagPb, node);
        var pin = CreatePin(cid, Parameters.Options, PinType.Data, Model.PinDepth.Recursive, default, Allocations);
        if (Parameters.Run is { } run)
            await Sources.AnnounceAsync(new() { Run = run, Pin = pin }, cancellationToken);
        await SendAsync(new(cid, node, 0), cancellationToken);
        await Destinations.FinishAsync([cid], UploadPinning.Roots, cancellationToken);
        Meter?.Release();

        var request = new CommitPieceRequest { Upload = Parameters.UploadKey, Pin = pin, Size = ReceivedBytes };
        await Sources.CommitAsync(request, cancellationToken);
        Destinations.MarkCommitted();
    }
}
