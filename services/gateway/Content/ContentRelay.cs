using System.Buffers;
using Cluster.Contracts.V1;
using Cluster.Gateway.Content.Holders;
using Cluster.Gateway.Content.Reading;
using Cluster.Gateway.Content.Responses;
using Cluster.Gateway.Http;
using Ipld;
using Libp2p.Transfers;

namespace Cluster.Gateway.Content;

/// <summary>Streams bytes from a holder to the reader, and takes the rest of a file from another holder if it fails. Thread-safe.</summary>
internal sealed class ContentRelay(HolderFinder holders, HolderClient client, DagWalks walks, TimeProvider timeProvider)
{
    private const int BufferBytes = 128 * 1024;

    /// <summary>Sends a range of a file, which either the holder's Kubo or this gateway hashes.</summary>
    /// <exception cref="ContentException">The range cannot be completed.</exception>
    public async Task SendAsync(Download download, Cid file, long offset, long length, FileNode? node = null)
    {
        if (await download.ReadWithFallbackAsync(async () => download.HasHolders && await TryRelayAsync(download, file, offset, length)))
            return;
        var (context, sent) = (download.Context, download.Context.BytesWritten);
        await using var body = new ResponseBody(context);
        await walks.WriteFileAsync(download, file, node, offset + sent, length - sent, body, context.Aborted);
        await body.FlushAsync(context.Aborted);
    }

    /// <summary>Sends the body of a response that no other holder can continue.</summary>
    /// <exception cref="ContentException">It broke off.</exception>
    public async Task SendOnceAsync(Download download, HttpResponseMessage response)
    {
        if ((await CopyAsync(download.Context, response, leavesIfSlow: false)).Error is not null)
            throw CreateBrokenOff(download);
    }

    private static ContentException CreateBrokenOff(Download download) =>
        new(503, $"the holders of {download.Root} keep breaking off: try again later");

    /// <summary>Moves the next bytes of a body into the response, without flushing them. Returns false at the end of the body.</summary>
    private static async ValueTask<bool> MoveAsync(HolderBody body, RequestContext context, CancellationToken cancellationToken)
    {
        // The buffer is returned before the flush, so that a download that waits for a slow reader does not hold one.
        var buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        try
        {
            var length = await body.ReadAsync(buffer, cancellationToken);
            context.Count(length);
            context.Output.Write(buffer.AsSpan(0, length));
            return length > 0;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>Passes a range on as the holders send it. Returns false when the next holder's Kubo is not known to hash it.</summary>
    private async Task<bool> TryRelayAsync(Download download, Cid file, long offset, long length)
    {
        var (context, rule) = (download.Context, new ResumeRule(download.Location.Holders, isResumable: true));
        while (context.BytesWritten < length)
        {
            var (first, last) = (offset + context.BytesWritten, offset + length - 1);
            var (holder, range) = await client.AskAsync(
                download, (next, token) => OpenAtAsync(next, download, file, first, last, token), context.Aborted);
            if (range.Response is null)
                return false;
            if (await CopyAsync(context, range.Response, rule.LeavesSlowHolder) is not ({ } error, var waited))
                break;
            var broken = new BrokenRead(offset + context.BytesWritten - first, waited);
            var decision = holders.HandleBreak(rule, holder, download.Location.Root, broken, error.Message);
            if (!decision.Resumes)
                throw CreateBrokenOff(download);
            download.InterruptedHolder = decision.Demotes ? null : holder;
        }

        return true;
    }

    private async Task<OpenRange> OpenAtAsync(
        ContentHolder holder, Download download, Cid file, long first, long last, CancellationToken cancellationToken)
    {
        if (await client.RequireWholeAsync(holder, download, cancellationToken) is not { HashesReads: true })
            return new(Response: null);
        var request = HolderClient.CreateRequest(HttpMethod.Get, file, "");
        request.Headers.Range = new(first, last);
        var response = await client.OpenAtAsync(holder, download, request, mayBeAbsent: false, cancellationToken);
        var headers = response.Content.Headers;
        if ((int)response.StatusCode == 206 && headers.ContentRange?.From == first && headers.ContentLength == last - first + 1)
            return new(response);
        response.Dispose();
        throw new HolderException(holder, HolderFault.Damaged, "did not send the requested part of the file");
    }

    /// <summary>Copies a body and disposes its response.</summary>
    /// <returns>The failure of the holder, if any, and how long the read that failed had waited.</returns>
    private async Task<(Exception? Error, TimeSpan Waited)> CopyAsync(
        RequestContext context, HttpResponseMessage response, bool leavesIfSlow)
    {
        var waitingSince = timeProvider.GetTimestamp();
        try
        {
            await using var body = await client.OpenBodyAsync(response, context.Aborted);
            if (leavesIfSlow)
                body.Watch.StuckTimeout = TransferWatch.SlowTimeout;
            while (await MoveAsync(body, context, context.Aborted))
            {
                await context.Output.FlushAsync(context.Aborted);
                waitingSince = timeProvider.GetTimestamp();
            }

            return default;
        }
        catch (Exception error) when (error is IOException or HttpRequestException or OperationCanceledException)
        {
            context.Aborted.ThrowIfCancellationRequested();
            return (error, timeProvider.GetElapsedTime(waitingSince));
        }
        finally
        {
            response.Dispose();
        }
    }

    /// <summary>The response of a holder with a whole copy; null if it was not asked, because it might send a damaged block.</summary>
    private sealed record OpenRange(HttpResponseMessage? Response) : IDisposable
    {
        public void Dispose() => Response?.Dispose();
    }
}
