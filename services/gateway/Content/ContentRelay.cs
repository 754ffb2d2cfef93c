using System.Buffers;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Content.Holders;
using Cluster.Gateway.Http;
using Cluster.Hosting.Workers;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Content;

/// <summary>Streams a holder's response to the reader, and takes the rest of a file from another holder if it fails. Thread-safe.</summary>
internal sealed class ContentRelay(HolderFinder holders, HolderClient client, string domain, TimeProvider timeProvider, ILogger logger)
{
    public const int MaxResumes = 3;

    /// <summary>The time without data after which a holder counts as failed.</summary>
    public static readonly TimeSpan SilenceTimeout = TimeSpan.FromSeconds(10);

    private const int BufferBytes = 128 * 1024;

    /// <summary>Checks a response and sends it. If it cannot be completed, the connection is reset, so that the reader can tell.</summary>
    /// <exception cref="ContentException">The response must not be sent.</exception>
    public async Task SendAsync(Download download, ContentHolder holder, HttpResponseMessage response)
    {
        var (context, request, location) = download;
        var sources = ResponseRules.GetSources(response, download.Root);
        if (location.HasDenials && sources.Count > 0 && await holders.IsAnyDeniedAsync(sources, context.Aborted))
            throw ContentException.CreateDenied();
        var replacements = ResponseRules.GetLinkReplacements(response, request, download.Root, domain);
        context.SendEmpty((int)response.StatusCode, json: false);
        context.ResponseHeaders.ContentLength = null;
        var query = UpstreamTarget.FormatQuery(context.Query.Pairs);
        ResponseRules.CopyHeaders(response, request, download.Root, query, context.ResponseHeaders);
        if (replacements.Length > 0)
            context.ResponseHeaders.ContentLength = null;
        if (!holder.Local)
            ContentMetrics.Relays.Add(1);
        if (context.Method != "HEAD" && !await SendBodyAsync(download, holder, response, replacements))
            context.Abort();
    }

    private static void Write(RequestContext context, ReadOnlySpan<byte> data)
    {
        context.Count(data.Length);
        context.Output.Write(data);
    }

    /// <summary>Moves the next bytes of a body into the response, without flushing them. Returns false at the end of the body.</summary>
    private static async ValueTask<bool> MoveAsync(
        Stream body, RequestContext context, LinkReplacer? replacer, CancellationToken cancellationToken)
    {
        // The buffer is returned before the flush, so that a download that waits for a slow reader does not hold one.
        var buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        try
        {
            var length = await body.ReadAsync(buffer, cancellationToken);
            if (replacer is null)
                Write(context, buffer.AsSpan(0, length));
            else
                Write(context, (length > 0 ? replacer.Replace(buffer.AsSpan(0, length)) : replacer.Complete()).Span);
            return length > 0;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private async Task<bool> SendBodyAsync(
        Download download, ContentHolder holder, HttpResponseMessage response, (string From, string To)[] replacements)
    {
        var context = download.Context;
        var (etag, range) = (response.GetHeader("ETag"), replacements.Length == 0 ? ResponseRules.GetResumableRange(response) : null);
        var resumes = 0;
        while (await CopyAsync(context, response, replacements) is var (error, wasPaused) && error is not null)
        {
            // Kubo gives up on a reader that pauses, as a video player does. That says nothing about the holder or its copy.
            resumes += wasPaused ? 0 : 1;

            // Kubo also ends some responses to several ranges early, so any reader could have a healthy holder scrub its copy.
            if (!wasPaused && !context.RequestHeaders.Range.ToString().Contains(',', StringComparison.Ordinal))
            {
                ContentLog.BrokeOff(logger, download.Root, holder.Peer.ToPeerId(), context.BytesWritten, error.Message);
                holders.Order.MarkFailed(holder);
                if (error is not OperationCanceledException)
                    holders.RequestScrub(holder, download.Location.Root);
            }

            if (range is not var (first, last) || resumes > MaxResumes)
                return false;
            var (next, rest, _) = await client.ResumeAsync(download, etag, (first + context.BytesWritten, last), SilenceTimeout);
            if (next is null || rest is null)
                return false;
            ContentMetrics.Failovers.Add(1);
            (holder, response) = (next, rest);
        }

        return true;
    }

    /// <summary>Copies a body and disposes its response.</summary>
    /// <returns>The failure of the holder, if any, and whether the reader has kept it waiting for long.</returns>
    private async Task<(Exception? Error, bool WasPaused)> CopyAsync(
        RequestContext context, HttpResponseMessage response, (string From, string To)[] replacements)
    {
        using var silence = new Deadline(SilenceTimeout, timeProvider, context.Aborted);
        var replacer = replacements.Length > 0 ? new LinkReplacer(replacements) : null;
        var wasPaused = false;
        try
        {
            await using var body = await response.Content.ReadAsStreamAsync(silence.Token);
            while (await MoveAsync(body, context, replacer, silence.Token))
            {
                silence.Suspend();
                var started = timeProvider.GetTimestamp();
                await context.Output.FlushAsync(context.Aborted);
                wasPaused |= timeProvider.GetElapsedTime(started) >= SilenceTimeout;
                silence.Restart(SilenceTimeout);
            }

            if (replacer is not null)
                await context.Output.FlushAsync(context.Aborted);
            return (null, wasPaused);
        }
        catch (Exception error) when (error is IOException or HttpRequestException or OperationCanceledException)
        {
            context.Aborted.ThrowIfCancellationRequested();
            return (error, wasPaused);
        }
        finally
        {
            response.Dispose();
        }
    }
}
