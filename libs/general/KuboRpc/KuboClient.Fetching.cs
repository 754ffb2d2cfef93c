using System.Text.Json;
using Ipld;
using KuboRpc.Json;
using Libp2p;
using Libp2p.Transfers;

namespace KuboRpc;

public sealed partial class KuboClient
{
    /// <summary>The wants and answers of a search that finds nothing stay below this in one interval.</summary>
    private const ulong MinFetchedBytes = 16 << 10;

    /// <summary>The bytes of other fetches behind which a block may wait. Those that arrive later are no sign that it is coming.</summary>
    private const ulong MaxBytesAhead = 64 << 20;

    private static readonly TimeSpan FetchCheckInterval = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Returns a block, which the IPFS daemon fetches if need be, or null if it finds none. The daemon shows no progress within a block. So
    /// after <paramref name="searchTime"/> the wait goes on only while Bitswap receives data. The first <see cref="MaxBytesAhead"/> count
    /// as progress however slowly they come, and after them the block has until it is stuck.
    /// </summary>
    public async Task<byte[]?> TryFetchBlockAsync(Cid cid, TimeSpan searchTime, CancellationToken cancellationToken)
    {
        using var watch = new TransferWatch(Liveness, _time, cancellationToken);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(watch.Token);
        using var limit = _transport.Limit(_options.RequestTimeout, ended.Token);
        var fetch = GetBlockAsync(cid, limit);
        try
        {
            ulong? first = null, before = null;
            for (var delay = searchTime - FetchCheckInterval; !await EndsWithinAsync(delay); delay = FetchCheckInterval)
            {
                var received = await ReadBitswapBytesAsync(ended.Token);
                if (received < before + MinFetchedBytes && !fetch.IsCompleted)
                    return null;
                (first, before) = (first ?? received, received);
                if (received - first < MaxBytesAhead)
                {
                    watch.Advance();
                    limit.Restart();
                }
            }

            return await fetch;
        }
        catch (OperationCanceledException) when (watch.HasFailed)
        {
            return null;
        }
        finally
        {
            await ended.CancelAsync();
            await ((Task)fetch).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task<bool> EndsWithinAsync(TimeSpan delay)
        {
            await ((Task)fetch).WaitAsync(delay, _time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return fetch.IsCompleted;
        }
    }

    /// <summary>Returns the bytes that have arrived from a node, and their present rate. Both are 0 if the daemon counts none.</summary>
    public Task<(ulong Bytes, double BytesPerSecond)> ReadReceivedAsync(PeerId node, CancellationToken cancellationToken) =>
        ReadReceivedAsync($"peer={node}", cancellationToken);

    private async Task<ulong> ReadBitswapBytesAsync(CancellationToken cancellationToken) =>
        (await ReadReceivedAsync($"proto={JsonFields.Escape("/ipfs/bitswap/1.2.0")}", cancellationToken)).Bytes;

    private async Task<(ulong Bytes, double BytesPerSecond)> ReadReceivedAsync(string filter, CancellationToken cancellationToken)
    {
        using var timeout = _transport.Limit(_options.RequestTimeout, cancellationToken);
        try
        {
            using var response = await _transport.PostAsync($"stats/bw?{filter}", timeout);
            using var document = await response.ReadDocumentAsync();
            var rate = JsonFields.Find(document.RootElement, "RateIn") is { ValueKind: JsonValueKind.Number } found ? found.GetDouble() : 0;
            return (JsonFields.Size(document.RootElement, "TotalIn"), rate);
        }
        catch (KuboResponseException)
        {
            // Its bandwidth metrics are switched off, or it is no Kubo.
            return default;
        }
    }
}
