using System.Text;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Cluster.Gateway.PublicApi.Waits;
using Cluster.Gateway.Rest;
using Cluster.Hosting.PublicApi;
using Google.Protobuf;
using Grpc.Core;
using Retries;

namespace Cluster.Gateway.IpfsProxy;

/// <summary>
/// Holds back the response to a pin until some peer has the content, as Kubo does. The tracker of an upper cluster gives a pin up when it
/// sees no progress, so the progress of the holders is passed on in Kubo's format. For one request.
/// </summary>
internal sealed class FirstCopyWait(ServiceClients peer, RequestContext exchange) : IDisposable
{
    private const string StreamError = "X-Stream-Error";

    private static readonly Backoff Polls = new(TimeSpan.FromMilliseconds(5), TimeSpan.FromMilliseconds(500), Factor: 1.5);

    /// <summary>A pin that is done sooner gets the plain response of v1.1.6.</summary>
    private static readonly TimeSpan ProgressDelay = TimeSpan.FromMilliseconds(500);

    private readonly bool _showsProgress = exchange.Query.GetFlag("progress") ?? false;
    private readonly TimeSpan _timeout = ParseTimeout(exchange.Query.Get("timeout"));
    private readonly long _started = peer.Time.GetTimestamp();
    private readonly Dictionary<string, Fetch> _fetches = [];
    private (long Blocks, long Bytes) _shown;
    private ChunkedResponseBody? _body;

    /// <summary>Waits for a copy of each pin, and responds.</summary>
    /// <param name="pins">The pins to wait for.</param>
    /// <param name="finishAsync">Completes the command after the wait, and returns the CIDs of its response.</param>
    public async Task RespondAsync(IEnumerable<ByteString> pins, Func<Task<IEnumerable<ByteString>>> finishAsync)
    {
        IEnumerable<ByteString> result;
        try
        {
            await WaitAsync([.. pins.Select(ApiFields.FormatCid)]);
            result = await finishAsync();
        }
        catch (Exception error) when (_body is not null && error is ProxyException or RpcException)
        {
            await EndAsync([new(StreamError, error is RpcException call ? RestErrors.MessageFor(call) : error.Message)]);
            return;
        }

        if (_body is null)
        {
            await ProxyResponses.SendPinsAsync(exchange, result);
            return;
        }

        ProxyResponses.WritePins(_body.Buffer, result);
        _body.Buffer.Append((byte)'\n');
        await EndAsync([]);
    }

    public void Dispose() => _body?.Dispose();

    private static TimeSpan ParseTimeout(string text) => text.Length == 0 ? TimeSpan.MaxValue
        : Model.GoDuration.TryParse(text, out var duration, out var error) ? duration.ToTimeSpan()
        : throw new ProxyException(400, error);

    private async Task WaitAsync(List<string> pending)
    {
        var reader = new PinStatusReader(peer);
        for (var interval = Polls.First; ; interval = Polls.Next(interval))
        {
            var statuses = await reader.ReadAsync(pending, wait: null, exchange.Aborted);
            var elapsed = peer.Time.GetElapsedTime(_started);
            var missing = statuses.Values.Where(static status => status.GoodCopies == 0).ToList();
            if (missing.Count == 0)
                return;
            missing.ForEach(status => Follow(status, elapsed));
            pending = missing.ConvertAll(static status => status.Cid);
            if (_showsProgress && elapsed >= ProgressDelay)
                await ShowProgressAsync();
            await Task.Delay(interval, peer.Time, exchange.Aborted);
        }
    }

    /// <summary>Notes the progress of a pin without a copy, or ends the wait for it.</summary>
    private void Follow(PinStatus status, TimeSpan elapsed)
    {
        if (!status.Found)
            throw new ProxyException(500, $"{status.Cid} was unpinned before a peer had it");
        var fetch = _fetches.GetValueOrDefault(status.Cid, new(0, 0, elapsed));
        var hasFailed = status.Copies.Count > 0 && status.Copies.All(static copy => copy.State == PinCopyState.Failed);
        _fetches[status.Cid] = fetch = new(
            status.Copies.Select(static copy => copy.FetchedBlocks).Append(fetch.Blocks).Max(),
            status.Copies.Select(static copy => copy.FetchedBytes).Append(fetch.Bytes).Max(),
            hasFailed ? fetch.HopefulAt : elapsed);
        var reason = status.Error.Length > 0 ? status.Error
            : elapsed - fetch.HopefulAt >= CopyTimeouts.ErrorDelay ? status.Copies[0].Error
            : elapsed >= _timeout ? "context deadline exceeded"
            : null;
        if (reason is not null)
            throw new ProxyException(500, $"no peer has {status.Cid}, which stays in the pinset: {reason}");
    }

    private async Task ShowProgressAsync()
    {
        var total = (Blocks: _fetches.Values.Sum(static fetch => fetch.Blocks), Bytes: _fetches.Values.Sum(static fetch => fetch.Bytes));
        if (total == _shown)
            return;
        _shown = total;
        if (_body is null)
        {
            _body = exchange.PrepareStream();
            exchange.ResponseHeaders["X-Chunked-Output"] = "1";
            exchange.ResponseHeaders["Trailer"] = StreamError;
            exchange.StartStream();
        }

        var line = FormattableString.Invariant($"{{\"Progress\":{total.Blocks},\"Bytes\":{total.Bytes}}}\n");
        _body.Buffer.Append(Encoding.ASCII.GetBytes(line));
        await _body.FlushAsync(exchange.Aborted);
    }

    private async Task EndAsync(KeyValuePair<string, string>[] trailers)
    {
        await _body!.EndAsync(trailers, exchange.Aborted);
        exchange.Count(_body.Sent);
    }

    /// <summary>The most that any holder of a pin has fetched, and the last time at which not all of them had failed.</summary>
    private readonly record struct Fetch(long Blocks, long Bytes, TimeSpan HopefulAt);
}
