using System.Net;
using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Ipld;

namespace Cluster.EndToEnd.Tests.Serving;

/// <summary>Three peers with content gateways. The first two hold everything that is added, and the third holds nothing.</summary>
public class ServingFixture : SharedCluster, IDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { AllowAutoRedirect = false }) { Timeout = TimeSpan.FromMinutes(2) };

    public ClusterMember[] Holders => [.. Cluster.Members.Take(2)];

    /// <summary>The peer without copies.</summary>
    public ClusterMember Relay => Cluster.Members[2];

    /// <summary>Whether a Kubo that starts now has no <c>Gateway.NoFetch</c>.</summary>
    public bool KuboFetches { get; set; }

    protected override ClusterBuilder Builder => ClusterBuilder.Peers(3).WithGateway().WithKuboGateway().WithoutRepinning()
        .With(PeerSettings.EnableStats).WithIpfs(new() { ConfigureKubo = ConfigureKubo });

    protected override FactAttribute Requirement => new KuboFactAttribute();

    /// <summary>Adds files, in one directory if there are several, through the first peer. Returns the root.</summary>
    public Task<string> AddAsync(params (string Name, byte[] Data)[] files) => AddAsync("", files);

    /// <summary>Does the same with further parameters, each with an ampersand before it.</summary>
    public async Task<string> AddAsync(string options, params (string Name, byte[] Data)[] files)
    {
        using var body = new MultipartFormDataContent();
        foreach (var (name, data) in files)
            body.Add(new ByteArrayContent(data), "file", name);
        var query = $"replication=2&user-allocations={Holders[0].Id},{Holders[1].Id}{options}"
            + (files.Length > 1 ? "&wrap-with-directory=true" : "");
        using var response = await Holders[0].Peer.Http.PostAsync(new Uri($"add?{query}", UriKind.Relative), body);
        var lines = (await response.Content.ReadAsStringAsync()).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        response.EnsureSuccessStatusCode();
        Assert.Empty(response.TrailingHeaders.SelectMany(trailer => trailer.Value).Where(error => error.Length > 0).ToArray());

        // A sharded add also lists its shards and its cluster DAG, which are DAG-CBOR.
        return lines.Select(line => JsonNode.Parse(line)!["cid"]!.GetValue<string>())
            .Last(cid => Cid.Parse(cid).Codec != Multicodec.DagCbor);
    }

    /// <summary>Sends a target as it is written, with headers in the form "Name: value". Returns when the head has arrived.</summary>
    public async Task<HttpResponseMessage> GetAsync(ClusterMember member, string target, params string[] headers)
    {
        var url = new Uri(member.Peer.Gateway + target, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        using var request = new HttpRequestMessage(HttpMethod.Get, url);
        foreach (var header in headers.Select(line => line.Split(": ", 2)))
            request.Headers.TryAddWithoutValidation(header[0], header[1]);
        return await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }

    /// <summary>Returns the status and the text of a response of the peer without copies.</summary>
    public async Task<string> ReadAsync(string target, params string[] headers)
    {
        using var response = await GetAsync(Relay, target, headers);
        return $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}";
    }

    public async Task<byte[]> DownloadAsync(ClusterMember member, string target)
    {
        using var response = await GetAsync(member, target);
        if (response.StatusCode != HttpStatusCode.OK)
            Assert.Fail($"{member}: {response}\n{await response.Content.ReadAsStringAsync()}\n{Cluster.Logs()}");
        return await response.Content.ReadAsByteArrayAsync();
    }

    /// <summary>Waits until some peers, or all of them, serve a root.</summary>
    public Task WaitUntilServedAsync(string cid, params ClusterMember[] members) => Eventually.HoldsAsync(
        TimeSpan.FromMinutes(2),
        async () =>
        {
            foreach (var member in members.Length > 0 ? members : Cluster.Members)
            {
                using var response = await GetAsync(member, $"/ipfs/{cid}?format=raw");
                if (!response.IsSuccessStatusCode)
                    return $"{member}: {await response.Content.ReadAsStringAsync()}";
            }

            return null;
        },
        Cluster.Logs);

    /// <summary>Waits after a restart until every peer knows that all IPFS daemons are up, so that the next test can add to them.</summary>
    public async Task WaitUntilRecoveredAsync()
    {
        await Cluster.ConnectDaemonsAsync();
        await Cluster.WaitUntilCompleteAsync();
        foreach (var member in Cluster.Members)
        {
            await Eventually.HoldsAsync(
                TimeSpan.FromMinutes(2),
                async () =>
                {
                    var pings = await member.Peer.Http.GetStringAsync(new Uri("monitor/metrics/ping", UriKind.Relative));
                    return Cluster.Members.All(other => pings.Contains(other.Ipfs.Id)) && !pings.Contains("ipfs_down") ? null : pings;
                },
                Cluster.Logs);
        }
    }

    public void Dispose()
    {
        _http.Dispose();
        GC.SuppressFinalize(this);
    }

    protected override async Task PrepareAsync() => await WaitUntilServedAsync(await AddAsync(("first", "first"u8.ToArray())));

    private void ConfigureKubo(JsonNode json)
    {
        json["Gateway"]!["NoFetch"] = !KuboFetches;
        json["Datastore"]!["HashOnRead"] = true;
    }
}
