using System.Globalization;

namespace Cluster.Deployment.Tests;

/// <summary>The archive for other systems, in a root file system that holds nothing but the C library and its libgcc_s.</summary>
[Trait("Category", "Long")]
[Collection(nameof(Containers))]
public sealed class ArchiveTests(Containers containers) : IAsyncLifetime
{
    private readonly string name = string.Create(CultureInfo.InvariantCulture, $"archive-{Environment.ProcessId}");
    private readonly string folder = Directory.CreateTempSubdirectory("archive-").FullName;

    private string Ipfs => name + "-ipfs";

    private string Root => Path.Combine(folder, "root");

    public async ValueTask InitializeAsync()
    {
        await Command.RunAsync("deploy/package", [Command.Programs, folder], new Dictionary<string, string> { ["DPKG_DEB_COMPRESSOR_TYPE"] = "none" });
        Directory.CreateDirectory(Path.Combine(Root, "opt"));
        await Command.RunAsync("tar", ["-xzf", Assert.Single(Directory.GetFiles(folder, "*.tar.gz")), "-C", Path.Combine(Root, "opt"), "--strip-components=1"]);
        await Command.RunAsync("sh", ["-c", "dpkg -L libc6 libgcc-s1 | grep '^/lib.*/' | tar -C / --no-recursion -cf - -T - 2>/dev/null | tar -C \"$0\" -xf -", Root]);
        await containers.PodmanAsync("run", "-d", "--name", Ipfs, containers.IpfsImage);
    }

    public async ValueTask DisposeAsync()
    {
        await containers.PodmanAsync("rm", "--force", "--ignore", "-t", "10", name);
        await containers.PodmanAsync("rm", "--force", "--volumes", "-t", "2", Ipfs);
        Directory.Delete(folder, recursive: true);
    }

    [ContainerFact]
    public async Task The_archive_needs_no_more_than_the_C_library()
    {
        Assert.Contains("needs GLIBC_2.", await Command.RunAsync("deploy/release/requirements", [folder]));
        Assert.True(File.Exists($"{Root}/opt/share/doc/cluster-micro/licenses/kubo/github.com/libp2p/go-libp2p/LICENSE"));
        await RunAsync("--rm", "init");
        await RunAsync("-d", "daemon");
        await containers.UntilAsync(Containers.Cid, "exec", name, "/opt/ipfs-cluster-ctl", "pin", "add", "--replication", "1", Containers.Cid);
        await containers.UntilAsync(": PINNED", "exec", name, "/opt/ipfs-cluster-ctl", "status", Containers.Cid);
    }

    private Task<string> RunAsync(string option, string command) =>
        containers.PodmanAsync("run", option, "--name", name, "--network", "container:" + Ipfs, "--env", "HOME=/home", "--rootfs", Root, "/opt/ipfs-cluster-service", command);
}
