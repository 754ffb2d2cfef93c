using System.Diagnostics;
using System.Globalization;
using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using System.Threading.Channels;
using Cluster.Testing.LocalIpfs;

namespace Cluster.EndToEnd.Tests.Consul;

/// <summary>Consul's own agent on loopback: the only server of its datacenter, with a data folder of its own. It ends with this process.</summary>
internal sealed class ConsulServer : IAsyncDisposable
{
    /// <summary>Kills the agent when standard input ends.</summary>
    private const string EndWithInput = "exec 3<&0; \"$@\" 3<&- & agent=$!; (cat <&3; kill -KILL $agent) >/dev/null 2>&1 & exec 3<&-; wait $agent";

    private static readonly TimeSpan startLimit = TimeSpan.FromMinutes(1);

    private readonly string _folder = Directory.CreateTempSubdirectory("consul-").FullName;
    private readonly PortReservation _ports = PortReservation.Take();
    private readonly JsonObject _configuration;
    private readonly StringBuilder _log = new();
    private readonly Channel<string> _lines = Channel.CreateUnbounded<string>();
    private Process? _process;

    private ConsulServer() => _configuration = new JsonObject
    {
        ["server"] = true,
        ["bootstrap_expect"] = 1,
        ["node_name"] = "node",
        ["data_dir"] = Path.Combine(_folder, "data"),
        ["bind_addr"] = "127.0.0.1",
        ["client_addr"] = "127.0.0.1",
        ["log_level"] = "debug",
        // It would ask the makers for newer versions.
        ["disable_update_check"] = true,
        ["performance"] = new JsonObject { ["raft_multiplier"] = 1 },
        ["ports"] = new JsonObject { ["http"] = _ports.First, ["https"] = -1, ["dns"] = -1, ["serf_wan"] = -1, ["serf_lan"] = _ports.First + 1, ["server"] = _ports.First + 2 },
    };

    /// <summary>Variables with which a peer uses this agent.</summary>
    public Dictionary<string, string> Variables { get; } = new(StringComparer.Ordinal);

    /// <summary>A client with all rights.</summary>
    public HttpClient Http { get; private set; } = new();

    private string Address => Variables["CLUSTER_CONSUL_ADDR"];

    public static async Task<ConsulServer> StartAsync()
    {
        var server = new ConsulServer();
        server.Variables["CLUSTER_CONSUL_ADDR"] = $"http://127.0.0.1:{server._ports.First}";
        return await server.ConnectAsync(new SocketsHttpHandler());
    }

    /// <summary>An agent that denies everything without a token. The peers' token has the rights that the manual names.</summary>
    public static async Task<ConsulServer> StartWithTokensAsync()
    {
        const string master = "6ae1a3b4-7c8c-4a1e-8d5c-0f3f5a4e9b21";
        var server = new ConsulServer();
        server.Variables["CLUSTER_CONSUL_ADDR"] = $"127.0.0.1:{server._ports.First}";
        server._configuration["acl"] = new JsonObject
        {
            ["enabled"] = true,
            ["default_policy"] = "deny",
            ["tokens"] = new JsonObject { ["master"] = master, ["agent"] = master },
        };
        await server.ConnectAsync(new SocketsHttpHandler(), master);
        await server.PutAsync("acl/policy", new JsonObject
        {
            ["Name"] = "ipfs-cluster",
            ["Rules"] = """service_prefix "ipfs-cluster-" { policy = "write" } node_prefix "" { policy = "read" }""",
        });
        var token = await server.PutAsync("acl/token", new JsonObject { ["Policies"] = new JsonArray(new JsonObject { ["Name"] = "ipfs-cluster" }) });
        server.Variables["CONSUL_HTTP_TOKEN"] = token!["SecretID"]!.GetValue<string>();
        return server;
    }

    /// <summary>An agent that speaks to holders of a certificate only; all certificates are made by Consul's own commands.</summary>
    public static async Task<ConsulServer> StartWithTlsAsync()
    {
        var server = new ConsulServer();
        foreach (var arguments in new[] { "tls ca create", "tls cert create -server", "tls cert create -client" })
        {
            var (code, output) = await PublishedPrograms.RunAsync("consul", arguments.Split(' '), server._folder);
            Assert.True(code == 0, output);
        }

        server._configuration["ca_file"] = server.Variables["CONSUL_CACERT"] = Path.Combine(server._folder, "consul-agent-ca.pem");
        server._configuration["cert_file"] = Path.Combine(server._folder, "dc1-server-consul-0.pem");
        server._configuration["key_file"] = Path.Combine(server._folder, "dc1-server-consul-0-key.pem");
        server._configuration["verify_incoming"] = true;
        // By default, Consul closes a connection whose handshake takes five seconds, which can happen on a busy machine.
        server._configuration["limits"] = new JsonObject { ["https_handshake_timeout"] = "1m" };
        (server._configuration["ports"]!["https"], server._configuration["ports"]!["http"]) = (server._ports.First, -1);
        server.Variables["CLUSTER_CONSUL_ADDR"] = $"https://127.0.0.1:{server._ports.First}";
        server.Variables["CONSUL_CLIENT_CERT"] = Path.Combine(server._folder, "dc1-client-consul-0.pem");
        server.Variables["CONSUL_CLIENT_KEY"] = Path.Combine(server._folder, "dc1-client-consul-0-key.pem");

        var handler = new SocketsHttpHandler();
        handler.SslOptions.CertificateChainPolicy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        handler.SslOptions.CertificateChainPolicy.CustomTrustStore.ImportFromPemFile(server.Variables["CONSUL_CACERT"]);
        handler.SslOptions.ClientCertificates = [X509Certificate2.CreateFromPemFile(server.Variables["CONSUL_CLIENT_CERT"], server.Variables["CONSUL_CLIENT_KEY"])];
        return await server.ConnectAsync(handler);
    }

