using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Ipld;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Adder;

/// <summary>Stores leaves as a piece: a whole DAG of one node that links them in their order.</summary>
internal sealed class PieceDagService(ServiceClients peer, AddParameters parameters, ILogger logger)
    : PartialDagService(peer, parameters, logger)
{
    private readonly List<DagPbLink> _links = [];
    private readonly HashSet<Cid> _sent = [];
    private readonly Func<Guid> _createId = peer.CreateId;
    private IpldBlock? _node;

    /// <summary>Makes the piece the head of a resumable upload, which has no leaves.</summary>
    public ResumableTerms? Terms { get; init; }

    /// <summary>The place of the leaves in the file of a resumable upload.</summary>
    public FileSpan? Span { get; init; }

    /// <summary>The node of the piece. No leaf may follow once it has been read.</summary>
    public IpldBlock Node => _node ??= CreateNode();

    public override ValueTask WriteAsync(IpldBlock block, CancellationToken cancellationToken)
    {
        if (_links.Count == DeltaFormat.MaxPieceLeaves || !DeltaFormat.FitsInPiece(block))
        {
            var text = $"a piece has at most {DeltaFormat.MaxPieceLeaves} blocks, and none with links: send those with format=delta";
            throw new AddException(text) { IsMistake = true };
        }

        _links.Add(new(block.Cid, $"{_links.Count:D4}", (ulong)block.Data.Length));
        return _sent.Add(block.Cid) ? SendAsync(block, cancellationToken) : ValueTask.CompletedTask;
    }

    /// <summary>Commits the piece as soon as one peer has pinned it. Only the root has a promise of copies.</summary>
    public override async ValueTask FinishAsync(CancellationToken cancellationToken)
    {
        // The peers of a head are chosen with its node.
        var isAllocated = HasBegun;
        if (!isAllocated)
            await SendAsync(Node, cancellationToken);
        var pin = CreatePin(Node.Cid, Parameters.Options, PinType.Data, Model.PinDepth.Recursive, default, Allocations);
        if (Parameters.Run is { } run)
            await Sources.AnnounceAsync(new() { Run = run, Pin = pin }, cancellationToken);
        if (isAllocated)
            await SendAsync(Node, cancellationToken);
        Destinations.Kind = UploadKind.Piece;
        await Destinations.FinishAsync([Node.Cid], UploadPinning.Roots, cancellationToken);
        Meter?.Release();

        var request = new CommitPieceRequest { Upload = Parameters.UploadKey, Pin = pin, Size = ReceivedBytes };
        if (Terms is not null)
            request.Terms = Terms;
        else
            request.Span = Span;
        await Sources.CommitAsync(request, cancellationToken);
        Destinations.MarkCommitted();
    }

    private IpldBlock CreateNode()
    {
        // The random bytes make the pin the sender's alone, even if another user uploads the same file.
        var node = DagPbNode.Encode(_links, new UnixFsNode { Type = UnixFsType.Directory, Data = _createId().ToByteArray() }.Encode());
        return new(CidPrefix.V1.Sum(Multicodec.DagPb, node), node, 0);
    }
}
