using Ipld;
using KuboRpc.Json;

namespace KuboRpc;

public sealed partial class KuboClient
{
    private const int MinConcurrentPinsForBatch = 3;

    // A batch that takes longer to read has a large member, which would hold up the others.
    private static readonly TimeSpan BatchStatTimeout = TimeSpan.FromMilliseconds(250);

    private readonly PinBatcher _batcher;
    private int _concurrentPins;

    private static bool FitsInBatch(KuboPinRequest request) => request is { MaxDepth: -1, Name: "", Origins.Count: 0 };

    private async Task<bool> TryPinInBatchAsync(
        KuboPinRequest request, IProgress<KuboPinProgress>? progress, CancellationToken cancellationToken)
    {
        if (!FitsInBatch(request) || (!request.IsBatchOnly && Volatile.Read(ref _concurrentPins) < MinConcurrentPinsForBatch)
            || await _batcher.TryPinAsync(request.Cid, cancellationToken) is not { } size)
        {
            return request.IsBatchOnly ? throw new NotBatchedException() : false;
        }

        _observer.PinAddSent();
        progress?.Report(new KuboPinProgress(0, size, IsBatched: true));
        return true;
    }

    /// <summary>Pins without fetching. Returns the sizes, or null after any error, which the single requests then report.</summary>
    private async Task<long[]?> PinStoredAsync(IReadOnlyList<Cid> cids)
    {
        var query = "offline=true&progress=false&arg=" + string.Join("&arg=", cids);
        try
        {
            var sizes = await GetDagSizesAsync(query);
            if (sizes.Length != cids.Count)
                return null;
            using var timeout = _transport.Limit(_options.PinTimeout, CancellationToken.None);
            using var response = await _transport.PostAsync($"pin/add?recursive=true&{query}", timeout);
            using var document = await response.ReadDocumentAsync();
            return JsonFields.List(document.RootElement, "Pins").Count() == cids.Count ? sizes : null;
        }
        catch (KuboException)
        {
            return null;
        }
    }

    private async Task<long[]> GetDagSizesAsync(string query)
    {
        using var timeout = _transport.Limit(BatchStatTimeout, CancellationToken.None);
        using var response = await _transport.PostAsync($"dag/stat?{query}", timeout);
        using var document = await response.ReadDocumentAsync();
        return [.. JsonFields.List(document.RootElement, "DagStats").Select(static stat => JsonFields.Integer(stat, "Size"))];
    }
}
