using System.Net;
using Cluster.Contracts;
using Cluster.Gateway.Adder;
using Cluster.Gateway.Http;
using Cluster.Gateway.Rest;
using Cluster.Model;
using Grpc.Core;
using Ipld;

namespace Cluster.Gateway.IpfsProxy;

/// <summary>
/// <c>dag/import</c>: the IPFS daemon stores the blocks, and the cluster adds the DAG of each root from there. So blocks of earlier
/// imports complete a DAG, as in Kubo.
/// </summary>
internal sealed class DagImportCommand(IpfsRpcClient daemon, StoredBlockAdder adder, PinCommands pins)
{
    private const string StreamError = "X-Stream-Error";
    private const int MaxResponseBytes = 64 * 1024;

    /// <summary>Returns whether a request pins its roots. With <c>local-only</c>, Kubo imports a partial DAG and pins nothing.</summary>
    public static bool Pins(RequestContext exchange) =>
        exchange.Method == "POST" && exchange.Query.GetFlag("pin-roots") != false && exchange.Query.GetFlag("local-only") != true;

    public async ValueTask ImportAsync(RequestContext exchange)
    {
        if (!MultipartReader.TryGetBoundary(exchange.RequestHeaders.ContentType, out string boundary, out string error))
            throw new ProxyException(400, $"error reading request: {error}");
        using var open = adder.BeginRequest();
        await exchange.BeginUploadAsync();
        using var files = new CarFilesContent(exchange.Body.AsStream(leaveOpen: true), boundary, exchange.ReserveMessage);
        if (await StoreAsync(exchange, files) is not { } statistics)
            return;

        using ChunkedResponseBody body = exchange.PrepareStream();
        string? firstFailure = null;
        foreach (Cid root in files.Roots)
        {
            string? failure = await AddAsync(exchange, root);
            firstFailure ??= failure;
            Write(body.Buffer, root, failure ?? "");
        }

        body.Buffer.Append(statistics);
        exchange.ResponseHeaders["X-Chunked-Output"] = "1";
        exchange.ResponseHeaders["Trailer"] = StreamError;
        exchange.StartStream();
        await body.EndAsync(firstFailure is null ? [] : [new(StreamError, $"could not pin all roots: {firstFailure}")], exchange.Aborted);
        exchange.Count(body.Sent);
    }

    private static void Write(PooledBufferWriter buffer, Cid root, string error)
    {
        var json = new GoJsonWriter(buffer);
        json.Raw("{\"Root\":{\"Cid\":{\"/\":"u8);
        json.Cid(root.Bytes);
        json.Raw("},\"PinErrorMsg\":"u8);
        json.String(error);
        json.Raw("}}\n"u8);
        json.Flush();
    }

    /// <summary>Returns the output of the IPFS daemon, or null after its error was passed on.</summary>
    private async Task<byte[]?> StoreAsync(RequestContext exchange, CarFilesContent files)
    {
        GoQuery query = GoQuery.Parse(exchange.Target.Query).Set("pin-roots", "false");
        using HttpRequestMessage request = daemon.CreateCommand(exchange, $"dag/import?{query}");
        request.Content = files;
        files.Headers.TryAddWithoutValidation("Content-Type", exchange.RequestHeaders.ContentType.ToString());
        try
        {
            using HttpResponseMessage response = await daemon.Http.SendAsync(request, exchange.Aborted);
            if (response.StatusCode != HttpStatusCode.OK)
            {
                await PutCommands.RelayAsync(exchange, response);
                return null;
            }

            await response.Content.LoadIntoBufferAsync(MaxResponseBytes, exchange.Aborted);
            return response.TrailingHeaders.NonValidated.TryGetValues(StreamError, out var errors)
                ? throw new ProxyException(500, errors.ToString())
                : await response.Content.ReadAsByteArrayAsync(exchange.Aborted);
        }
        catch (Exception error) when (error is HttpRequestException or MultipartException or CarException or FormatException)
        {
            throw new ProxyException(500, $"import failed: {error.GetBaseException().Message}", error);
        }
    }

    /// <summary>Returns the error text for the client, or null.</summary>
    private async Task<string?> AddAsync(RequestContext exchange, Cid root)
    {
        try
        {
            await adder.AddDagAsync(exchange, root, pins.GetKeptOptions(await pins.FindClaimAsync(root, exchange.Aborted)));
            return null;
        }
        catch (Exception error) when (error is RpcException or AddException && !exchange.Aborted.IsCancellationRequested)
        {
            exchange.SetCause(error.GetCause());
            return error is RpcException rpc ? RestErrors.MessageFor(rpc) : error.Message;
        }
    }
}
