using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Cluster.Hosting.Workers;
using Google.Protobuf;
using Ipld;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Adder;

/// <summary>Stores leaves as a piece: a whole DAG of one node that links them in their order.</summary>
internal sealed class PieceProducer(ServiceClients peer, AddParameters parameters, ILogger logger, ByteWindow? window = null)
    : IBlockProducer
{
    private readonly List<DagPbLink> _links = [];
    private readonly HashSet<Cid> _sent = [];
    private readonly Func<Guid> _createId = peer.CreateId;
    private readonly DeltaSources _sources = new(peer, logger);
    private IpldBlock? _node;

    public UploadSession Session { get; } = new(peer, parameters, logger) { Window = window };

    public IReadOnlyList<Cid> Roots { get; set; } = [];

    /// <summary>The peers to choose if the upload has no piece and no base yet.</summary>
    public IEnumerable<ByteString> FirstPeers { get; init; } = [];

    /// <summary>The folder whose holders get the blocks. Unlike a CID, its name stays valid when another change unpins a version.</summary>
    public string Folder { get; init; } = "";

    /// <summary>Makes the piece the opening piece of a resumable upload, which has no leaves.</summary>
    public ResumableTerms? Terms { get; init; }

    /// <summary>The place of the leaves in the file of a resumable upload.</summary>
    public FileSpan? Span { get; init; }

    /// <summary>The node of the piece. No leaf may follow once it has been read.</summary>
    public IpldBlock Node => _node ??= CreateNode();

    public ValueTask WriteAsync(IpldBlock block, CancellationToken cancellationToken)
    {
        if (_links.Count == DeltaFormat.MaxPieceLeaves || !DeltaFormat.FitsInPiece(block))
        {
            var text = $"a piece has at most {DeltaFormat.MaxPieceLeaves} blocks, and none with links: send those with format=delta";
            throw new AddException(text) { IsMistake = true };
        }

        _links.Add(new(block.Cid, $"{_links.Count:D4}", (ulong)block.Data.Length));
        return _sent.Add(block.Cid) ? SendAsync(block, cancellationToken) : ValueTask.CompletedTask;
    }

    public async ValueTask FinishAsync(CancellationToken cancellationToken) =>
        await CommitAsync(await SealAsync(cancellationToken), cancellationToken);

    /// <summary>Queues the node after the leaves, and returns the pin that the piece will get.</summary>
    public async ValueTask<Pin> SealAsync(CancellationToken cancellationToken)
    {
        // The peers of an opening piece are chosen with its node.
        var isAllocated = Session.IsOpen;
        if (!isAllocated)
            await SendAsync(Node, cancellationToken);
        var pin = Session.CreatePin(Node.Cid);
        if (parameters.Run is { } run)
            await _sources.AnnounceAsync(new() { Run = run, Pin = pin }, cancellationToken);
        if (isAllocated)
            await SendAsync(Node, cancellationToken);
        return pin;
    }

    /// <summary>Commits a sealed piece as soon as one peer has pinned it. Only the root has a promise of copies.</summary>
    public async ValueTask CommitAsync(Pin pin, CancellationToken cancellationToken)
    {
        await Session.StoreAsync([Node.Cid], Coverage.Whole, UploadKind.Piece, cancellationToken);

        var piece = new CommitPieceRequest { Upload = parameters.UploadKey };
        if (Terms is not null)
            piece.Terms = Terms;
        else
            piece.Span = Span;
        await Session.CommitAsync(new() { Pin = pin, Size = Session.Bytes, Piece = piece }, cancellationToken);
    }

    public ValueTask DisposeAsync() => Session.DisposeAsync();

    private async ValueTask SendAsync(IpldBlock block, CancellationToken cancellationToken)
    {
        if (!Session.IsOpen)
            await _sources.OpenAsync(Session, new() { BaseName = Folder }, FirstPeers, cancellationToken);
        Session.Meter?.Add(0, block.Data.Length);
        await Session.PutAsync(block, cancellationToken);
    }

    private IpldBlock CreateNode()
    {
        // The random bytes make the pin the sender's alone, even if another user uploads the same file.
        var node = DagPbNode.Encode(_links, new UnixFsNode { Type = UnixFsType.Directory, Data = _createId().ToByteArray() }.Encode());
        return new(CidPrefix.V1.Sum(Multicodec.DagPb, node), node, 0);
    }
}
