using System.Globalization;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.Testing.LocalIpfs;

namespace Cluster.EndToEnd.Tests;

/// <summary>Kubo's command line as client of a peer beside Kubo: of the IPFS proxy, and of the Pinning Service API.</summary>
public sealed class KuboCommandTests : IAsyncLifetime
{
    private const string Unknown = "bafkreiczzz7f5svxhq5pz2m3v5oxvt5rzhpvlzqvqbwlbqcmrzb5l7hhuu";

    private static readonly TimeSpan Soon = TimeSpan.FromMinutes(1);

    private readonly string _folder = Directory.CreateTempSubdirectory("kubo-command-").FullName;
    private IpfsDaemon _ipfs = null!;
    private PeerProcess _peer = null!;

    public async ValueTask InitializeAsync()
    {
        _ipfs = await IpfsDaemon.StartAsync(new IpfsDaemonOptions { Implementation = IpfsImplementation.Kubo });
        _peer = await ClusterBuilder.DefaultPeers().StartPeerAsync(_ipfs.ApiMultiaddress);
    }

    public async ValueTask DisposeAsync()
    {
        await _peer.DisposeAsync();
        await _ipfs.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [KuboFact]
    public async Task Files_and_folders_go_up_to_the_cluster_and_come_down_again()
    {
        var folder = Directory.CreateDirectory(Path.Combine(_folder, "folder", "below")).Parent!.FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "one.txt"), "one");
        await File.WriteAllTextAsync(Path.Combine(folder, "below", "two.txt"), "two");
        File.CreateSymbolicLink(Path.Combine(folder, "link"), "one.txt");
        var big = new byte[3_000_000];
        new Random(1).NextBytes(big);
        await File.WriteAllBytesAsync(Path.Combine(folder, "big.bin"), big);

        // Whatever the options, the CIDs are those of Kubo itself.
        foreach (string[] options in (string[][])[["-r"], ["-r", "-w", "--cid-version=1"], ["-r", "--raw-leaves", "--chunker=size-65536"], ["-r", "--trickle"]])
            Assert.Equal(await DirectlyAsync(["add", "-Q", "--only-hash", .. options, folder]), await RunAsync(["add", "-Q", .. options, folder]));
        var root = (await RunAsync("add", "-Q", "-r", folder)).Trim();
        await PinnedAsync(root);

