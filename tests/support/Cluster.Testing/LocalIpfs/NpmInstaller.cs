using System.Collections.Concurrent;
using System.Diagnostics;

namespace Cluster.Testing.LocalIpfs;

/// <summary>Installs npm packages once. Tests fail, and are not skipped, when that is impossible.</summary>
public static class NpmInstaller
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);
    private static readonly ConcurrentDictionary<string, Task> Installations = new();

    /// <summary>The folder of the IPFS daemon in JavaScript.</summary>
    public static string Folder { get; } = Path.Combine(RepositoryPaths.Root, "tests", "support", "local-ipfs");

    /// <summary>Installs the packages of <see cref="Folder"/>.</summary>
    public static Task EnsureAsync(CancellationToken cancellationToken = default) => EnsureAsync(Folder, cancellationToken);

    /// <summary>Installs the packages of a folder's lock file if necessary.</summary>
    public static Task EnsureAsync(string folder, CancellationToken cancellationToken = default) =>
        Installations.GetOrAdd(folder, InstallAsync).WaitAsync(cancellationToken);

    private static async Task InstallAsync(string folder)
    {
        var script = Path.Combine(RepositoryPaths.Root, "tests", "tools", "npm-install");
        using var npm = Process.Start(new ProcessStartInfo(script, [folder]) { RedirectStandardError = true })!;
        using var limit = new CancellationTokenSource(Limit);
        await using var kill = limit.Token.Register(() => npm.Kill(entireProcessTree: true));
        var errors = await npm.StandardError.ReadToEndAsync();
        await npm.WaitForExitAsync();
        if (npm.ExitCode != 0)
            throw new InvalidOperationException($"npm ci in {folder} ended with {npm.ExitCode}: {errors}");
    }
}
