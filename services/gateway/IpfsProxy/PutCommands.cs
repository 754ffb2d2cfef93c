using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Text.Json;
using Cluster.Contracts;
using Cluster.Gateway.Adder;
using Cluster.Gateway.Http;
using Cluster.Gateway.Rest;
using Cluster.IpfsUploads;
using Cluster.Model;
using Grpc.Core;
using Ipld;
using Microsoft.AspNetCore.Http.Features;

namespace Cluster.Gateway.IpfsProxy;

/// <summary><c>block/put</c> and <c>dag/put</c> with <c>pin=true</c>: the IPFS daemon makes the blocks, the cluster adds them.</summary>
internal sealed class PutCommands(IpfsRpcClient daemon, StoredBlockAdder adder)
{
    private const string StreamError = "X-Stream-Error";

    // A line holds one CID; identity CIDs contain their data.
    private const int MaxLineBytes = 4 * 1024 * 1024;

    public static bool Pins(RequestContext exchange) => exchange.Query.GetFlag("pin") ?? false;

    public ValueTask PutBlockAsync(RequestContext exchange) => PutAsync(exchange, isDag: false);

    public ValueTask PutDagAsync(RequestContext exchange) => PutAsync(exchange, isDag: true);

    private async ValueTask PutAsync(RequestContext exchange, bool isDag)
    {
        using var open = adder.BeginRequest();
        await exchange.BeginUploadAsync();
        string query = GoQuery.Parse(exchange.Target.Query).Set("pin", "false").ToString();
        using var request = new HttpRequestMessage(new HttpMethod(exchange.Method), daemon.GetUri($"{exchange.Target.RawPath}?{query}"));
        if (exchange.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody != false) request.Content = new StreamContent(exchange.Body.AsStream(leaveOpen: true));
        ForwardedHeaders.Copy(exchange, request);
        HttpResponseMessage response;
        try
        {
            response = await daemon.Http.SendAsync(request, exchange.Aborted);
        }
        catch (HttpRequestException error)
        {
            throw new ProxyException(500, error.InnerException?.Message ?? error.Message, error);
        }

        using (response)
        {
            if (response.StatusCode == HttpStatusCode.OK) await PinAllAsync(exchange, response, isDag);
            else await RelayAsync(exchange, response);
        }
    }

    /// <summary>Passes an error response of the IPFS daemon on.</summary>
    public static async ValueTask RelayAsync(RequestContext exchange, HttpResponseMessage response)
    {
        using var body = new PooledBufferWriter();
        using (Stream source = await response.Content.ReadAsStreamAsync(exchange.Aborted))
        {
            int read;
            while (body.Length < MaxLineBytes && (read = await source.ReadAsync(body.GetMemory(4096), exchange.Aborted)) > 0) body.Advance(read);
        }

        await exchange.SendAsync((int)response.StatusCode, response.Content.Headers.ContentType?.ToString() ?? ProxyResponses.Json, body);
    }

    /// <summary>Pins each CID that the daemon reports. Errors of pins and of the daemon are reported in the trailer, after the CIDs that were
    /// stored.</summary>
    private async ValueTask PinAllAsync(RequestContext exchange, HttpResponseMessage response, bool isDag)
    {
        exchange.ResponseHeaders["Trailer"] = StreamError;
        exchange.StartStream();
        var errors = new List<KeyValuePair<string, string>>();
        using ChunkedResponseBody body = exchange.PrepareStream();
        var stored = new List<(Cid Cid, long Size)>();
        PipeReader lines = PipeReader.Create(await response.Content.ReadAsStreamAsync(exchange.Aborted));
        try
        {
            while (await ReadLineAsync(lines, exchange.Aborted) is { } line)
            {
                if (stored.Count == UploadDeclarations.MaxRoots)
                {
                    errors.Add(new(StreamError, $"a request can pin at most {UploadDeclarations.MaxRoots} blocks: send the others in another one"));
                    break;
                }

                stored.Add(Parse(line, isDag));
            }

            if (response.TrailingHeaders.NonValidated.TryGetValues(StreamError, out var reported))
                foreach (string error in reported) errors.Add(new(StreamError, error));
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or CidFormatException or HttpRequestException or IOException && !exchange.Aborted.IsCancellationRequested)
        {
            errors.Add(new(StreamError, $"the response of the IPFS daemon cannot be read: {error.Message}"));
        }
        finally
        {
            await lines.CompleteAsync();
        }

        // Only now: dag/put reports a CID before it stores the block.
        if (stored.Count > 0 && await AddAsync(exchange, [.. stored.Select(block => block.Cid)]) is { } failure)
            errors.Insert(0, new(StreamError, failure));
        foreach ((Cid cid, long size) in stored)
        {
            Write(body.Buffer, cid, size, isDag);
            if (body.ShouldFlush) await body.FlushAsync(exchange.Aborted);
        }

        await body.EndAsync(errors, exchange.Aborted);
        exchange.Count(body.Sent);
    }

    /// <summary>Returns the error text for the client, or null.</summary>
    private async ValueTask<string?> AddAsync(RequestContext exchange, IReadOnlyList<Cid> cids)
    {
        try
        {
            await adder.AddAsync(exchange, cids);
            return null;
        }
        catch (Exception error) when (error is RpcException or AddException && !exchange.Aborted.IsCancellationRequested)
        {
            exchange.SetCause(error.GetCause());
            return error is RpcException rpc ? RestErrors.MessageFor(rpc) : error.Message;
        }
    }

    private static async ValueTask<byte[]?> ReadLineAsync(PipeReader reader, CancellationToken cancellationToken)
    {
        while (true)
        {
            ReadResult read = await reader.ReadAsync(cancellationToken);
            ReadOnlySequence<byte> buffer = read.Buffer;
            SequencePosition? end = buffer.PositionOf((byte)'\n');
            if (end is { } position)
            {
                byte[] line = buffer.Slice(0, position).ToArray();
                reader.AdvanceTo(buffer.GetPosition(1, position));
                if (line.AsSpan().Trim(" \r\t"u8).IsEmpty) continue;
                return line;
            }

            if (read.IsCompleted)
            {
                byte[] rest = buffer.ToArray();
                reader.AdvanceTo(buffer.End);
                return rest.AsSpan().Trim(" \r\t"u8).IsEmpty ? null : rest;
            }

            if (buffer.Length > MaxLineBytes) throw new InvalidOperationException($"a line has more than {MaxLineBytes} bytes");
            reader.AdvanceTo(buffer.Start, buffer.End);
        }
    }

    /// <summary>Reads <c>{"Key":"…","Size":…}</c> or <c>{"Cid":{"/":"…"}}</c>.</summary>
    private static (Cid Cid, long Size) Parse(byte[] line, bool isDag)
    {
        using JsonDocument document = JsonDocument.Parse(line);
        JsonElement root = document.RootElement;
        JsonElement text = isDag ? root.GetProperty("Cid").GetProperty("/") : root.GetProperty("Key");
        return (Cid.Parse(text.GetString() ?? ""), !isDag && root.TryGetProperty("Size", out JsonElement size) ? size.GetInt64() : 0);
    }

    private static void Write(PooledBufferWriter buffer, Cid cid, long size, bool isDag)
    {
        var json = new GoJsonWriter(buffer);
        json.Raw(isDag ? "{\"Cid\":{\"/\":"u8 : "{\"Key\":"u8);
        json.Cid(cid.Bytes);
        if (isDag) json.Raw("}}\n"u8);
        else
        {
            json.Raw(",\"Size\":"u8);
            json.Number(size);
            json.Raw("}\n"u8);
        }

        json.Flush();
    }
}
