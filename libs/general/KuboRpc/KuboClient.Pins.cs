using System.Net;
using System.Runtime.CompilerServices;
using Ipld;
using KuboRpc.Http;
using KuboRpc.Json;

namespace KuboRpc;

public sealed partial class KuboClient
{
    private const int MaxShortAnswer = 1024 * 1024;

    /// <summary>Time that a cancelled <c>pin/add</c> gets to end. Kubo may complete an aborted one after the unpin that follows it.</summary>
    private static readonly TimeSpan MinPinAddTime = TimeSpan.FromMilliseconds(500);

    private SharedLink? _link;

    /// <summary>Whether the configuration forbids unpinning.</summary>
    public bool IsUnpinDisabled => _options.UnpinDisabled;

    /// <summary>
    /// Whether a CID is pinned, directly or with everything below it. What is pinned in the other way, or as a part of another pin,
    /// reads as <see cref="KuboPinStatus.Unpinned"/>.
    /// </summary>
    public async Task<KuboPinStatus> CheckPinAsync(Cid cid, bool direct, CancellationToken cancellationToken = default)
    {
        using var limit = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var answer = await ListPinAsync(cid, direct ? "type=direct" : "type=recursive", limit);
        if (answer is null)
            return KuboPinStatus.Unpinned;

        // The connection can be used again only if the response is read to its end.
        KuboPinStatus? status = null;
        await foreach (var line in answer.ReadValuesAsync())
        {
            foreach (var pin in PinLsParser.Read(line))
                status ??= pin.Kind;
        }
        return status ?? throw new InvalidKuboResponseException("EOF: no pin status from the IPFS daemon");
    }

    /// <summary>Returns the name of a direct or recursive pin: empty if it has none, null if there is no such pin.</summary>
    public Task<string?> GetPinNameAsync(Cid cid, bool direct, CancellationToken cancellationToken = default) => direct
        ? _directPins.LookUpAsync(cid, () => RequestPinNameAsync(cid, "direct", cancellationToken), absent: null, cancellationToken)
        : RequestPinNameAsync(cid, "recursive", cancellationToken);

    /// <summary>Returns the pin that makes a CID available at a depth: a recursive one also where a direct one is wanted.</summary>
    public async Task<KuboPinStatus> FindPinAsync(Cid cid, int maxDepth, CancellationToken cancellationToken = default)
    {
        // A batch also pins its cancelled members. A tracker that found no pin would never remove that one.
        await _batcher.WaitForBatchAsync(cid, cancellationToken);
        var found = KuboPinStatus.Unpinned;
        if (maxDepth == 0)
            found = await _directPins.LookUpAsync(cid, () => CheckPinAsync(cid, direct: true, cancellationToken), found, cancellationToken);
        return found == KuboPinStatus.Unpinned ? await CheckPinAsync(cid, direct: false, cancellationToken) : found;
    }

    /// <summary>
    /// Streams the pins of a type (<c>recursive</c>, <c>direct</c>, <c>indirect</c>, <c>all</c>). Fails after <see cref="KuboOptions.RequestTimeout"/>
    /// without a further pin.
    /// </summary>
    public async IAsyncEnumerable<KuboPin> ListPinsAsync(string type, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        using var limit = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var answer = await _transport.PostAsync($"pin/ls?stream=true&type={JsonFields.Escape(type)}", limit);
        var sinceProgress = 0;
        await foreach (var line in answer.ReadValuesAsync())
        {
            if (++sinceProgress == 64)
            {
                limit.Restart();
                sinceProgress = 0;
            }
            foreach (var pin in PinLsParser.Read(line))
                yield return pin;
        }
    }

    /// <summary>
    /// Pins a CID if it is not pinned: connects to the origins, then calls <c>pin/update</c> or <c>pin/add</c>. Fails after
    /// <see cref="KuboOptions.PinTimeout"/> without progress, or up to five times that on a full link. The total time is not
    /// limited. Waits for the end of a garbage collection.
    /// </summary>
    public async Task<KuboPinOutcome> PinAsync(
        KuboPinRequest request, IProgress<KuboPinProgress>? progress = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(request);
        await _collection.WaitAsync(cancellationToken);
        Interlocked.Increment(ref _concurrentPins);
        try
        {
            return await PinIfUnpinnedAsync(request, progress, cancellationToken);
        }
        finally
        {
            Interlocked.Decrement(ref _concurrentPins);
        }
    }

    private async Task<string?> RequestPinNameAsync(Cid cid, string type, CancellationToken cancellationToken)
    {
        using var limit = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var answer = await ListPinAsync(cid, $"type={type}&names=true", limit);
        if (answer is null)
            return null;
        using var document = await answer.ReadDocumentAsync();
        return JsonFields.Text(document.RootElement, "Name");
    }

    private async Task<KuboPinOutcome> PinIfUnpinnedAsync(KuboPinRequest request, IProgress<KuboPinProgress>? progress, CancellationToken cancellationToken)
    {
        if (request.IsBatchOnly && (!FitsInBatch(request) || request.UpdateFrom is not null))
            throw new NotBatchedException();
        var direct = request.MaxDepth == 0;
        var wanted = direct ? KuboPinStatus.Direct : KuboPinStatus.Recursive;
        if (await CheckPinAsync(request.Cid, direct, cancellationToken) == wanted)
            return KuboPinOutcome.AlreadyPinned;
        _observer.PinStarted();
        try
        {
            _origins.Dial(request.Origins);
            // The result of an update is a recursive pin.
            var outcome = !direct && request.UpdateFrom is { } from && await TryUpdateAsync(from, request.Cid, cancellationToken)
                ? KuboPinOutcome.Updated
                : KuboPinOutcome.Added;
            if (outcome == KuboPinOutcome.Added && !await TryPinInBatchAsync(request, progress, cancellationToken))
                await AddPinAsync(request.Cid, request.MaxDepth, request.Name, progress, cancellationToken);
            _observer.Pinned(request, outcome);
            return outcome;
        }
        catch (KuboException refusal) when (direct && refusal.Cause == KuboErrorCause.PinnedRecursively)
        {
            return KuboPinOutcome.AlreadyPinned;
        }
        finally
        {
            _observer.PinEnded();
        }
    }