    /// <summary>Starts the agent again after <see cref="KillAsync"/>, with or without what it knew.</summary>
    public async Task RestartAsync(bool withData)
    {
        if (!withData)
            Directory.Delete(Path.Combine(_folder, "data"), recursive: true);
        await StartProcessAsync();
    }

    public async Task KillAsync()
    {
        if (_process is not { } process)
            return;
        process.StandardInput.Close();
        await process.WaitForExitAsync();
        process.Dispose();
        _process = null;
    }

    /// <summary>Changes something by Consul's API and returns the answer.</summary>
    public async Task<JsonNode?> PutAsync(string path, JsonNode? content = null)
    {
        using var body = new StringContent(content?.ToJsonString() ?? "", new MediaTypeHeaderValue("application/json"));
        using var response = await Http.PutAsync(new Uri(path, UriKind.Relative), body);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{path}: {response.StatusCode} {text}");
        return JsonNode.Parse(text);
    }

    /// <summary>Watches a list by blocking queries until it fulfils a condition.</summary>
    public async Task WatchAsync(string path, Func<JsonArray, bool> condition, TimeSpan limit)
    {
        using var deadline = new CancellationTokenSource(limit);
        var last = "";
        var index = "0";
        try
        {
            while (true)
            {
                using var response = await Http.GetAsync(new Uri($"{path}?index={index}&wait=5m", UriKind.Relative), deadline.Token);
                last = await response.Content.ReadAsStringAsync(deadline.Token);
                Assert.True(response.IsSuccessStatusCode, $"{path}: {response.StatusCode} {last}");
                // Consul writes null for some empty lists.
                if (condition(JsonNode.Parse(last)?.AsArray() ?? []))
                    return;
                index = response.Headers.GetValues("X-Consul-Index").Single();
            }
        }
        catch (OperationCanceledException)
        {
            Assert.Fail($"{path} is not as expected within {limit}: {last}\n{Log()}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        Http.Dispose();
        _ports.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private async Task<ConsulServer> ConnectAsync(SocketsHttpHandler handler, string? token = null)
    {
        var address = Address.Contains("://", StringComparison.Ordinal) ? Address : "http://" + Address;
        Http = new HttpClient(handler) { BaseAddress = new Uri(address + "/v1/"), Timeout = Timeout.InfiniteTimeSpan };
        if (token is not null)
            Http.DefaultRequestHeaders.Add("X-Consul-Token", token);
        try
        {
            await StartProcessAsync();
            return this;
        }
        catch
        {
            await DisposeAsync();
            throw;
        }
    }

    private async Task StartProcessAsync()
    {
        var path = Path.Combine(_folder, "configuration.json");
        await File.WriteAllTextAsync(path, _configuration.ToJsonString());
        while (_lines.Reader.TryRead(out _)) { } // output of the last run
        _process = PublishedPrograms.Start("sh", ["-c", EndWithInput, "sh", "consul", "agent", "-config-file=" + path], Take, Take, _folder);
        var ended = _process.WaitForExitAsync();
        using var limit = new CancellationTokenSource(startLimit);
        // From then on it has a leader, its tokens and itself as a node.
        var line = "";
        while (!line.Contains("Synced node info", StringComparison.Ordinal) && !line.Contains("Node info in sync", StringComparison.Ordinal))
        {
            var next = _lines.Reader.ReadAsync(limit.Token).AsTask();
            Assert.True(await Task.WhenAny(next, ended) == next && !next.IsCanceled, $"Consul's agent did not start:\n{Log()}");
            line = await next;
        }
    }

    private string Log()
    {
        lock (_log)
            return _log.ToString();
    }

    private void Take(string line)
    {
        lock (_log)
            _log.AppendLine(CultureInfo.InvariantCulture, $"{line}");
        _lines.Writer.TryWrite(line);
    }
}
