using System.Diagnostics;
using Cluster.Testing.LocalIpfs;

namespace Cluster.Testing.Services;

/// <summary>nginx on loopback, with a port for each of its configurations in front of one server.</summary>
public sealed class NginxProcess : IAsyncDisposable
{
    internal const string Executable = "/usr/sbin/nginx";

    private readonly string _folder = Directory.CreateTempSubdirectory("nginx-").FullName;
    private readonly PortReservation _ports = PortReservation.Take();
    private readonly Process _process;

    private NginxProcess(int[] upstreams)
    {
        var page = File.ReadAllText(Path.Combine(RepositoryPaths.Root, "docs", "share", "nginx.md"));
        var documented = page.Split("```")[1]["nginx".Length..]
            .Replace(":8094", $":{DocumentedPort}", StringComparison.Ordinal)
            .Replace("127.0.0.1:9094", "peers", StringComparison.Ordinal);
        var (upstream, servers) = (upstreams[0], string.Concat(upstreams.Select(static port => $"server 127.0.0.1:{port} max_fails=0; ")));
        File.WriteAllText(Path.Combine(_folder, "nginx.conf"), $$"""
            daemon off; master_process off; pid pid; error_log error.log;
            events {}
            http {
                access_log off;
                client_body_temp_path t; proxy_temp_path t; fastcgi_temp_path t; uwsgi_temp_path t; scgi_temp_path t;
                client_max_body_size 0;
                server { listen 127.0.0.1:{{BarePort}}; location / { proxy_pass http://127.0.0.1:{{upstream}}; } }
                server { listen 127.0.0.1:{{Http11Port}}; proxy_http_version 1.1; location / { proxy_pass http://127.0.0.1:{{upstream}}; } }
                upstream peers { {{servers}} }
                {{documented}}
            }
            """);
        _process = Process.Start(Executable, ["-p", _folder, "-c", "nginx.conf", "-e", "error.log"]);
    }

    /// <summary>Port with only <c>proxy_pass</c>, for uploads of any size.</summary>
    public int BarePort => _ports.First;

    /// <summary>Port that relays by HTTP/1.1 and adds no header.</summary>
    public int Http11Port => _ports.First + 1;

    /// <summary>Port with the configuration of docs/share/nginx.md.</summary>
    public int DocumentedPort => _ports.First + 2;

    /// <summary>Starts nginx in front of ports of 127.0.0.1. Only the documented port uses more than the first, in turn.</summary>
    public static async Task<NginxProcess> StartAsync(params int[] upstreams)
    {
        var nginx = new NginxProcess(upstreams);

        // nginx writes this file after it has opened its ports.
        await Eventually.HoldsAsync(() => nginx._process.HasExited || File.Exists(Path.Combine(nginx._folder, "pid")));
        if (nginx._process.HasExited)
            throw new InvalidOperationException(await File.ReadAllTextAsync(Path.Combine(nginx._folder, "error.log")));
        return nginx;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
        _ports.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
