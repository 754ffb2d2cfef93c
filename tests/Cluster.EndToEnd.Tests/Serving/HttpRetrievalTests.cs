using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.EndToEnd.Tests.Content;
using Cluster.Testing.LocalIpfs;

namespace Cluster.EndToEnd.Tests.Serving;

public sealed class HttpRetrievalTests
{
    [KuboFact]
    public async Task Kubo_fetches_a_pin_over_HTTP_2_after_the_certificate_was_renewed()
    {
        using var ports = PortReservation.Take();
        using var certificate = new TestCertificate();
        var (url, file) = ($"https://127.0.0.1:{ports.First}", IpfsContent.CreateFile(700_000));
        await using var ipfs = await IpfsDaemon.StartAsync(new()
        {
            ConfigureKubo = json =>
            {
                json["Addresses"]!["Gateway"] = $"/ip4/127.0.0.1/tcp/{ports.First + 1}";
                json["Gateway"]!["NoFetch"] = true;

                // The reader can then get the blocks only from the content gateway.
                json["Bitswap"] = new JsonObject { ["ServerEnabled"] = false };
            },
        });
        await using var peer = await ClusterBuilder.DefaultPeers().With(json => json["api"]!["content"] = new JsonObject
        {
            ["listen_multiaddress"] = $"/ip4/127.0.0.1/tcp/{ports.First}",
            ["public_url"] = url,
            ["serve"] = "blocks",
            ["ssl_cert_file"] = certificate.CertificatePath,
            ["ssl_key_file"] = certificate.KeyPath,
        }).StartPeerAsync(ipfs.ApiMultiaddress);
        var cid = await ipfs.AddFileAsync(file);
        (await peer.Http.PostAsync(new Uri($"pins/{cid}", UriKind.Relative), null)).EnsureSuccessStatusCode().Dispose();

        certificate.Renew();
        using var http = new HttpClient(certificate.CreateHandler());
        await Eventually.HoldsAsync(TimeSpan.FromMinutes(2), FindFailureAsync, () => peer.Log);
        await using var reader = await IpfsDaemon.StartAsync(new()
        {
            Routing = "delegated",
            TrustedCertificates = certificate.CertificatePath,
            ConfigureKubo = json =>
            {
                json["Routing"]!["DelegatedRouters"] = new JsonArray(url);
                json["Provide"]!["Enabled"] = false;
                json["HTTPRetrieval"] = new JsonObject { ["Enabled"] = true };
            },
        });
        await reader.CallAsync($"pin/add?arg={cid}&timeout=90s");

        Assert.True(await reader.HasFileAsync(cid, file));
        Assert.Contains("loaded the changed TLS files", peer.Log);

        async Task<string?> FindFailureAsync()
        {
            try
            {
                var providers = await http.GetStringAsync(new Uri($"{url}/routing/v1/providers/{cid}"));
                return providers.Contains("/tls/http") ? null : providers;
            }
            catch (HttpRequestException error) when (error.HttpRequestError == HttpRequestError.SecureConnectionError)
            {
                return "the gateway still shows its old certificate";
            }
        }
    }
}
