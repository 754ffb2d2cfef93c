using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;

namespace Cluster.Testing.LocalIpfs;

/// <summary>Kubo on loopback. It asks no other host for anything: no bootstrap nodes, routing, mDNS, port mapping, AutoConf, AutoTLS or telemetry.</summary>
internal sealed class KuboProgram(string repository, IpfsDaemonOptions options) : IIpfsProgram
{
    // Kubo does not watch its standard input. A shell that it started with does, and stops it at the end, unless it ended before.
    private const string StopWithInput = """
        exec 3<&0
        { read -r _ <&3; read -r _ _ _ parent _ </proc/self/stat; [ "$parent" != $$ ] || kill $$; } >/dev/null 2>&1 &
        exec "$0" "$@" </dev/null 3<&-
        """;

    /// <inheritdoc/>
    public async Task<ProcessStartInfo> PrepareAsync(int apiPort, CancellationToken cancellationToken)
    {
        var configuration = Path.Combine(repository, "config");
        if (!File.Exists(configuration))
        {
            // This profile turns off all that looks for other hosts.
            var result = await KuboCommand.RunAsync(repository, ["init", "--profile=test"], cancellationToken: cancellationToken);
            if (result.ExitCode != 0)
                throw new InvalidOperationException($"ipfs init ended with {result.ExitCode}: {result.Errors}");
        }

        var json = JsonNode.Parse(await File.ReadAllTextAsync(configuration, cancellationToken))!;
        json["Addresses"]!["API"] = string.Create(CultureInfo.InvariantCulture, $"/ip4/127.0.0.1/tcp/{apiPort}");
        json["Datastore"]!["StorageMax"] = options.StorageMax.ToString(CultureInfo.InvariantCulture);
        options.ConfigureKubo?.Invoke(json);
        await File.WriteAllTextAsync(configuration, json.ToJsonString(), cancellationToken);

        var start = new ProcessStartInfo("sh", ["-c", StopWithInput, KuboCommand.Executable, "daemon", $"--routing={options.Routing}", .. options.CollectsGarbage ? ["--enable-gc"] : Array.Empty<string>()]);
        KuboCommand.Configure(start, repository);
        if (options.TrustedCertificates is { } trusted)
            start.Environment["SSL_CERT_FILE"] = trusted;
        return start;
    }

    /// <inheritdoc/>
    public async Task<IpfsDaemonAddresses?> ReadAddressesAsync(TextReader output, CancellationToken cancellationToken)
    {
        string? id = null, api = null, swarmPort = null;
        while (await output.ReadLineAsync(cancellationToken) is { } line)
        {
            if (line == "Daemon is ready")
                return new(id!, api!, [$"/ip4/127.0.0.1/tcp/{swarmPort}/p2p/{id}"]);
            id ??= After(line, "PeerID: ");
            api ??= After(line, "RPC API server listening on ");
            swarmPort ??= After(line, "Swarm listening on 127.0.0.1:")?.Split(' ')[0];
        }

        return null;
    }

    private static string? After(string line, string start) => line.StartsWith(start, StringComparison.Ordinal) ? line[start.Length..] : null;
}
