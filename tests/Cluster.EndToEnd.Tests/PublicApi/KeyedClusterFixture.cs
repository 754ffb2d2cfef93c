using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Cluster.Contracts.Api.V1;
using Cluster.EndToEnd.Tests.Clusters;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;

namespace Cluster.EndToEnd.Tests.PublicApi;

/// <summary>Two peers with an administrator and two users of the role pin. The first peer has TLS.</summary>
public sealed class KeyedClusterFixture : SharedCluster, IDisposable
{
    private readonly Dictionary<string, string> _keys = [];
    private HttpClient? _http;
    private GrpcChannel? _channel;

    public string Address => $"localhost:{Peer.RestPort}";

    private PeerProcess Peer => Cluster.Members[0].Peer;

    private string CertificateFile => Path.Combine(Folder, "certificate.pem");

    protected override ClusterBuilder Builder => ClusterBuilder.Peers(2);

    protected override FactAttribute Requirement => new KuboFactAttribute();

    protected override async Task PrepareAsync()
    {
        await Peer.StopDaemonAsync();
        await EnableTlsAsync();
        await Peer.StartDaemonAsync();
        foreach (var metric in new[] { "ping", "freespace", "tag:group" })
        {
            await Eventually.HoldsAsync(TimeSpan.FromMinutes(2), async () =>
            {
                var metrics = await _http!.GetStringAsync($"https://{Address}/monitor/metrics/{metric}");
                return JsonNode.Parse(metrics)!.AsArray().Count == 2 ? null : metrics;
            }, Cluster.Logs);
        }

        foreach (var (name, role) in new[] { ("root", UserRole.Admin), ("anna", UserRole.Pin), ("ben", UserRole.Pin) })
        {
            var users = new UserService.UserServiceClient(name == "root" ? _channel!.CreateCallInvoker() : As("root"));
            await users.CreateUserAsync(new() { Name = name, Role = role });
            _keys[name] = (await users.CreateKeyAsync(new() { User = name })).Secret;
        }
    }

    public CallInvoker As(string user) => _channel!.Intercept(_ => [new("authorization", $"Bearer {_keys[user]}")]);

    /// <summary>Runs a script in the repository with a user's key, the certificate trusted, and the function ctl.</summary>
    public async Task<string> RunAsync(string user, string script, int exitCode = 0)
    {
        string[] trust = ["SSL_CERT_FILE", "CURL_CA_BUNDLE", "NODE_EXTRA_CA_CERTS", "GRPC_DEFAULT_SSL_ROOTS_FILE_PATH"];
        var ctl = $"ctl() {{ '{PublishedPrograms.Ctl}' --https --no-check-certificate --host /ip4/127.0.0.1/tcp/{Peer.RestPort} \"$@\"; }}";
        string[] arguments =
        [
            .. trust.Select(name => $"{name}={CertificateFile}"), $"CLUSTER_API_KEY={_keys[user]}", $"PEER={Address}", $"FOLDER={Folder}",
            "bash", "-euo", "pipefail", "-c", $"{ctl}\n{script}",
        ];
        var result = await PublishedPrograms.RunAsync("env", arguments);
        Assert.True(result.ExitCode == exitCode, $"exit code {result.ExitCode}: {result.Output}");
        return result.Output;
    }

    public void Dispose()
    {
        _channel?.Dispose();
        _http?.Dispose();
    }

    private async Task EnableTlsAsync()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("localhost");
        var request = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256) { CertificateExtensions = { names.Build() } };
        var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        var keyFile = Path.Combine(Folder, "key.pem");
        await File.WriteAllTextAsync(CertificateFile, certificate.ExportCertificatePem());
        await File.WriteAllTextAsync(keyFile, key.ExportPkcs8PrivateKeyPem());
        await Peer.ConfigureAsync(json =>
        {
            json["api"]!["restapi"]!["ssl_cert_file"] = CertificateFile;
            json["api"]!["restapi"]!["ssl_key_file"] = keyFile;
        });
        var handler = new SocketsHttpHandler();
        handler.SslOptions.RemoteCertificateValidationCallback = (_, sent, _, _) => certificate.Equals(sent);
        _http = new HttpClient(handler) { Timeout = TimeSpan.FromMinutes(3) };
        _channel = GrpcChannel.ForAddress($"https://{Address}", new() { HttpClient = _http });
    }
}

[CollectionDefinition(Name)]
public sealed class KeyedClusterCollection : ICollectionFixture<KeyedClusterFixture>
{
    public const string Name = "two peers with keys";
}
