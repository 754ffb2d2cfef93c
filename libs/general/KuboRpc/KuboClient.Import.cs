using System.Runtime.CompilerServices;
using Ipld;
using KuboRpc.Blocks;
using KuboRpc.Http;

namespace KuboRpc;

/// <summary>Result of an import.</summary>
/// <param name="Blocks">Number of blocks.</param>
/// <param name="Bytes">Their size.</param>
public readonly record struct KuboImportResult(long Blocks, long Bytes);

/// <summary>Returns the CIDs to pin recursively at the end of a request with blocks. All blocks below them must have been sent.</summary>
/// <param name="anchor">A node that links the blocks of this request; it is stored if it is among the returned CIDs.</param>
/// <param name="isLast">Whether no blocks follow.</param>
/// <param name="cancellationToken">Cancelled with the upload.</param>
public delegate Task<IReadOnlyList<Cid>> PinSelector(Cid anchor, bool isLast, CancellationToken cancellationToken);

public sealed partial class KuboClient
{
    /// <summary>Longest CAR section that Kubo accepts.</summary>
    private const int MaxImportedSectionSize = 8 * 1024 * 1024;

    /// <summary>The buffers of a connection hold some megabytes, which can be this many small blocks.</summary>
    private const int MaxBufferedBlocks = 20_000;

    // Kubo announces the roots if its Import.FastProvideRoot says so. Waiting for the DHT would make a stored copy count as failed.
    private const string ImportTarget = "dag/import?allow-big-block=true&fast-provide-wait=false&pin-roots=";

    // While a request with pin-roots runs, Kubo collects no garbage; and while it waits to do so, it starts no pins. So a request ends after this
    // time, or when no block arrives for a while, and another one continues.
    private static readonly TimeSpan MaxImportDuration = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan MaxImportIdle = TimeSpan.FromSeconds(30);

    // Whether the IPFS daemon has been seen to import CAR files.
    private volatile bool _imports;
    private volatile bool _lacksImport;

    /// <summary>Whether <see cref="StoreBlocksAsync"/> has found an IPFS daemon that cannot import CAR files.</summary>
    public bool LacksImport => _lacksImport;

    /// <summary>
    /// Returns the time that an IPFS daemon on a hard disk needs to pin an upload, without a response. It first writes the blocks that
    /// are still in the buffers of its connection, and then reads all blocks again.
    /// </summary>
    public static TimeSpan GetPinningTime(long bytes, long blocks, int roots = 0) =>
        TimeSpan.FromSeconds((Math.Min(blocks, MaxBufferedBlocks) / 10) + (bytes / 20_000_000) + (blocks / 100) + (roots / 20));

    /// <summary>Whether a CID is pinned, recursively or directly.</summary>
    public async Task<bool> IsPinnedAsync(Cid cid, CancellationToken cancellationToken = default) =>
        await CheckPinAsync(cid, direct: false, cancellationToken) == KuboPinStatus.Recursive
        || await CheckPinAsync(cid, direct: true, cancellationToken) == KuboPinStatus.Direct;

    /// <summary>Whether the IPFS daemon can import CAR files and count their blocks (Kubo 0.13 and later).</summary>
    /// <exception cref="KuboUnreachableException">The IPFS daemon does not respond.</exception>
    public async Task<bool> CanImportAsync(CancellationToken cancellationToken = default)
    {
        try
        {
            // A file without blocks and roots: older versions refuse it, others respond with statistics or not.
            using var limit = _transport.Limit(_options.RequestTimeout, cancellationToken);
            await PostImportAsync(static writer => writer.BeginFileAsync([]).AsTask(), pins: false, expectedBlocks: () => 0, limit);
            _imports = true;
            return true;
        }
        catch (Exception failure) when (failure is KuboResponseException or InvalidKuboResponseException)
        {
            return false;
        }
    }

