using System.Net;
using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Content;
using Cluster.EndToEnd.Tests.Deltas;
using static Cluster.EndToEnd.Tests.Content.IpfsContent;

namespace Cluster.EndToEnd.Tests.Folders;

/// <summary>The <c>folder</c> commands, through a load balancer.</summary>
public sealed partial class FolderTests(BalancedCluster peers) : IClassFixture<BalancedCluster>, IDisposable
{
    private readonly Dictionary<string, byte[]> _corrupted = [];

    /// <summary>Mends the corrupted blocks, at which Kubo's collection would stop in the next tests.</summary>
    public void Dispose()
    {
        foreach (var (path, bytes) in _corrupted.Where(block => File.Exists(block.Key)))
            File.WriteAllBytes(path, bytes);
    }

    [NginxFact]
    public async Task A_new_version_has_the_cid_of_a_full_add_and_the_options_of_the_old_one()
    {
        const string Odd = "a b+%41/grüße\n";
        var kept = peers.Write("album/kept", CreateFile());
        var old = await AddAsync(peers.AdminKey, "album", "--raw-leaves --one-per group --expire-in 100h --metadata k=v", copies: 1);
        var before = await ReadPinAsync(old);
        peers.Write($"album/new%41/{Odd}", peers.Write($"more/{Odd}", CreateFile()));

        var root = await RunAsync("folder put -r --unpin more album/new%41");

        Assert.Equal(await HashAsync("--raw-leaves album"), root);
        var after = await ReadPinAsync(root);
        foreach (var field in (string[])["name", "metadata", "expire_at", "replication_factor_min", "replication_factor_max"])
            Assert.Equal(before[field]!.ToJsonString(), after[field]!.ToJsonString());
        await peers.UntilAsync(async () => await peers.CountCopiesAsync($"{old}/kept", kept) == 0);
        Assert.Equal(1, await peers.CountCopiesAsync($"{root}/kept", kept));

        Assert.Contains("no new version", await RunAsync("folder put --unpin album/kept album"));
        Assert.Contains("no new version", await RunAsync("folder put -r album/. album/"));
        Assert.Equal(old, await RunAsync($"folder rm -r {root}/new%41"));
    }

    [NginxFact]
    public async Task A_user_shards_a_directory_and_returns_to_the_earlier_version()
    {
        // With the file of AddAsync, these entries of 222 + 34 bytes leave no room for another one in a single block.
        for (var i = 0; i < 1023; i++)
            peers.Write($"wide/{i:D222}", []);
        var (key, name) = (await peers.AddUserAsync("editor"), new string('n', 222));
        var plain = await AddAsync(key, "wide");
        peers.Write($"wide/{name}", [1]);

        Assert.Equal(await HashAsync("wide"), await peers.RunAsync(key, $"folder put wide/{name} wide/"));
        Assert.Equal(plain, await peers.RunAsync(key, $"folder rm wide/{name}"));
        await ExpectFailureAsync(key, $"folder rm wide/{name}", "has no entry");
    }

    [NginxFact]
    public async Task A_user_keeps_the_rule_and_the_quota_and_reaches_no_other_folder()
    {
        var key = await peers.AddUserAsync("--max-bytes 1MB limited");
        var (own, other) = (await AddAsync(key, "own", copies: 1), await AddAsync(peers.AdminKey, "other"));
        await RunAsync($"pin add --wait --rmin 1 --rmax 1 --one-per group {own}");
        peers.Write("large", CreateFile(1_100_000));

        var root = await peers.RunAsync(key, "folder put own/first own/second");
        Assert.Equal("group", (string?)(await ReadPinAsync(root))["metadata"]!["placement-one-per"]);
        await ExpectFailureAsync(key, "folder put large own/", "quota exceeded");
        await ExpectFailureAsync(key, "folder rm other/first", "you have no pin");
        await ExpectFailureAsync(key, $"folder rm {other}/first", "not part of the pinset");
        Assert.Equal(2, (await peers.RunAsync(key, "pin ls")).Split('\n').Length);

        using var request = new HttpRequestMessage(HttpMethod.Get, $"api/v1/content/{own}?car=true&blocks={other}");
        request.Headers.Authorization = new("Bearer", key);
        using var response = await peers.Cluster.Members[0].Peer.Http.SendAsync(request);
        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
    }

    [NginxFact]
    public async Task An_administrator_does_not_unpin_a_version_that_a_user_keeps()
    {
        var key = await peers.AddUserAsync("keeper");
        var root = await AddAsync(key, "common");
        await ExpectFailureAsync(peers.AdminKey, "folder rm common/first", "you have no pin");
        await RunAsync("add -r -Q --name common common");

        Assert.Contains("the user keeper keeps it too", await RunAsync("folder put --unpin common/first common/second"));

        Assert.InRange(await peers.CountCopiesAsync($"{root}/first", File.ReadAllBytes(Path.Combine(peers.Folder, "common/first"))), 2, 3);
        await ExpectOnlyVersionAsync(key, "common", root);
        await RunAsync($"deny add {root}");
        await ExpectFailureAsync(key, "folder rm common/first", "has denied");
    }

