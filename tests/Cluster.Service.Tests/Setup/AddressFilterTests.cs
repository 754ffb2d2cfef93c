using System.Diagnostics;
using System.Net;
using System.Text.Json.Nodes;
using Cluster.Supervision;
using Cluster.Testing.LocalIpfs;

namespace Cluster.Service.Tests.Setup;

/// <summary>Tests of the holes for members in Kubo's <c>server</c> profile, with <c>--with-ipfs</c> and in containers.</summary>
public sealed class AddressFilterTests
{
    private static readonly string[] Profile = ["/ip4/10.0.0.0/ipcidr/8", "/ip4/192.168.0.0/ipcidr/16", "/ip6/fc00::/ipcidr/7"];

    [Theory]
    [InlineData("10.1.2.3/24", "10.1.2.200 10.200.0.1", "192.168.1.1 fd00::1")]
    [InlineData("10.1.2.3/24 8.8.8.8/32", "10.1.2.0 10.1.2.255", "10.1.3.0 10.1.1.255 10.200.0.1 192.168.1.1")]
    [InlineData("10.1.2.3/24 10.9.0.1/16 fd00:7::1/64 8.8.8.8/24", "10.1.2.9 10.9.9.9 fd00:7::2", "10.8.0.1 fd00:8::1")]
    [InlineData("8.8.8.8/24", "8.8.8.9", "10.0.0.1 192.168.1.1 fd00::1")]
    public void Only_the_networks_of_the_machine_are_opened(string interfaces, string open, string closed)
    {
        var addresses = interfaces.Split(' ').Select(static text => text.Split('/'));
        var machine = new AddressFilters([.. addresses.Select(static at => (IPAddress.Parse(at[0]), int.Parse(at[1])))]);

        AssertFilters([.. machine.OpenOwnNetworks(Profile)], open, closed);
    }

    [KuboFact]
    public async Task The_script_of_the_containers_syncs_blocks_sets_the_limit_and_follows_the_network()
    {
        var folder = Directory.CreateTempSubdirectory("kubo-").FullName;
        var script = Path.Combine(RepositoryPaths.Root, "deploy", "kubernetes", "kubo-settings.sh");
        try
        {
            var first = await RunAsync($"""
                ipfs init --profile=server
                export IPFS_NETWORK_FILE=$IPFS_PATH/network
                if '{script}'; then exit 1; fi
                printf %064d 7 >$IPFS_NETWORK_FILE
                IPFS_MEMBER_NETWORK=172.18.0.5/16 '{script}'
                """);
            Assert.EndsWith("07\n", await File.ReadAllTextAsync(Path.Combine(folder, "swarm.key")));
            Assert.DoesNotContain("\"auto\"", first.ToJsonString());
            Assert.False(new KuboConfiguration(first).HasUnsyncedBlocks);
            Assert.True((bool)first["Gateway"]!["NoFetch"]! && (bool)first["Datastore"]!["HashOnRead"]!);
            Assert.Equal(KuboSetting.ImportBatchBytes, (long)first["Import"]!["BatchMaxSize"]!);
            Assert.Matches(@"^\d+MB$", (string?)first["Datastore"]!["StorageMax"]);
            AssertFilters(GetFilters(first), "172.18.0.1 172.18.255.255", "172.17.255.255 172.19.0.0 172.31.0.1 10.0.0.1 fd00::1");

            var second = await RunAsync(
                $"ipfs config --json Import.BatchMaxSize 7; IPFS_STORAGE_MAX=95GB IPFS_MEMBER_NETWORK=10.244.1.7/16 '{script}'");
            Assert.Equal(7, (long)second["Import"]!["BatchMaxSize"]!);
            Assert.Equal("95GB", (string?)second["Datastore"]!["StorageMax"]);
            AssertFilters(GetFilters(second), "10.244.0.1 10.244.200.1", "172.18.0.1 10.245.0.0 10.0.0.1");
            Assert.True(JsonNode.DeepEquals(second["Swarm"]!["AddrFilters"], second["Addresses"]!["NoAnnounce"]));
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }

        static string[] GetFilters(JsonNode kubo) => [.. kubo["Swarm"]!["AddrFilters"]!.AsArray().Select(static filter => (string)filter!)];

        async Task<JsonNode> RunAsync(string commands)
        {
            var start = new ProcessStartInfo("sh", ["-ec", "exec 2>&1; " + commands]) { RedirectStandardOutput = true };
            start.Environment["IPFS_PATH"] = folder;
            start.Environment["PATH"] = $"{Path.GetDirectoryName(KuboCommand.Executable)}:{start.Environment["PATH"]}";
            using var process = Process.Start(start)!;
            var output = await process.StandardOutput.ReadToEndAsync();
            await process.WaitForExitAsync();
            Assert.True(process.ExitCode == 0, output);
            return JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(folder, "config")))!;
        }
    }

    private static void AssertFilters(string[] filters, string open, string closed)
    {
        var ranges = filters.Select(static filter => IPNetwork.Parse(filter[5..].Replace("/ipcidr", ""))).ToList();
        Assert.DoesNotContain(open.Split(' '), IsFiltered);
        Assert.All(closed.Split(' '), address => Assert.True(IsFiltered(address), address));

        bool IsFiltered(string address) => ranges.Exists(range => range.Contains(IPAddress.Parse(address)));
    }
}
