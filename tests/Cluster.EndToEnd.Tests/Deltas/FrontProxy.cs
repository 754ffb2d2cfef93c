using System.Collections.Concurrent;
using System.Diagnostics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cluster.Testing.LocalIpfs;

namespace Cluster.EndToEnd.Tests.Deltas;

/// <summary>nginx, Caddy or Traefik on loopback in front of one port, with the configuration that the manual gives for it.</summary>
internal sealed class FrontProxy : IAsyncDisposable
{
    private const string ManualHost = "cluster.example.net";

    private readonly string _folder = Directory.CreateTempSubdirectory("proxy-").FullName;
    private readonly PortReservation _ports = PortReservation.Take();
    private readonly ConcurrentQueue<string> _log = new();
    private readonly Process _process;

    private FrontProxy(string program, int upstream, string readTimeout)
    {
        var arguments = program switch
        {
            "nginx" => ConfigureNginx(upstream),
            "caddy" => ConfigureCaddy(upstream),
            _ => ConfigureTraefik(upstream, readTimeout),
        };
        var variables = new Dictionary<string, string> { ["XDG_DATA_HOME"] = _folder, ["XDG_CONFIG_HOME"] = _folder };
        var path = program == "nginx" ? "/usr/sbin/nginx" : program;
        _process = PublishedPrograms.Start(path, arguments, _log.Enqueue, _log.Enqueue, _folder, variables);
    }

    public int Port => _ports.First;

    public string Url => $"http://127.0.0.1:{Port}";

    /// <summary>The address at which nginx also offers the upstream with TLS, below a path prefix.</summary>
    public string PrefixedUrl => $"https://127.0.0.1:{Port + 1}/cluster";

    /// <summary>Starts a proxy, and returns when it relays.</summary>
    /// <param name="program">The name of the program.</param>
    /// <param name="upstream">The port of an API or of the content gateway.</param>
    /// <param name="readTimeout">The time after which Traefik ends a request.</param>
    public static async Task<FrontProxy> StartAsync(string program, int upstream, string readTimeout = "60s")
    {
        var proxy = new FrontProxy(program, upstream, readTimeout);
        try
        {
            await Eventually.HoldsAsync(TimeSpan.FromMinutes(1), proxy.FindFaultAsync, () => string.Join('\n', proxy._log));
            return proxy;
        }
        catch
        {
            await proxy.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
        _ports.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static string ReadBlock(string page, string language, int upstream) =>
        File.ReadAllText(Path.Combine(PublishedPrograms.Repository, "docs", page)).Split($"```{language}\n")[1].Split("```")[0]
            .Replace(":9094", $":{upstream}", StringComparison.Ordinal);

    private async Task<string?> FindFaultAsync()
    {
        var (code, output) = await PublishedPrograms.RunAsync("curl", ["-fsS", "--noproxy", "*", $"{Url}/health"]);
        return code == 0 ? null : output;
    }

    private string[] ConfigureNginx(int upstream)
    {
        using var key = ECDsa.Create();
        var request = new CertificateRequest("CN=proxy", key, HashAlgorithmName.SHA256);
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1));
        File.WriteAllText($"{_folder}/tls.pem", $"{certificate.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}");
        var server = ReadBlock("share/nginx.md", "nginx", upstream);
        var prefixed = server.Replace(":8094;", $":{Port + 1} ssl; ssl_certificate tls.pem; ssl_certificate_key tls.pem;")
            .Replace("location / {", "location /cluster/ { proxy_set_header X-Forwarded-Prefix /cluster; rewrite ^/cluster(.*) $1 break;");
        File.WriteAllText($"{_folder}/nginx.conf", $$"""
            daemon off; master_process off; pid pid;
            events {}
            http {
                access_log off;
                client_body_temp_path t; proxy_temp_path t; fastcgi_temp_path t; uwsgi_temp_path t; scgi_temp_path t;
                {{server.Replace(":8094", $":{Port}")}}
                {{prefixed}}
            }
            """);
        return ["-p", _folder, "-c", "nginx.conf", "-e", "stderr"];
    }

    private string[] ConfigureCaddy(int upstream)
    {
        var site = ReadBlock("reference/resumable-uploads.md", "caddyfile", upstream).Replace(ManualHost, Url);
        File.WriteAllText($"{_folder}/Caddyfile", $"{{\nadmin off\ndefault_bind 127.0.0.1\n}}\n{site}");
        return ["run", "--config", "Caddyfile"];
    }

    private string[] ConfigureTraefik(int upstream, string readTimeout)
    {
        var routes = ReadBlock("reference/resumable-uploads.md", "yaml", upstream).Replace(ManualHost, "127.0.0.1");
        File.WriteAllText($"{_folder}/routes.yaml", routes);
        return
        [
            "--global.checkNewVersion=false", "--global.sendAnonymousUsage=false", $"--providers.file.filename={_folder}/routes.yaml",
            $"--entryPoints.web.address=127.0.0.1:{Port}", $"--entryPoints.web.transport.respondingTimeouts.readTimeout={readTimeout}",
        ];
    }
}