    [NginxFact]
    public async Task Mistakes_pin_nothing()
    {
        peers.Write("typo/sub/first", [1]);
        var root = await AddAsync(peers.AdminKey, "typo");
        peers.Write("typo/copy", [1]);
        var twin = await RunAsync("add -r -Q --name twin typo");

        await ExpectFailureAsync(peers.AdminKey, "folder put typo/first tpyo/", "you have no pin \"tpyo/\"");
        await ExpectFailureAsync(peers.AdminKey, "folder put typo/first typo/sub/first typo/", "two sources");
        await ExpectFailureAsync(peers.AdminKey, "folder rm typo/first typo/sub", "add -r");
        await ExpectFailureAsync(peers.AdminKey, "folder rm --profile unixfs-v1-2025 typo/first", "not added with this profile");
        await ExpectOnlyVersionAsync(peers.AdminKey, "typo", root);

        // A result that equals another pin is no mistake. It borrows that pin.
        Assert.Contains("its name \"twin\"", await RunAsync("folder put typo/copy typo/"));
        await ExpectOnlyVersionAsync(peers.AdminKey, "twin", twin);
    }

    [NginxFact]
    public async Task A_base_with_known_damage_allows_only_the_change_that_removes_it()
    {
        var key = await peers.AddUserAsync("unlucky");
        peers.Write("rotten/lost", CreateFile(100));
        await AddAsync(key, "rotten");
        var root = await peers.RunAsync(key, "folder put --unpin rotten/first rotten/second");
        await CorruptAsync(await HashAsync("rotten/lost"));

        // The list of the base breaks off at the damage. Each peer must still name the base, also the one that has to ask a holder.
        foreach (var member in peers.Cluster.Members.SelectMany(member => Enumerable.Repeat(member, 10)))
            Assert.Contains(root, await member.Peer.Http.GetStringAsync($"api/v1/knownBlocks?base={root}"));

        // The base is trusted, so a change notices only the damage that a scrub has found.
        await peers.TryRunAsync(peers.AdminKey, $"scrub {root}");
        await ExpectFailureAsync(key, "folder rm --unpin rotten/first", "Nothing was changed");
        await peers.UntilAsync(async () => (await peers.RunAsync(key, "pin ls")).Split('\n') is [var only] && only.StartsWith(root));

        var mended = await peers.RunAsync(key, "folder rm --unpin rotten/lost");
        Assert.Contains("saved mended (2 files, 200 B)", await peers.RunAsync(key, $"get -o mended {mended}"));
    }

    [NginxFact]
    public async Task Later_changes_of_an_administrator_read_no_other_part_of_the_folder()
    {
        peers.Write("quiet/a/other", CreateFile(100));
        peers.Write("quiet/z/deep/changed", CreateFile(100));
        await AddAsync(peers.AdminKey, "quiet", "--cid-version 1");
        await RunAsync("folder put quiet/first quiet/z/deep/1");

        // A hash, a whole pin or a whole list of the folder would now fail.
        await CorruptAsync(await HashAsync("--cid-version 1 quiet/a"));
        await RunAsync("folder put quiet/first quiet/z/deep/2");
        await RunAsync("folder rm quiet/z/deep/1");
    }

    [NginxFact]
    public async Task Commands_that_run_at_the_same_time_all_succeed()
    {
        await AddAsync(peers.AdminKey, "busy");
        string[] names = ["a", "b", "c", "d", "e", "f"];
        foreach (var name in names)
            peers.Write($"busy/{name}", CreateFile(10));

        var roots = await Task.WhenAll(names.Select(name => RunAsync($"folder put --unpin busy/{name} busy")));

        var whole = await HashAsync("busy");
        Assert.Contains(whole, roots);
        await peers.UntilAsync(async () => (await RunAsync("pin ls --name busy")).Split('\n') is [var only] && only.StartsWith(whole));
    }

    private Task<string> RunAsync(string command) => peers.RunAsync(peers.AdminKey, command);

    private Task<string> HashAsync(string arguments) => RunAsync($"add -r -Q --no-pin --local {arguments}");

    private Task<string> AddAsync(string key, string name, string options = "", int copies = 2)
    {
        peers.Write($"{name}/first", CreateFile(100));
        return peers.RunAsync(key, $"add -r -Q --name {name} --rmin {copies} --rmax {copies} {options} {name}");
    }

    private async Task CorruptAsync(string cid)
    {
        var paths = peers.Cluster.Members.Select(member => member.Ipfs.GetBlockFile(cid)).Where(File.Exists).ToList();
        Assert.InRange(paths.Count, 2, 3);
        paths.ForEach(path => _corrupted[path] = File.ReadAllBytes(path));
        await Task.WhenAll(paths.Select(path => File.WriteAllBytesAsync(path, new byte[100])));
    }

    private async Task<JsonNode> ReadPinAsync(string cid)
    {
        (int ExitCode, string Output) listed = (1, "");
        await peers.UntilAsync(async () => (listed = await peers.TryRunAsync(peers.AdminKey, $"--enc json pin ls {cid}")).ExitCode == 0);
        return JsonNode.Parse(listed.Output)!;
    }

    private async Task ExpectFailureAsync(string key, string command, string reason)
    {
        var (code, output) = await peers.TryRunAsync(key, command);
        Assert.True(code is 1 or 2 && output.Contains(reason), $"{command}: {code} {output}");
    }

    private async Task ExpectOnlyVersionAsync(string key, string name, string root) =>
        Assert.StartsWith(root, Assert.Single((await peers.RunAsync(key, "pin ls")).Split('\n'), line => line.Contains($"| {name} |")));
}
