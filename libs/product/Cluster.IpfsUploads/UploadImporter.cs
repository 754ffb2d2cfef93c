using Cluster.Contracts.V1;
using Grpc.Core;
using Ipld;
using KuboRpc;

namespace Cluster.IpfsUploads;

/// <summary>
/// Takes an upload into the IPFS daemon of a destination: admit, compare with the stored blocks, declare, import, and heal, or fail.
/// The destination may acknowledge the upload when a method of this class returns. Thread-safe.
/// </summary>
/// <param name="kubo">The IPFS daemon.</param>
/// <param name="keeper">The connector, which decides about room and pins.</param>
/// <param name="timeProvider">Ends the batches of a stalled sender.</param>
/// <param name="stopping">Cancels the requests that small uploads share.</param>
public sealed class UploadImporter(IKuboImporter kubo, IUploadKeeper keeper, TimeProvider timeProvider, CancellationToken stopping)
{
    private readonly SharedImports _imports = new(kubo.ImportAtOnceAsync, stopping);
    private readonly SharedBlockLookups _lookups = new(blocks => kubo.FindMissingBlocksAsync(blocks, stopping));

    /// <summary>Sends the blocks of an admitted upload. Returns what was stored, and the roots and pins that the sender wants.</summary>
    private delegate Task<(KuboImportResult Stored, UploadEnd End)> Sender(IAdmittedUpload upload);

    /// <summary>Stores and pins a stream of blocks, and returns their number.</summary>
    /// <param name="blocks">The blocks. The memory of each is in use until the next one is requested.</param>
    /// <param name="getEnd">Called after the last block; returns null if the sender names no roots.</param>
    /// <param name="reportWritten">Receives the number of newly stored blocks, which is no acknowledgement yet.</param>
    /// <param name="cancellationToken">Cancels the upload, which then loses its pins.</param>
    /// <exception cref="KuboException">The IPFS daemon failed.</exception>
    /// <exception cref="RpcException">The connector failed, the peer is full, or a stored copy stays damaged.</exception>
    public Task<long> ImportAsync(
        IAsyncEnumerable<KuboBlock> blocks, Func<UploadEnd?> getEnd, Func<long, Task>? reportWritten, CancellationToken cancellationToken)
    {
        var comparison = new BlockComparison(kubo, timeProvider);
        return RunAsync(
            upload => SendStreamAsync(upload, blocks, getEnd, comparison, reportWritten, cancellationToken),
            isSmall: false, comparison, cancellationToken);
    }

    /// <summary>Does the same for an upload in one message, which shares its look-up and its import with concurrent ones.</summary>
    /// <exception cref="RpcException">Also ABORTED: the sender must stream the upload instead.</exception>
    public async Task ImportSmallAsync(PutBlocksRequest request, CancellationToken cancellationToken)
    {
        var small = SmallUpload.Parse(request);
        using var place = _imports.Reserve();
        var comparison = new BlockComparison(kubo, timeProvider) { Lookups = _lookups, StoresSpares = false };
        await RunAsync(
            upload => SendSmallAsync(upload, small, comparison, cancellationToken), isSmall: true, comparison, cancellationToken);
    }

    private async Task<long> RunAsync(Sender send, bool isSmall, BlockComparison comparison, CancellationToken cancellationToken)
    {
        var (blocks, end, knownRoots) = await AdmitAndSendAsync(send, isSmall, cancellationToken);
        if (comparison.CreateRequest(end, knownRoots) is { } healing)
            await keeper.HealAsync(healing, cancellationToken);

        // Above a corrupt block the first import could pin only an anchor. Importing the healed blocks again makes the wanted pins.
        if (comparison.HasSpares)
        {
            var healed = comparison.ReadSparesAsync(cancellationToken);
            await AdmitAndSendAsync(
                upload => SendStreamAsync(upload, healed, () => end, comparison: null, reportWritten: null, cancellationToken),
                isSmall: false, cancellationToken);
        }

        return blocks;
    }

    private async Task<(long Blocks, UploadEnd End, IReadOnlyCollection<Cid> KnownRoots)> AdmitAndSendAsync(
        Sender send, bool isSmall, CancellationToken cancellationToken)
    {
        using var upload = await keeper.AdmitAsync(isSmall, cancellationToken);
        try
        {
            var (stored, end) = await send(upload);
            await upload.CompleteAsync(stored);
            return (stored.Blocks, end, upload.KnownRoots);
        }
        catch (Exception error)
        {
            // A small upload does not mark the peer as full, so that adds work again as soon as the disk has room.
            await upload.FailAsync(
                !isSmall && error is KuboException { Cause: KuboErrorCause.DiskFull } ? error.Message : "",
                error is KuboException { MayBeWriteError: true });
            throw;
        }
    }

    /// <summary>Compares the blocks on their way. Each request ends with a declaration, and the IPFS daemon pins only after that.</summary>
    private async Task<(KuboImportResult, UploadEnd)> SendStreamAsync(
        IAdmittedUpload upload, IAsyncEnumerable<KuboBlock> blocks, Func<UploadEnd?> getEnd, BlockComparison? comparison,
        Func<long, Task>? reportWritten, CancellationToken cancellationToken)
    {
        // The second import after a healing has only blocks that no writer takes.
        await using var writer = comparison is null ? null : await keeper.OpenWriterAsync(cancellationToken);
        comparison?.Bypass = writer;
        var declarations = new UploadDeclarations(getEnd);
        var observed = declarations.ObserveAsync(blocks, cancellationToken);
        var compared = comparison?.ObserveAsync(observed, cancellationToken) ?? observed;
        await foreach (var written in kubo.StoreBlocksAsync(compared, DeclareAsync, upload, writer, cancellationToken))
        {
            if (reportWritten is not null)
                await reportWritten(written);
        }

        var end = declarations.End ?? throw new InvalidOperationException("the import has ended without its last declaration");
        return (declarations.Observed, end);

        Task<IReadOnlyList<Cid>> DeclareAsync(Cid anchor, bool isLast, CancellationToken requestEnded)
        {
            var declaration = declarations.Create(anchor, isLast);
            if (comparison is not null)
                declaration.End = comparison.LimitPinning(declaration.End);
            return upload.DeclareAsync(declaration, isNewContent: false, requestEnded);
        }
    }

    private async Task<(KuboImportResult, UploadEnd)> SendSmallAsync(
        IAdmittedUpload upload, SmallUpload small, BlockComparison comparison, CancellationToken cancellationToken)
    {
        // Even content without a pin may be stored, because the blocks of a removed pin stay until a garbage collection.
        await comparison.AddAsync(small.Blocks, cancellationToken);
        if (comparison.HasSpares)
            throw new RpcException(new Status(StatusCode.Aborted, "a stored block of this upload is corrupt: stream it"));

        var pins = await upload.DeclareAsync(small.Declaration, isNewContent: small.IsWhole && comparison.AreAllMissing, cancellationToken);
        if (small.CanShareImport)
            await _imports.ImportAsync(small.CreateImport(pins), cancellationToken);
        else
            await _imports.ImportAloneAsync(small.CreateImport(pins), cancellationToken);
        return (new(small.BlockCount, small.Bytes), small.Declaration.End);
    }
}
