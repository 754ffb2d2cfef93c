using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Access;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Cluster.Gateway.Json;
using Cluster.Hosting.PublicApi;
using Cluster.Model;
using Google.Protobuf.Collections;
using Libp2p;
using Alert = Cluster.Contracts.V1.Alert;
using PeerInfo = Cluster.Contracts.V1.PeerInfo;

namespace Cluster.Gateway.Rest;

/// <summary>Serves peers, health, metrics and garbage collection.</summary>
internal sealed class PeerEndpoints(ServiceClients peer)
{
    // A valid body has about a hundred bytes.
    private const int MaxBodyBytes = 64 * 1024;

    // A removal includes the drain of a whole peer.
    private static readonly TimeSpan RemovalTimeout = ApiTimeout.Removal.ToTimeSpan();

    public IEnumerable<Route> Routes =>
    [
        new("GET", "/id", Permission.ReadCluster, x => Json(x, "Id", o => peer.Cluster.IdAsync(new IdRequest(), o), static (to, info) => ApiJsonWriter.Write(to, info.ToModel()))),
        new("GET", "/version", Permission.Authenticated, x => Json(x, "Version", o => peer.Cluster.VersionAsync(new Empty(), o), static (to, version) => ApiJsonWriter.WriteVersion(to, version.Version))),
        new("POST", "/peers", Permission.Admin, AddAsync),
        new("DELETE", "/peers/{peer}", Permission.Admin, RemoveAsync),
        new("GET", "/health", Permission.Public, Health),
        new("GET", "/health/graph", Permission.ReadCluster, x => Json(x, "ConnectGraph", o => peer.Cluster.ConnectGraphAsync(new Empty(), o), static (to, graph) => ApiJsonWriter.Write(to, graph.ToModel()))),
        new("GET", "/health/alerts", Permission.ReadCluster, x => Json(x, "Alerts", o => peer.Cluster.AlertsAsync(new Empty(), o), static (to, alerts) => WriteAlerts(to, alerts.Alerts))),
        new("GET", "/health/bandwidth", Permission.ReadCluster, x => Json(x, "Bandwidth", o => peer.Cluster.BandwidthAsync(new Empty(), o), static (to, bandwidth) => ApiJsonWriter.Write(to, bandwidth.ToModel()))),
        new("GET", "/monitor/metrics", Permission.ReadCluster, x => Json(x, "Names", o => peer.Monitor.NamesAsync(new Empty(), o), static (to, names) => ApiJsonWriter.Write(to, names.Names))),
        new("GET", "/monitor/metrics/{name}", Permission.ReadCluster, x => Json(x, "Latest", o => peer.Monitor.LatestAsync(new LatestRequest { Name = x.Parameters["name"] }, o), static (to, latest) => ApiJsonWriter.WriteArray(to, latest.Metrics, static (output, metric) => ApiJsonWriter.Write(output, metric.ToModel())))),
        new("POST", "/ipfs/gc", Permission.Admin, CollectAsync),
    ];

    private static void WriteAlerts(IBufferWriter<byte> output, RepeatedField<Alert> alerts) =>
        ApiJsonWriter.WriteArray(output, alerts, static (to, message) =>
        {
            Model.Alert alert = message.ToModel();
            ApiJsonWriter.Write(to, alert with { TriggeredAt = JsonFields.ToLocalTime(alert.TriggeredAt) });
        });

    private static ValueTask Health(RequestContext exchange)
    {
        exchange.SendEmpty(204, json: true);
        return ValueTask.CompletedTask;
    }

    private async ValueTask Json<T>(RequestContext exchange, string name, Func<Grpc.Core.CallOptions, Grpc.Core.AsyncUnaryCall<T>> send, Action<IBufferWriter<byte>, T> write)
    {
        T response = await peer.UnaryAsync(name, send, ServiceClients.CallDeadline, exchange.Aborted);
        PooledBufferWriter buffer = exchange.Scratch;
        write(buffer, response);
        await exchange.AnswerJsonAsync(200, buffer);
    }

