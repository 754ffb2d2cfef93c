using System.Text.Json.Nodes;

namespace Cluster.WebConsole.Tests;

public sealed partial class ConsistencyTests
{
    [BrowserFact]
    public async Task A_new_rate_does_not_undo_a_demotion()
    {
        await Peer.CreateUserAsync("fred", "admin");
        await using var tab = await fixture.OpenAsync("/users?name=fred");
        await tab.PressAsync("Edit");
        await Peer.CallAsync("UserService/UpdateUser", new { name = "fred", role = "USER_ROLE_PIN", limits = new { maxPins = 3 } });

        await tab.TypeAsync("Requests per second", "99999999999999");
        await Expect(tab.Dialog.Locator("input:invalid")).ToHaveCountAsync(1);
        await tab.TypeAsync("Requests per second", "7");
        await tab.ConfirmAsync("Save");

        var users = (await Peer.CallAsync("UserService/ListUsers", new { }))["users"]!.AsArray();
        var user = users.Single(each => $"{each!["name"]}" == "fred")!;
        Assert.Equal("USER_ROLE_PIN 3 7", $"{user["role"]} {user["limits"]!["maxPins"]} {user["limits"]!["maxRequestsPerSecond"]}");
    }

    [BrowserFact]
    public async Task An_edit_of_a_site_keeps_other_changes_and_says_which_versions_go()
    {
        await Peer.CallAsync("SiteService/CreateSite", new { name = "wiki" });
        await using var tab = await fixture.OpenAsync("/sites/wiki");
        using var files = new TemporaryFiles();
        foreach (var size in (int[])[1, 2])
        {
            files.Create("public/index.html", size);
            await tab.ChooseFilesAsync("Choose a folder", $"{files.Root}/public");
            await tab.ConfirmAsync("Publish");
            await Expect(tab.Row("Live").Or(tab.Row("Kept"))).ToHaveCountAsync(size);
        }

        await tab.PressAsync("Edit");
        await Peer.CallAsync("SiteService/UpdateSite", new { name = "wiki", assetFallback = false, addHosts = (string[])["wiki.test"] });
        await tab.TypeAsync("Versions to keep", "1");
        await tab.SeeAsync("Saving removes the oldest version.");
        Assert.Empty(await tab.AuditLooksAsync("site-keep"));
        await tab.ConfirmAsync("Save");

        var site = await Peer.CallAsync("SiteService/GetSite", new { name = "wiki" });
        Assert.Equal("1 false wiki.test", $"{site["keep"]} {site["assetFallback"]} {site["hosts"]![0]}");
    }

    [BrowserFact]
    public async Task An_edit_of_metadata_changes_only_its_keys_and_refuses_a_repeated_one()
    {
        var cid = await fixture.PinAsync(new { name = "report", metadata = new { a = "1", b = "2", c = "3" } });
        await using var tab = await fixture.OpenAsync($"/pins/{cid}");
        await tab.PressAsync("Edit");
        var meanwhile = new { cid, options = new { name = "final" }, setMetadata = new { b = "20", d = "4" } };
        await Peer.CallAsync("PinService/UpdatePin", meanwhile);

        await tab.TypeAsync("Value 1", "10");
        await tab.TypeAsync("Key 3", "a");
        await tab.PressAsync("Save");
        await tab.SeeAsync("A key is entered twice.");
        Assert.Empty(await tab.AuditLooksAsync("repeated-key"));
        await tab.PressAsync("Remove entry 3");
        await tab.ConfirmAsync("Save");

        var pin = await Peer.CallAsync("PinService/GetPin", new { cid });
        Assert.Equal("final", (string?)pin["name"]);
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse("""{"a":"10","b":"20","d":"4"}"""), pin["metadata"]), $"{pin["metadata"]}");
    }

    [BrowserFact]
    public async Task Restore_is_the_main_action_for_a_removed_pin_of_any_role()
    {
        foreach (var (name, role) in ((string, string)[])[("gina", "admin"), ("hugo", "pin")])
        {
            var (key, cid) = (await Peer.CreateUserAsync(name, role), InlineCids.Create(7, role.Length));
            await using var tab = await fixture.OpenAsync($"/pins/{cid}", key);
            tab.ExpectedErrors.Add("status of 404");
            await Expect(tab.Control("Pin this CID")).ToBeVisibleAsync();
            await Expect(await tab.Page.APIRequest.PostAsync(
                $"/pins/{cid}?name=minutes", new() { Headers = [new("Authorization", $"Bearer {key}")] })).ToBeOKAsync();
            await tab.PressAsync("Unpin");
            await tab.ConfirmAsync("Unpin");

            var main = tab.Page.Locator("main .button.primary");
            await Expect(main).ToHaveTextAsync("Restore");
            Assert.Empty(await tab.AuditLooksAsync("removed-pin"));
            await tab.PressAsync(main);
            await Expect(tab.Page.Locator("h1")).ToHaveTextAsync("minutes");
        }
    }

    [BrowserFact]
    public async Task A_refusal_has_names_and_points_to_the_controls_of_the_console()
    {
        await Peer.CreateUserAsync("ida", "pin");
        await Peer.CallAsync("SiteService/CreateSite", new { name = "shop", owner = "ida" });
        await fixture.Cluster.StoreAsync("only copy");
        await using var tab = await fixture.OpenAsync("/users?name=ida");
        tab.ExpectedErrors.AddRange(["status of 400", "status of 409"]);

        await tab.PressAsync("New user");
        await tab.TypeAsync("Name", "ida");
        await tab.PressAsync("Save");
        await tab.SeeAsync("The user ida exists already. Choose another name, or Edit in that user's row.");
        await tab.ConfirmAsync("Cancel");

        await tab.PressAsync("Remove");
        await tab.PressAsync("Remove", tab.Dialog);
        await tab.SeeAsync("ida owns the site shop. First choose Hand over");
        Assert.Empty(await tab.AuditLooksAsync("refusal"));
        await tab.PressAsync("View site");
        await Expect(tab.Page.Locator("h1")).ToHaveTextAsync("shop");

        await tab.NavigateAsync("Peers");
        var peer = await tab.Page.Locator("tbody a.name").InnerTextAsync();
        await tab.PressAsync("Maintenance");
        await tab.PressAsync("Start maintenance");
        await tab.SeeAsync($"While {peer} is in maintenance");
    }
}