    /// <summary>
    /// Stores and pins blocks by <see cref="ImportAsync"/> if the IPFS daemon can import, and by <see cref="PutBlocksAsync"/> if not. Returns the number of newly
    /// stored blocks, an import only at its end. The memory of a block is in use until the next one is requested.
    /// </summary>
    /// <exception cref="EmptyBlockStreamException">There were no blocks.</exception>
    public async IAsyncEnumerable<long> StoreBlocksAsync(
        IAsyncEnumerable<KuboBlock> blocks, PinSelector selectPins, IImportPacer? pacer = null, IImportBypass? bypass = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        _lacksImport = !_imports && !await CanImportAsync(cancellationToken);
        if (_lacksImport)
        {
            await foreach (var written in PutAndPinAsync(blocks, selectPins, cancellationToken))
                yield return written;
            yield break;
        }
        KuboImportResult stored;
        try
        {
            stored = await ImportAsync(blocks, selectPins, pacer, bypass, cancellationToken);
        }
        catch (KuboException)
        {
            // Perhaps another IPFS daemon has taken its place.
            _imports = false;
            throw;
        }
        yield return stored.Blocks;
    }

    /// <summary>
    /// Stores blocks by <c>dag/import</c>, the fastest way into Kubo. The IPFS daemon checks their hashes. The memory of a block is in use until the next
    /// one is requested. Unlike <see cref="PutBlocksAsync"/>, nothing is repeated: the blocks are gone when they are sent.
    /// </summary>
    /// <param name="blocks">The blocks.</param>
    /// <param name="selectPins">Called at the end of each request. Kubo removes no block before it has made these pins; the caller removes them.</param>
    /// <param name="pacer">Can make the import pause between two requests.</param>
    /// <param name="bypass">Stores the blocks that it takes, while a request is open.</param>
    /// <param name="cancellationToken">Cancels the import.</param>
    /// <exception cref="KuboException">There were no blocks; or the IPFS daemon failed, has not stored all blocks, or could not pin.</exception>
    public async Task<KuboImportResult> ImportAsync(
        IAsyncEnumerable<KuboBlock> blocks, PinSelector selectPins, IImportPacer? pacer = null, IImportBypass? bypass = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(blocks);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        await using var source = new PeekableBlockSource(blocks.GetAsyncEnumerator(stop.Token), _time, stop.Token);
        var total = default(KuboImportResult);
        var good = false;
        try
        {
            _observer.BlockStreamOpened();
            if (!await source.PeekAsync())
                throw new EmptyBlockStreamException();
            var pacing = new ImportPacing(source, pacer, _time);
            while (!good)
            {
                // The next block may be long in coming; no request is open meanwhile.
                await pacing.WaitBetweenRequestsAsync(cancellationToken);
                (total, good) = await ImportPartAsync(source, pacing, selectPins, bypass, total, cancellationToken);
            }
            return total;
        }
        finally
        {
            if (!good)
                _observer.BlockStreamFailed();
            _observer.BlockStreamEnded();
            await stop.CancelAsync();
        }
    }

    private async IAsyncEnumerable<long> PutAndPinAsync(
        IAsyncEnumerable<KuboBlock> blocks, PinSelector selectPins, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var builder = new AnchorBuilder();
        await foreach (var written in PutBlocksAsync(CopyAsync(cancellationToken), cancellationToken))
            yield return written;
        var anchor = builder.Build();
        foreach (var cid in await selectPins(anchor.Cid, isLast: true, cancellationToken))
        {
            if (cid == anchor.Cid)
                await PutSingleAsync(anchor, cancellationToken);
            await PinAsync(new KuboPinRequest { Cid = cid }, null, cancellationToken);
        }

        // These may be sent again later.
        async IAsyncEnumerable<KuboBlock> CopyAsync([EnumeratorCancellation] CancellationToken stopped)
        {
            await foreach (var block in blocks.WithCancellation(stopped))
            {
                if (builder.Add(block.Cid) is { } node)
                    await PutSingleAsync(node, stopped);
                yield return block with { Data = block.Data.ToArray() };
            }
        }
    }

