using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Cluster.Gateway.Rest;
using Cluster.Model;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using PeerInfo = Cluster.Contracts.V1.PeerInfo;
using RepoGc = Cluster.Contracts.V1.RepoGc;
using RepoGcKey = Cluster.Contracts.V1.RepoGcKey;

namespace Cluster.Gateway.IpfsProxy;

/// <summary><c>repo/stat</c> and <c>repo/gc</c> on the IPFS daemons of all peers.</summary>
internal sealed class RepoCommands(ServiceClients peer, ILogger logger)
{
    private static readonly TimeSpan StatTimeout = TimeSpan.FromSeconds(15);

    /// <summary>Responds with the sums over all peers. Peers that fail are left out.</summary>
    public async ValueTask StatAsync(RequestContext exchange)
    {
        PeerInfo local = await peer.UnaryAsync("Id", o => peer.Cluster.IdAsync(new IdRequest(), o), ServiceClients.CallDeadline, exchange.Aborted);
        PeerRepoStatResponse?[] stats = await Task.WhenAll(local.ClusterPeers.Append(local.Id).Distinct().Select(id => StatAsync(id, exchange.Aborted)));
        ulong size = 0, max = 0;
        foreach (PeerRepoStatResponse? stat in stats)
        {
            size += stat?.RepoSize ?? 0;
            max += stat?.StorageMax ?? 0;
        }

        PooledBufferWriter buffer = exchange.Scratch;
        var json = new GoJsonWriter(buffer);
        json.Raw("{\"RepoSize\":"u8);
        json.Number(size);
        json.Raw(",\"StorageMax\":"u8);
        json.Number(max);
        // JavaScript clients fail without these. The daemon too sends them empty when only sizes are known.
        json.Raw(",\"NumObjects\":0,\"RepoPath\":\"\",\"Version\":\"\"}"u8);
        json.Flush();
        await exchange.SendAsync(200, ProxyResponses.Json, buffer);
    }

    /// <summary>Collects garbage on all peers and streams the removed CIDs.</summary>
    public async ValueTask CollectAsync(RequestContext exchange)
    {
        bool streamsErrors = exchange.Query.GetFlag("stream-errors") ?? false;
        exchange.ResponseHeaders["Trailer"] = "X-Stream-Error";
        ClusterRepoGcResponse collected = await GarbageCollection.RunAsync(peer, local: false, exchange.Aborted);
        using ChunkedResponseBody body = exchange.PrepareStream();
        exchange.StartStream();
        var errors = new List<string>();
        foreach (RepoGc gc in collected.Peers)
        {
            foreach (RepoGcKey key in gc.Keys)
            {
                WriteKey(body.Buffer, key, streamsErrors);
                if (!streamsErrors && key.Error.Length > 0) errors.Add(key.Error + ";");
                if (body.ShouldFlush) await body.FlushAsync(exchange.Aborted);
            }
        }

        await body.EndAsync(errors.Count == 0 ? [] : [new("X-Stream-Error", string.Join(' ', errors))], exchange.Aborted);
        exchange.Count(body.Sent);
    }

    private static void WriteKey(PooledBufferWriter buffer, RepoGcKey key, bool withError)
    {
        var json = new GoJsonWriter(buffer);
        json.Raw("{\"Key\":"u8);
        if (key.Key.IsEmpty) json.Null();
        else
        {
            json.Raw("{\"/\":"u8);
            json.Cid(key.Key.Span);
            json.Raw((byte)'}');
        }

        if (withError && key.Error.Length > 0)
        {
            json.Raw(",\"Error\":"u8);
            json.String(key.Error);
        }

        json.Raw("}\n"u8);
        json.Flush();
    }

    private async Task<PeerRepoStatResponse?> StatAsync(ByteString id, CancellationToken cancellationToken)
    {
        try
        {
            var request = new PeerRequest { Peer = id };
            return await peer.UnaryAsync("RepoStat", o => peer.Network.RepoStatAsync(request, o), StatTimeout, cancellationToken);
        }
        catch (RpcException error) when (!cancellationToken.IsCancellationRequested)
        {
            GatewayLog.RepoStatFailed(logger, System.Text.Encoding.ASCII.GetString(PeerIdTextCache.GetText(id.Span)), error.Status.Detail);
            return null;
        }
    }
}
