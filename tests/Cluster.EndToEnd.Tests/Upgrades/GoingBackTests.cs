using Cluster.EndToEnd.Tests.Clusters;
using Cluster.EndToEnd.Tests.Content;
using Cluster.EndToEnd.Tests.Users;
using Cluster.Testing.LocalIpfs;

namespace Cluster.EndToEnd.Tests.Upgrades;

/// <summary>A peer with its own Kubo goes back to the last release as the manual describes, and is then upgraded again.</summary>
[Trait("Category", "Long")]
public sealed class GoingBackTests(ReleasedProgramsFixture released) : IClassFixture<ReleasedProgramsFixture>, IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private readonly PortReservation _ports = PortReservation.Take();
    private readonly string _files = Directory.CreateTempSubdirectory("going-back-").FullName;

    private string Gateway => $"/ip4/127.0.0.1/tcp/{_ports.First + 1}";

    public void Dispose()
    {
        Directory.Delete(_files, recursive: true);
        _ports.Dispose();
    }

    [KuboTheory]
    [InlineData("crdt")]
    [InlineData("raft")]
    public async Task An_export_takes_pins_users_and_folders_back_to_the_last_release(string mode)
    {
        await using var peer = await ClusterBuilder.DefaultPeers().WithMode(mode).CreatePeerAsync($"/ip4/127.0.0.1/tcp/{_ports.First}");
        peer.Variables["CLUSTER_KUBO_BINARY"] = KuboCommand.Executable;
        peer.Variables["CLUSTER_KUBO_GATEWAYMULTIADDRESS"] = Gateway;
        await StartAsync(peer, PublishedPrograms.Service);
        var root = await peer.AddUserAsync("", "--role admin root");
        var alice = await peer.AddUserAsync(root, "alice");
        var album = Directory.CreateDirectory(Path.Combine(_files, "album")).FullName;
        var photo = IpfsContent.CreateFile();
        await File.WriteAllTextAsync(Path.Combine(album, "index"), "first");
        await File.WriteAllBytesAsync(Path.Combine(_files, "photo"), photo);
        await peer.RunAsAsync(alice, $"add -r -Q --name album {album}");
        await peer.RunAsAsync(alice, $"folder put {_files}/photo album/photo");
        await peer.RunAsAsync(root, $"add -Q --name Index {album}/index");
        var pins = await peer.RunAsAsync(root, "--enc json pin ls");
        Assert.Equal(0, await peer.StopDaemonAsync());

        var export = Path.Combine(_files, "pins.json");
        await peer.RunOfflineAsync("state", "export", "-f", export);
        var refusal = await PublishedPrograms.RunAsync(released.Service, ["--config", peer.Folder, "state", "export"]);
        Assert.NotEqual(0, refusal.ExitCode);
        Assert.Contains("run the version that wrote it", refusal.Output, StringComparison.Ordinal);
        await ImportAsync(peer, export);

        foreach (var program in (string[])[released.Service, PublishedPrograms.Service])
        {
            await StartAsync(peer, program);
            await peer.RunAsAsync("", "pin ls", fails: true);
            Assert.Equal(pins, await peer.RunAsAsync(root, "--enc json pin ls"));
            string[] health = ["--host", $"{peer.Rest}", "--key", root, "health", "copies"];
            await Eventually.HoldsAsync(
                Limit, async () => await PublishedPrograms.RunAsync(PublishedPrograms.Ctl, health) is (not 0, var text) ? text : null);
            var copy = Path.Combine(_files, $"{Guid.NewGuid():N}");
            await peer.RunAsAsync(alice, $"get -o {copy} album@2/photo");
            Assert.Equal(photo, await File.ReadAllBytesAsync(copy));
            Assert.Equal(0, await peer.StopDaemonAsync());
        }
    }

    private static Task StartAsync(PeerProcess peer, string program)
    {
        peer.Program = program;
        return peer.StartDaemonAsync("--init", "--with-ipfs", "--ipfs-network", "local");
    }

    /// <summary>Puts the configuration directory aside, and makes one of the last release in its place.</summary>
    private async Task ImportAsync(PeerProcess peer, string export)
    {
        var later = Path.Combine(_files, "later");
        Directory.Move(peer.Folder, later);
        Directory.CreateDirectory(peer.Folder);
        foreach (var name in (string[])["identity.json", "service.json"])
            File.Copy(Path.Combine(later, name), Path.Combine(peer.Folder, name));
        var repository = Path.Combine(peer.Folder, "ipfs");
        Directory.Move(Path.Combine(later, "ipfs"), repository);
        var configured = await KuboCommand.RunAsync(repository, ["config", "Addresses.Gateway", Gateway]);
        Assert.True(configured.ExitCode == 0, configured.Errors);
        var imported = await PublishedPrograms.RunAsync(released.Service, ["--config", peer.Folder, "state", "import", "-f", export]);
        Assert.True(imported.ExitCode == 0, imported.Output);
    }
}
