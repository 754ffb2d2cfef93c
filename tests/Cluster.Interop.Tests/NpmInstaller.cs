using System.Collections.Concurrent;
using System.Diagnostics;

namespace Cluster.Interop.Tests;

/// <summary>Installs the packages of a folder of <c>tests/Cluster.Interop.Tests</c> once. Tests fail, and are not skipped, when that is impossible.</summary>
internal sealed class NpmInstaller
{
    private readonly ConcurrentDictionary<string, Lazy<Task<string>>> _bundles = new();

    private NpmInstaller(string folder)
    {
        Folder = Path.Combine(RepositoryPaths.Root, "tests", "Cluster.Interop.Tests", folder);
    }

    /// <summary>js-libp2p.</summary>
    public static NpmInstaller Libp2p { get; } = new("js");

    /// <summary>Helia, with bitswap.</summary>
    public static NpmInstaller Helia { get; } = new("helia");

    public string Folder { get; }

    /// <summary>
    /// Returns the path of a script that is bundled with its packages, once in each run. Node.js takes several times longer to find and
    /// load their many modules than to run a typical test.
    /// </summary>
    public Task<string> GetBundleAsync(string script) => _bundles.GetOrAdd(script, _ => new(() => BundleAsync(script))).Value;

    private async Task<string> BundleAsync(string script)
    {
        // The bundler is that of the web console, which every build installs.
        var console = Path.Combine(RepositoryPaths.Root, "console");
        await Testing.LocalIpfs.NpmInstaller.EnsureAsync(console);
        await Testing.LocalIpfs.NpmInstaller.EnsureAsync(Folder);
        var bundle = Path.Combine(Folder, "node_modules", ".bundles", script);
        string[] arguments = [script, "--platform", "node", "--no-codeSplitting", "--file", bundle];
        using var bundler = Process.Start(new ProcessStartInfo(Path.Combine(console, "node_modules", ".bin", "rolldown"), arguments)
        {
            WorkingDirectory = Folder,
            RedirectStandardError = true,
        })!;
        var errors = await bundler.StandardError.ReadToEndAsync();
        await bundler.WaitForExitAsync();
        return bundler.ExitCode == 0 ? bundle : throw new InvalidOperationException($"{script} could not be bundled: {errors}");
    }
}