    /// <summary>Sends one request, and adds its blocks to those of the earlier ones.</summary>
    private async Task<(KuboImportResult Total, bool IsLast)> ImportPartAsync(
        PeekableBlockSource source, ImportPacing pacing, PinSelector selectPins, IImportBypass? bypass, KuboImportResult total,
        CancellationToken cancellationToken)
    {
        long sections = 0;
        var isLast = false;
        var started = _time.GetTimestamp();
        
        // Kubo first reads the body when it holds off its garbage collection, so only its "100 Continue" lets the bypass begin.
        var refusal = new EarlyRefusal { AwaitsContinue = bypass is not null };
        var builder = new AnchorBuilder();
        using var limit = _transport.Limit(_options.RequestTimeout, cancellationToken);
        await PostImportAsync(ProduceAsync, pins: true, expectedBlocks: () => sections, limit, refusal);
        return (total, isLast);

        async Task ProduceAsync(CarUploadWriter writer)
        {
            await writer.BeginFileAsync([]);
            if (bypass is not null)
                await bypass.BeginRequestAsync(limit.Token);
            while (!refusal.HasArrived && _time.GetElapsedTime(started) < MaxImportDuration)
            {
                if (!source.IsReady)
                {
                    // What is slow now is the source, not the IPFS daemon.
                    await writer.FlushAsync();
                    limit.Pause();
                }
                if (!await pacing.WaitForBlockAsync(MaxImportIdle, limit.Token) || refusal.HasArrived)
                    break;
                limit.Restart();
                await StoreAsync(writer, source.Current);
                pacing.OnSent(source.Current.Data.Length);
                source.Take();
            }
            if (bypass is not null && !refusal.HasArrived)
            {
                limit.Pause();
                await bypass.FlushAsync(limit.Token);
            }
            limit.Restart();
            if (!refusal.HasArrived)
                await WritePinsAsync(writer);
        }

        async ValueTask StoreAsync(CarUploadWriter writer, KuboBlock block)
        {
            if (bypass is not null && await TryBypassAsync(bypass, block, limit))
            {
                _observer.BlockWritten(block.Data.Length);
            }
            else if (block.Cid.Memory.Length + block.Data.Length > MaxImportedSectionSize)
            {
                // The open import keeps the garbage collection away from this block too.
                await writer.FlushAsync();
                await PutSingleAsync(block, cancellationToken);
            }
            else
            {
                await WriteAsync(writer, block);
                _observer.BlockWritten(block.Data.Length);
            }
            total = new KuboImportResult(total.Blocks + 1, total.Bytes + block.Data.Length);
            if (builder.Add(block.Cid) is { } node)
                await WriteAsync(writer, node);
        }

        // The pins are known only now, but belong into a header: so they get a file of their own. Kubo pins after the last file.
        async Task WritePinsAsync(CarUploadWriter writer)
        {
            isLast = await pacing.MayFinishAsync(limit.Token);
            var anchor = builder.Build();
            var pins = await selectPins(anchor.Cid, isLast, limit.Token);
            limit.Restart(GetPinningTime(total.Bytes, total.Blocks, pins.Count));
            if (pins.Count > 0)
                await writer.BeginFileAsync(pins);
            if (pins.Contains(anchor.Cid))
                await WriteAsync(writer, anchor);
        }

        ValueTask WriteAsync(CarUploadWriter writer, KuboBlock block)
        {
            sections++;
            return writer.WriteBlockAsync(block);
        }
    }

    /// <summary>A disk that takes long to sync is slow and not dead, so the timeout of the request rests meanwhile.</summary>
    private static async ValueTask<bool> TryBypassAsync(IImportBypass bypass, KuboBlock block, RequestTimeout limit)
    {
        var storing = bypass.TryStoreAsync(block, limit.Token);
        if (storing.IsCompleted)
            return await storing;
        limit.Pause();
        var isStored = await storing;
        limit.Restart();
        return isStored;
    }

    private async Task PostImportAsync(Func<CarUploadWriter, Task> produce, bool pins, Func<long> expectedBlocks, RequestTimeout limit, EarlyRefusal? refusal = null)
    {
        using var content = new CarUploadContent(produce);
        ImportReport report;
        try
        {
            using var answer = await _transport.PostStreamAsync($"{ImportTarget}{(pins ? "true" : "false")}&stats=true", content, limit, refusal);
            report = await ImportReport.ReadAsync(answer);
        }
        finally
        {
            await content.Finished;
        }
        if (report.PinErrors.Values.FirstOrDefault() is { } error)
            throw error;
        report.ThrowUnlessStored(expectedBlocks());
    }
}
