using System.Diagnostics;
using System.Globalization;
using System.Text.Json;

namespace Cluster.Testing.LocalIpfs;

/// <summary>JS-IPFS (<c>tests/support/local-ipfs</c>).</summary>
internal sealed class JavaScriptProgram(string repository, IpfsDaemonOptions options) : IIpfsProgram
{
    /// <inheritdoc/>
    public async Task<ProcessStartInfo> PrepareAsync(int apiPort, CancellationToken cancellationToken)
    {
        await NpmInstaller.EnsureAsync(cancellationToken);
        List<string> arguments =
        [
            "jsipfsd.mjs", "--repo", repository, "--api", apiPort.ToString(CultureInfo.InvariantCulture), "--swarm", "0",
            "--storage-max", options.StorageMax.ToString(CultureInfo.InvariantCulture), "--stop-with-stdin",
        ];
        if (options.Implementation != IpfsImplementation.JavaScript)
            arguments.Add("--kubo");
        return new ProcessStartInfo("node", arguments) { WorkingDirectory = NpmInstaller.Folder };
    }

    /// <inheritdoc/>
    public async Task<IpfsDaemonAddresses?> ReadAddressesAsync(TextReader output, CancellationToken cancellationToken)
    {
        if (await output.ReadLineAsync(cancellationToken) is not { } line)
            return null;
        using var ready = JsonDocument.Parse(line);
        return new(
            ready.RootElement.GetProperty("id").GetString()!,
            ready.RootElement.GetProperty("api").GetString()!,
            [.. ready.RootElement.GetProperty("swarm").EnumerateArray().Select(address => address.GetString()!)]);
    }
}
