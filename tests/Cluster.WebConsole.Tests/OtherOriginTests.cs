using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Cluster.WebConsole.Tests;

/// <summary>Runs the manual's example of a page that calls the API from another origin.</summary>
[Collection(nameof(BrowserFixture))]
public sealed class OtherOriginTests(BrowserFixture browser)
{
    [BrowserFact]
    public async Task The_page_of_the_manual_changes_and_lists_pins_and_reads_a_refusal()
    {
        var page = await File.ReadAllTextAsync(Path.Combine(RepositoryPaths.Root, "docs", "clients", "grpc-and-json.md"));
        var blocks = Regex.Match(page, "from a web page.*?```json\n(.*?)```.*?```js\n(.*?)```", RegexOptions.Singleline).Groups;
        await using var cluster = await ClusterBuilder.Peers(1).WithKeys().StartAsync();
        var (peer, cid) = (cluster.Members[0].Peer, await cluster.StoreAsync("old"));

        // Any document on another port is of another origin.
        var origin = $"http://127.0.0.1:{peer.PinningService.Port}";
        var settings = JsonNode.Parse(blocks[1].Value.Replace("https://app.example.org", origin))!["api"]!["restapi"]!.AsObject();
        await peer.StopDaemonAsync();
        await peer.ConfigureAsync(json => settings.ToList().ForEach(each => json["api"]!["restapi"]![each.Key] = each.Value!.DeepClone()));
        await peer.StartDaemonAsync();
        await using var tab = await browser.OpenAsync(peer);
        tab.ExpectedErrors.AddRange(["status of 401", "status of 404"]);
        await tab.Page.GotoAsync($"{origin}/pins");

        Assert.Equal($"{cid} a & b", await RenameAsync(cluster.AdminKey));
        Assert.StartsWith("unauthorized", await RenameAsync("cmk_wrong"), StringComparison.OrdinalIgnoreCase);

        Task<string> RenameAsync(string key) => tab.Page.EvaluateAsync<string>(
            $"given => ({blocks[2].Value})(...given).then(pins => pins.map(pin => pin.cid + ' ' + pin.name).join(), e => e.message)",
            new[] { $"{peer.Rest}api/v1", key, cid, "a & b" });
    }
}