    private async ValueTask AddAsync(RequestContext exchange)
    {
        (bool isObject, string? text) = await ReadPeerAsync(exchange.Body, exchange.Aborted);
        if (!isObject) await exchange.SendErrorAsync(400, "error decoding request body");
        else if (!PeerId.TryParse(text, out PeerId id, out _)) await exchange.SendErrorAsync(400, "error decoding peer_id");
        else
        {
            var request = new PeerAddRequest { Peer = id.ToByteString() };
            PeerInfo added = await peer.UnaryAsync("PeerAdd", o => peer.Cluster.PeerAddAsync(request, o), ServiceClients.CallDeadline, exchange.Aborted);
            PooledBufferWriter buffer = exchange.Scratch;
            ApiJsonWriter.Write(buffer, added.ToModel());
            await exchange.AnswerJsonAsync(200, buffer);
        }
    }

    private async ValueTask RemoveAsync(RequestContext exchange)
    {
        if (!PeerId.TryParse(exchange.Parameters["peer"], out PeerId id, out string error))
        {
            await exchange.SendErrorAsync(400, $"error decoding Peer ID: {GetErrorMessage(exchange.Parameters["peer"], error)}");
            return;
        }

        var request = new PeerRemoveRequest { Peer = id.ToByteString(), Force = exchange.Query.Get("force") == "true" };
        await peer.UnaryAsync("PeerRemove", o => peer.Cluster.PeerRemoveAsync(request, o), RemovalTimeout, exchange.Aborted);
        exchange.SendEmpty(204, json: true);
    }

    /// <summary>Returns the error text of v1.1.6, which reads anything except base58 as a CID.</summary>
    private static string GetErrorMessage(string text, string error) =>
        !text.StartsWith("Qm", StringComparison.Ordinal) && !text.StartsWith('1') && !Ipld.Cid.TryParse(text, out _, out string reason)
            ? $"failed to parse peer ID: {reason}"
            : $"failed to parse peer ID: {error}";

    private async ValueTask CollectAsync(RequestContext exchange)
    {
        bool local = PinEndpoints.IsLocal(exchange);
        ClusterRepoGcResponse collected = await GarbageCollection.RunAsync(peer, local, exchange.Aborted);
        if (local && collected.Peers is [{ Error.Length: > 0 } failed])
        {
            await exchange.SendErrorAsync(500, failed.Error);
            return;
        }

        PooledBufferWriter buffer = exchange.Scratch;
        ApiJsonWriter.Write(buffer, collected.ToModel());
        await exchange.AnswerJsonAsync(200, buffer);
    }

    /// <summary>Reads <c>peer_id</c> from the first JSON value of a body, which must be an object. The rest is ignored.</summary>
    private static async ValueTask<(bool IsObject, string? Peer)> ReadPeerAsync(PipeReader body, CancellationToken cancellationToken)
    {
        ReadResult read = await body.ReadAtLeastAsync(MaxBodyBytes, cancellationToken);
        (bool, string?) found = ReadPeer(read.Buffer.Slice(0, Math.Min(read.Buffer.Length, MaxBodyBytes)));
        body.AdvanceTo(read.Buffer.End);
        return found;
    }

    private static (bool IsObject, string? Peer) ReadPeer(ReadOnlySequence<byte> json)
    {
        try
        {
            var reader = new Utf8JsonReader(json);
            if (!reader.Read()) return (false, null);
            if (reader.TokenType == JsonTokenType.Null) return (true, null);
            if (reader.TokenType != JsonTokenType.StartObject) return (false, null);
            string? peer = null;
            while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
            {
                bool isPeerId = string.Equals(reader.GetString(), "peer_id", StringComparison.OrdinalIgnoreCase);
                reader.Read();
                if (!isPeerId) reader.Skip();
                else if (reader.TokenType == JsonTokenType.String) peer = reader.GetString();
                else if (reader.TokenType != JsonTokenType.Null) return (false, null);
            }

            return (reader.TokenType == JsonTokenType.EndObject, peer);
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return (false, null);
        }
    }
}
