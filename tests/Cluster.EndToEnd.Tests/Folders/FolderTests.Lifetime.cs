using System.Text;

namespace Cluster.EndToEnd.Tests.Folders;

// The ways in which a folder begins and ends.
public sealed partial class FolderTests
{
    [NginxFact]
    public async Task Nightly_adds_with_their_name_as_the_base_make_versions()
    {
        var key = await peers.AddUserAsync("nightly");
        foreach (var night in (string[])["one", "two", "two", "three"])
        {
            peers.Write("data/notes", Encoding.UTF8.GetBytes(night));
            await peers.RunAsync(key, "add -r -Q --name data --base data data");
        }

        Assert.Equal("onetwothree", await peers.RunAsync(key, "cat data@1/notes data@2/notes data@3/notes"));
        Assert.Equal("changed notes", await peers.RunAsync(key, "folder diff data"));
    }

    [NginxFact]
    public async Task Created_folders_keep_their_own_options_until_they_are_deleted()
    {
        var key = await peers.AddUserAsync("founder");
        peers.Write("draft", "draft"u8.ToArray());
        await peers.RunAsync(key, "folder create --rmin 1 --rmax 1 --expire-in 100h --metadata k=v --cid-version 1 brief");
        await RunAsync("folder create --owner founder --rmin 2 --rmax 2 lasting");

        var brief = await ReadPinAsync(await peers.RunAsync(key, "folder put draft brief/"));
        var lasting = await ReadPinAsync(await peers.RunAsync(key, "folder put draft lasting/"));

        Assert.Equal("1 v", $"{brief["replication_factor_max"]} {brief["metadata"]!["k"]}");
        Assert.Equal(2, (int?)lasting["replication_factor_min"]);
        Assert.NotEqual($"{brief["expire_at"]}", $"{lasting["expire_at"]}");
        await ExpectFailureAsync(key, "folder create brief", "is in use");
        await ExpectFailureAsync(key, "folder create brief/draft", "means a path");
        Assert.Contains("2 pinned versions", await peers.RunAsync(key, "folder delete brief"));
        Assert.Contains("2 pinned versions", await RunAsync("folder delete --owner founder lasting"));
        await peers.UntilAsync(async () => await peers.RunAsync(key, "pin ls") is var pins && !pins.Contains(" | "));
        await peers.RunAsync(key, "folder create brief");
        Assert.Matches(@"\n1 +\w{16} +head [^\n]*$", await peers.RunAsync(key, "folder versions brief"));
    }
}