    /// <summary>Unpins a CID. What is not pinned, or only as a part of another pin, counts as done.</summary>
    /// <exception cref="UnpinDisabledException">The configuration forbids it.</exception>
    public async Task UnpinAsync(Cid cid, CancellationToken cancellationToken = default)
    {
        if (_options.UnpinDisabled)
            throw new UnpinDisabledException();
        if (await TryRemovePinAsync(cid, cancellationToken))
            _observer.Unpinned(cid);
    }

    /// <summary>Removes a pin even if the configuration forbids unpinning, which does not concern anchors. Returns false if there was none.</summary>
    public async Task<bool> TryRemovePinAsync(Cid cid, CancellationToken cancellationToken = default)
    {
        await _batcher.WaitForBatchAsync(cid, cancellationToken);
        using var limit = _transport.Limit(_options.UnpinTimeout, cancellationToken);
        try
        {
            using var answer = await _transport.PostAsync($"pin/rm?arg={cid}", limit);
            await answer.ReadBytesAsync(MaxShortAnswer);
        }
        catch (KuboResponseException refusal) when (refusal.Cause is KuboErrorCause.NotPinned or KuboErrorCause.PinnedIndirectly)
        {
            return false;
        }
        catch (KuboResponseException refusal) when (refusal.Cause == KuboErrorCause.Blocked)
        {
            await RequireNoBlockedPinAsync(cid, cancellationToken);
            return false;
        }
        finally
        {
            // A request that has failed may have removed the pin too.
            _importedPins.Forget(cid);
        }
        _observer.PinRemoved();
        return true;
    }

    /// <summary>
    /// Calls <c>pin/update</c>; returns false if the old CID is not pinned, the IPFS daemon lacks the command, or it takes too long: it reports no progress, and
    /// <c>pin/add</c> continues with the blocks fetched so far.
    /// </summary>
    private async Task<bool> TryUpdateAsync(Cid from, Cid to, CancellationToken cancellationToken)
    {
        try
        {
            if (await CheckPinAsync(from, direct: false, cancellationToken) != KuboPinStatus.Recursive)
                return false;
        }
        catch (KuboException)
        {
            // An update only saves work. If the IPFS daemon fails, pin/add returns its error.
            return false;
        }
        using var limit = _transport.PinLimit(_options.PinTimeout, cancellationToken);
        _collection.Add(limit);
        try
        {
            using var answer = await _transport.PostAsync($"pin/update?arg={from}&arg={to}&unpin=false", limit);
            await answer.ReadBytesAsync(MaxShortAnswer);
            return true;
        }
        catch (KuboException failure) when (failure is KuboTimeoutException or KuboResponseException { IsUnknownCommand: true } || IsPinUpdateRace(failure))
        {
            return false;
        }
        finally
        {
            _collection.Remove(limit);
        }
    }

    /// <summary>Between the check and the update the source was unpinned or the target pinned.</summary>
    private static bool IsPinUpdateRace(KuboException failure) =>
        failure is KuboResponseException { Status: HttpStatusCode.InternalServerError }
        && failure.Cause is KuboErrorCause.UpdateSourceNotPinned or KuboErrorCause.PinnedRecursively;

    private static bool IsNotPinned(KuboResponseException refusal) => refusal.Cause == KuboErrorCause.NotPinned;

    private async Task AddPinAsync(Cid cid, int maxDepth, string name, IProgress<KuboPinProgress>? progress, CancellationToken cancellationToken)
    {
        var depth = maxDepth switch
        {
            0 => "recursive=false",
            > 0 => string.Create(System.Globalization.CultureInfo.InvariantCulture, $"max-depth={maxDepth}&recursive=true"),
            _ => "recursive=true",
        };
        var named = name.Length > 0 ? $"&name={JsonFields.Escape(name)}" : "";
        cancellationToken.ThrowIfCancellationRequested();
        _observer.PinAddSent();
        using var abort = new DelayedCancellation(MinPinAddTime, cancellationToken);
        using var limit = _transport.PinLimit(_options.PinTimeout, abort.Token);
        var link = LazyInitializer.EnsureInitialized(ref _link, () => new SharedLink(_options.PinTimeout, _collection, _time));
        _collection.Add(limit);
        link.Add(limit);
        try
        {
            using var answer = await _transport.PostAsync($"pin/add?arg={cid}&{depth}&progress=true{named}", limit);
            KuboPinProgress best = default;
            // A stream that ends without an error is a success, with or without a line "Pins".
            await foreach (var value in answer.ReadValuesAsync())
            {
                using var line = JsonFields.Parse(value);
                var (nodes, bytes) = (JsonFields.Integer(line.RootElement, "Progress"), JsonFields.Integer(line.RootElement, "Bytes"));
                if (nodes < best.Nodes || (nodes == best.Nodes && bytes <= best.Bytes))
                    continue;
                best = new KuboPinProgress(nodes, bytes);
                _collection.Restart(limit);
                if (best.HasBlocks)
                    link.OnArrival(limit);
                progress?.Report(best);
            }

            link.OnArrival(limit);
        }
        catch (Exception)
        {
            _observer.PinAddFailed();
            throw;
        }
        finally
        {
            link.Remove(limit);
            _collection.Remove(limit);
        }
    }
}
