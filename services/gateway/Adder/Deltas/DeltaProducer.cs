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
internal sealed class DeltaProducer : IBlockProducer
{
    private readonly BlockNoteFile _overflow = new(Path.GetTempPath());
    private readonly DagCompleteness _completeness;
    private readonly DeltaSources _sources;

    /// <summary>The base and the pieces, once the first block has arrived.</summary>
    private DeltaPlan _plan = new();

    public DeltaProducer(ServiceClients peer, AddParameters parameters, ILogger logger)
    {
        Session = new(peer, parameters, logger);
        _sources = new(peer, logger);
        _completeness = new(_overflow);
    }

    public UploadSession Session { get; }

    public IReadOnlyList<Cid> Roots { get; set; } = [];

    private AddParameters Parameters => Session.Parameters;

    public async ValueTask WriteAsync(IpldBlock block, CancellationToken cancellationToken)
    {
        _completeness.Add(block);
        ThrowIfUnknown();
        if (!Session.IsOpen)
        {
            var root = (Roots.Count > 0 ? Roots[0] : default).ToByteString();
            _plan = await _sources.OpenAsync(Session, new() { Root = root }, fallback: [], cancellationToken);
        }

        Session.Meter?.Add(0, block.Data.Length);
        await Session.PutAsync(block, cancellationToken);
    }

    public ValueTask DisposeAsync()
    {
        _overflow.Dispose();
        return Session.DisposeAsync();
    }

    public async ValueTask FinishAsync(CancellationToken cancellationToken)
    {
        // The peers are chosen with the first block, and a file of one leaf has none besides its piece.
        if (!Session.IsOpen)
            await WriteAsync(new(CidPrefix.V1.Sum(Multicodec.Raw, []), default, 0), cancellationToken);
        var pin = Session.CreatePin(Roots[0]);
        var delta = new CommitDeltaRequest { Upload = Parameters.UploadKey, Run = Parameters.Run };
        _completeness.Require(Roots[0]);
        var hasAllBlocks = _completeness.IsWhole(Roots);
        if (_plan.Base == pin.Cid)
            delta.Base = _plan.Base;
        else if (!hasAllBlocks)
            await FindOmittedBlocksAsync(delta, cancellationToken);

        await Session.StoreAsync(Roots, hasAllBlocks ? Coverage.Whole : Coverage.Delta, UploadKind.Unspecified, cancellationToken);
        Session.PieceBytes = _plan.Pieces.Zip(_plan.PieceBytes).Where(piece => delta.Pieces.Contains(piece.First))
            .Sum(static piece => piece.Second);
        var sources = new UploadSources { Upload = delta.Upload, Base = delta.Base, Run = delta.Run };
        await Session.CommitAsync(new() { Pin = pin, Size = Session.Bytes, Sources = sources, Delta = delta }, cancellationToken);
        await Session.RecordVersionAsync(Roots[0], cancellationToken);
    }

    /// <summary>Reads the lists until every omitted block is found, and names in the request the sources that had one.</summary>
    private async Task FindOmittedBlocksAsync(CommitDeltaRequest request, CancellationToken cancellationToken)
    {
        // The holders walk a base that is not trusted anyway, so its whole list costs nothing extra.
        Func<Cid, bool>? isKept = Parameters.Run is { TrustsBase: true } ? _completeness.MayUse : null;
        var numbers = new Dictionary<ByteString, int>();
        await foreach (var (source, blocks) in _sources.ListAsync(_plan, isKept, cancellationToken))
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

        request.Pieces.Add(_plan.Pieces.Except([_plan.Base]).Where(IsUsed));
        request.Base = IsUsed(_plan.Base) ? _plan.Base : ByteString.Empty;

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
                IsMistake = _plan.Pieces.Count == 0,
                Cause = _plan.Pieces.Count == 0 ? ErrorCause.FullUploadNeeded : ErrorCause.Unspecified,
            }
            : new AddException($"a delta has and links at most {DeltaFormat.MaxBlocks} blocks: only a whole upload is possible")
            {
                IsMistake = true,
                Cause = ErrorCause.FullUploadNeeded,
            };
    }
}
