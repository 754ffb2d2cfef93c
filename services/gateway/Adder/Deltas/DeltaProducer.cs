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
internal sealed class DeltaProducer : IBlockProducer
{
    private readonly ReceivedDelta _received;
    private readonly DeltaSources _sources;

    public DeltaProducer(ServiceClients peer, AddParameters parameters, ILogger logger)
    {
        Session = new(peer, parameters, logger);
        _sources = new(peer, logger);
        _received = new(_sources);
    }

    public UploadSession Session { get; }

    public IReadOnlyList<Cid> Roots { get; set; } = [];

    private AddParameters Parameters => Session.Parameters;

    public async ValueTask WriteAsync(IpldBlock block, CancellationToken cancellationToken)
    {
        _received.Add(block);
        if (!Session.IsOpen)
        {
            var root = (Roots.Count > 0 ? Roots[0] : default).ToByteString();
            _received.Plan = await _sources.OpenAsync(Session, new() { Root = root }, fallback: [], cancellationToken);
        }

        Session.Meter?.Add(0, block.Data.Length);
        await Session.PutAsync(block, cancellationToken);
    }

    public ValueTask DisposeAsync()
    {
        _received.Dispose();
        return Session.DisposeAsync();
    }

    public async ValueTask FinishAsync(CancellationToken cancellationToken)
    {
        // The peers are chosen with the first block, and a file of one leaf has none besides its piece.
        if (!Session.IsOpen)
            await WriteAsync(new(CidPrefix.V1.Sum(Multicodec.Raw, []), default, 0), cancellationToken);
        var pin = Session.CreatePin(Roots[0]);
        var delta = new CommitDeltaRequest { Upload = Parameters.UploadKey, Run = Parameters.Run };
        var hasAllBlocks = _received.HasAllBlocks(Roots[0]);

        // The holders walk a base that is not trusted anyway, so its whole list costs nothing extra.
        var replaced = Parameters.Run is { TrustsBase: true } ? _received.Plan.Base.ToOptionalCid() : default;
        var used = _received.Plan.Base == pin.Cid
            ? new(pin.Cid, [], 0)
            : await _received.FindSourcesAsync(Roots[0], replaced, cancellationToken);
        delta.Base = used.Base;
        delta.Pieces.Add(used.Pieces);

        await Session.StoreAsync(Roots, hasAllBlocks ? Coverage.Whole : Coverage.Delta, UploadKind.Unspecified, cancellationToken);
        Session.PieceBytes = used.PieceBytes;
        var sources = new UploadSources { Upload = delta.Upload, Base = delta.Base, Run = delta.Run };
        await Session.CommitAsync(new() { Pin = pin, Size = Session.Bytes, Sources = sources, Delta = delta }, cancellationToken);
        await Session.RecordVersionAsync(Roots[0], cancellationToken);
    }
}
