using System.Net;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Adder;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Cluster.Hosting.Workers;
using Ipld;
using KuboRpc;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.IpfsProxy;

/// <summary>Adds blocks that the IPFS daemon has encoded and stored to the cluster, so that they get the copies of any other add.</summary>
internal sealed class StoredBlockAdder(ServiceClients peer, IpfsRpcClient daemon, ExportGuard exports, ILogger logger)
{
    private static readonly AddParameters Parameters = new() { Options = Model.PinOptions.Default, Car = true };

    /// <inheritdoc cref="OpenUploadList.BeginRequest"/>
    public IDisposable BeginRequest() => peer.OpenUploads.BeginRequest(peer.Time);

    /// <summary>Sends the blocks to the allocated peers, and pins each.</summary>
    /// <exception cref="AddException">A block is gone, or has too few copies.</exception>
    public async Task AddAsync(RequestContext exchange, IReadOnlyList<Cid> cids)
    {
        await using var producer = new DagProducer(peer, Parameters, logger) { Roots = cids };
        foreach (Cid cid in cids)
        {
            ReadOnlyMemory<byte> data = await ReadAsync(exchange, cid);
            await producer.WriteAsync(new IpldBlock(cid, data, (ulong)data.Length), exchange.Aborted);
        }

        await producer.FinishAsync(exchange.Aborted);
        exchange.ReportExisting(producer.Session.Existing);
    }

    /// <summary>Sends a whole DAG to the allocated peers, and pins its root.</summary>
    /// <exception cref="AddException">The IPFS daemon lacks a block, or there are too few copies.</exception>
    public async Task AddDagAsync(RequestContext exchange, Cid root, Model.PinOptions options)
    {
        if (await exports.FindObstacleAsync(exchange, root) is { } obstacle)
            throw new AddException(obstacle);
        using var deadline = new Deadline(ServiceClients.CollectionDeadline, peer.Time, exchange.Aborted);
        await using var producer = new DagProducer(peer, new AddParameters { Options = options }, logger) { Roots = [root] };
        using HttpRequestMessage request = daemon.CreateCommand(exchange, $"dag/export?arg={root}&offline=true");
        try
        {
            using HttpResponseMessage response = await daemon.Http.SendAsync(request, deadline.Token);
            if (!response.IsSuccessStatusCode)
                throw new IOException((await response.Content.ReadAsStringAsync(deadline.Token)).Trim());
            Stream content = await response.Content.ReadAsStreamAsync(deadline.Token);
            using CarReader car = await CarReader.OpenAsync(content, acceptVersion2: false, deadline.Token);
            while (await car.ReadBlockAsync(deadline.Token) is var (cid, data))
                await producer.WriteAsync(new IpldBlock(cid, data, (ulong)data.Length), deadline.Token);
            if (response.TrailingHeaders.NonValidated.TryGetValues("X-Stream-Error", out var errors))
                throw new IOException(errors.ToString());
        }
        catch (Exception error) when (error is HttpRequestException or IOException or CarException or CidFormatException)
        {
            throw new AddException($"could not read the whole DAG back by dag/export: {error.Message}", error);
        }

        await producer.FinishAsync(deadline.Token);
        exchange.ReportExisting(producer.Session.Existing);
    }

    private async Task<ReadOnlyMemory<byte>> ReadAsync(RequestContext exchange, Cid cid)
    {
        using var either = new Deadline(ServiceClients.CallDeadline, peer.Time, exchange.Aborted);
        using HttpRequestMessage request = daemon.CreateCommand(exchange, $"block/get?arg={cid}&offline=true");
        try
        {
            using HttpResponseMessage response = await daemon.Http.SendAsync(request, either.Token);
            if (response.StatusCode is HttpStatusCode.Forbidden or HttpStatusCode.Unauthorized)
            {
                // The client's credentials may allow nothing but its own command.
                var wanted = new GetBlockRequest { Cid = cid.ToByteString() };
                return (await peer.Connector.GetBlockAsync(wanted, cancellationToken: either.Token)).Data.Memory;
            }

            await response.EnsureSuccessStatusCode().Content.LoadIntoBufferAsync(KuboClient.MaxBlockSize, either.Token);
            return await response.Content.ReadAsByteArrayAsync(either.Token);
        }
        catch (Exception error) when (error is HttpRequestException or IOException || either.HasExpired)
        {
            throw new AddException($"could not read {cid} back from the IPFS daemon, send it again: {error.Message}", error);
        }
    }
}
