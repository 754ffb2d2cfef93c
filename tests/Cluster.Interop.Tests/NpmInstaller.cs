namespace Cluster.Interop.Tests;

/// <summary>Installs the packages of a folder of <c>tests/Cluster.Interop.Tests</c> once. Tests fail, and are not skipped, when that is impossible.</summary>
internal sealed class NpmInstaller
{
    private NpmInstaller(string folder)
    {
        Folder = Path.Combine(RepositoryPaths.Root, "tests", "Cluster.Interop.Tests", folder);
    }

    /// <summary>js-libp2p.</summary>
    public static NpmInstaller Libp2p { get; } = new("js");

    /// <summary>Helia, with bitswap.</summary>
    public static NpmInstaller Helia { get; } = new("helia");

    public string Folder { get; }

    public Task EnsureAsync() => Testing.LocalIpfs.NpmInstaller.EnsureAsync(Folder);
}