        Assert.Equal("two", await RunAsync("cat", $"{root}/below/two.txt"));
        await RunAsync("get", "-o", Path.Combine(_folder, "back"), root);
        Assert.Equal(big, await File.ReadAllBytesAsync(Path.Combine(_folder, "back", "big.bin")));
        Assert.Equal("one.txt", new FileInfo(Path.Combine(_folder, "back", "link")).LinkTarget);
        Assert.Contains(" one.txt\n", await RunAsync("ls", root), StringComparison.Ordinal);
        var parts = (await RunAsync("refs", "-r", "-u", root)).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(await DirectlyAsync("refs", "-r", "-u", root), string.Concat(parts.Select(static part => part + "\n")));
    }

    [KuboFact]
    public async Task Profiles_and_ignore_rules_of_ctl_give_the_CIDs_of_Kubo()
    {
        // With these names, the directory becomes a HAMT only if its whole block is measured.
        var folder = Directory.CreateDirectory(Path.Combine(_folder, "folder", "empty")).Parent!.FullName;
        foreach (var name in Enumerable.Range(0, 900).Select(i => $"{i:D250}").Concat(["a.log", "keep.log", "empty/b.log"]))
            await File.WriteAllTextAsync(Path.Combine(folder, name), "same");
        await File.WriteAllBytesAsync(Path.Combine(folder, "big.bin"), new byte[3_000_000]);
        File.CreateSymbolicLink(Path.Combine(folder, "link"), "big.bin");
        string[] add = ["add", "-rQ", "--ignore", "*.log", "--ignore", "!keep.log", folder];

        foreach (var profile in Ipld.ImportProfile.All.Select(profile => profile.Name))
        {
            var repository = Path.Combine(_folder, profile);
            await KuboCommand.RunAsync(repository, ["init", "--profile", $"test,{profile}"]);
            var expected = (await KuboCommand.RunAsync(repository, [.. add, "--only-hash"])).Output;
            Assert.NotEmpty(expected);

            // The client makes the blocks of the first upload, and the peer those of the second.
            foreach (var way in (string[])["--resume", "--full"])
            {
                var run = await PublishedPrograms.RunAsync(PublishedPrograms.Ctl, ["-l", $"{_peer.Rest}", .. add, "--profile", profile, way]);
                Assert.Contains(expected, run.Output, StringComparison.Ordinal);
            }
        }
    }

    [KuboFact]
    public async Task Pins_are_added_listed_updated_and_removed()
    {
        var (first, second, third) = (InlineCids.Create(95, 1), InlineCids.Create(95, 2), InlineCids.Create(95, 3));
        Assert.Equal($"pinned {first} recursively\npinned {second} recursively\n", await RunAsync("pin", "add", "--name=mine", first, second));
        Assert.Equal($"{first} recursive mine\n", await RunAsync("pin", "ls", "--names", first));
        Assert.Equal($"pinned {third} directly\n", await RunAsync("pin", "add", "--recursive=false", third));
        Assert.Equal($"{third} direct\n", await RunAsync("pin", "ls", "--type=direct"));
        await PinnedAsync(third);
        Assert.Equal($"{third} direct\n", await DirectlyAsync("pin", "ls", "--type=direct"));

        var update = InlineCids.Create(95, 4);
        Assert.Equal($"updated {first} to {update}\n", await RunAsync("pin", "update", first, update));
        Assert.Equal($"Error: Error: path '{first}' is not pinned\n", await FailAsync("pin", "ls", first));
        Assert.Equal($"unpinned {second}\nunpinned {update}\n", await RunAsync("pin", "rm", second, update));
        Assert.Equal("Error: pin is not part of the pinset\n", await FailAsync("pin", "rm", second));
        Assert.Equal($"Error: Error: path '{Unknown}' is not pinned\n", await FailAsync("pin", "ls", Unknown));
        Assert.Equal($"{third}\n", await RunAsync("pin", "ls", "-q"));
    }

    [KuboFact]
    public async Task Blocks_and_nodes_are_stored_and_archives_imported()
    {
        var block = (await RunWithInputAsync("a block of this test", "block", "put", "--pin")).Trim();
        var node = (await RunWithInputAsync("""{"hello":"world"}""", "dag", "put", "--pin")).Trim();
        await PinnedAsync(block);
        await PinnedAsync(node);
        Assert.Equal("a block of this test", await RunAsync("block", "get", block));
        Assert.Equal("""{"hello":"world"}""", await RunAsync("dag", "get", node));

        var archive = Path.Combine(_folder, "node.car");
        using (var export = await _peer.Http.PostAsync(new Uri(_peer.Proxy, $"api/v0/dag/export?arg={node}"), null))
            await File.WriteAllBytesAsync(archive, await export.Content.ReadAsByteArrayAsync());
        Assert.Equal($"Pinned root\t{node}\tsuccess\n", await RunAsync("dag", "import", archive));
        Assert.Contains("StorageMax: 10000000000\n", await RunAsync("repo", "stat"), StringComparison.Ordinal);

        var garbage = (await RunWithInputAsync("a block without a pin", "block", "put")).Trim();
        Assert.Contains($"removed {garbage}\n", await RunAsync("repo", "gc"), StringComparison.Ordinal);
        Assert.Equal("a block of this test", await RunAsync("block", "get", block));
    }

    [KuboFact]
    public async Task Content_of_another_IPFS_daemon_is_pinned_through_the_Pinning_Service_API()
    {
        // The IPFS daemons are not connected: the cluster finds the content at the origin that Kubo names.
        await using var users = await IpfsDaemon.StartAsync(new IpfsDaemonOptions { Implementation = IpfsImplementation.Kubo });
        var cid = (await UserAsync(users, "content of a user", "add", "-Q", "--cid-version=1")).Trim();
        await UserAsync(users, "", "pin", "remote", "service", "add", "cluster", _peer.PinningService.ToString().TrimEnd('/'), "token");

        Assert.Equal($"CID:    {cid}\nName:   mine\nStatus: pinned\n", await UserAsync(users, "", "pin", "remote", "add", "--service=cluster", "--name=mine", cid));
        Assert.Equal("content of a user", await DirectlyAsync("--offline", "cat", cid));
        Assert.Equal($"{cid}\tpinned\tmine\n", await UserAsync(users, "", "pin", "remote", "ls", "--service=cluster"));
        Assert.EndsWith(" 0/0/1/0\n", await UserAsync(users, "", "pin", "remote", "service", "ls", "--stat"), StringComparison.Ordinal);
        Assert.Empty(await UserAsync(users, "", "pin", "remote", "rm", "--service=cluster", "--name=mine"));
        Assert.Empty(await UserAsync(users, "", "pin", "remote", "ls", "--service=cluster"));
    }

    private async Task PinnedAsync(string cid) => await Eventually.HoldsAsync(
        Soon,
        async () =>
        {
            var statuses = await _peer.StatusAsync(cid);
            return statuses.Values.All(static status => status == "pinned") ? null : $"{cid} is {string.Join(", ", statuses.Values)}";
        },
        () => _peer.Log);

    /// <summary>Runs a command with the IPFS proxy; its output.</summary>
    private Task<string> RunAsync(params string[] arguments) => RunWithInputAsync("", arguments);

    private async Task<string> RunWithInputAsync(string input, params string[] arguments)
    {
        var result = await CommandAsync(ProxyMultiaddress, arguments, input);
        Assert.True(result.ExitCode == 0, $"ipfs {string.Join(' ', arguments)}: {result.Errors}\n{_peer.Log}");
        return result.Output;
    }

    /// <summary>Runs a command that must fail; its error.</summary>
    private async Task<string> FailAsync(params string[] arguments)
    {
        var result = await CommandAsync(ProxyMultiaddress, arguments);
        Assert.Equal(1, result.ExitCode);
        return result.Errors;
    }

    /// <summary>Runs a command with the IPFS daemon itself.</summary>
    private Task<string> DirectlyAsync(params string[] arguments) => UserAsync(_ipfs, "", arguments);

    private async Task<string> UserAsync(IpfsDaemon ipfs, string input, params string[] arguments)
    {
        var result = await CommandAsync(ipfs.ApiMultiaddress, arguments, input);
        Assert.True(result.ExitCode == 0, result.Errors);
        return result.Output;
    }

    private async Task<KuboCommandResult> CommandAsync(string api, string[] arguments, string input = "")
    {
        using var limit = new CancellationTokenSource(Soon);
        try
        {
            return await KuboCommand.RunAsync(_folder, ["--api", api, .. arguments], input, limit.Token);
        }
        catch (OperationCanceledException error)
        {
            throw new TimeoutException($"ipfs {string.Join(' ', arguments)} did not end within {Soon}\n{_peer.Log}", error);
        }
    }

    private string ProxyMultiaddress => string.Create(CultureInfo.InvariantCulture, $"/ip4/127.0.0.1/tcp/{_peer.Proxy.Port}");
}
