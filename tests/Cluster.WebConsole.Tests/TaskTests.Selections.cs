using System.Text.Json.Nodes;

namespace Cluster.WebConsole.Tests;

// Actions on many pins, whose question, effect and report are about the same items.
public sealed partial class TaskTests
{
    [BrowserFact]
    public async Task A_selection_is_edited_and_the_pin_of_a_user_is_left_out()
    {
        var first = InlineCids.Create(135, 1);
        var second = InlineCids.Create(135, 2);
        var hers = InlineCids.Create(135, 3);
        await Peer.PinAsync(first, "name=first&meta-shelf=A&meta-draft=yes");
        await Peer.PinAsync(second, "name=second&meta-shelf=B");
        await CallAsAsync(await Peer.CreateUserAsync("uma", "pin"), "CreatePin", new { cid = hers, options = new { name = "hers" } });
        await BeginAsync(InputDevice.Mouse, $"/pins/{hers}");
        await Expect(Tab.Control("Unpin")).ToBeVisibleAsync();
        await Expect(Tab.Control("Edit")).ToHaveCountAsync(0);

        await Tab.NavigateAsync("Pins");
        await Tab.PressAsync(Tab.Field("Select hers"));
        await Tab.SeeAsync("1 selected");
        await Expect(Tab.Control("Edit")).ToHaveCountAsync(0);
        await Tab.PressAsync(Tab.Field("Select all loaded pins"));
        await Tab.PressAsync("Edit");
        await Tab.ChooseAsync("Copies", "Custom…");
        await Tab.TypeAsync("At least", "9");
        await Tab.TypeAsync("At most", "9");
        await Tab.PressAsync("Save");
        await Tab.SeeAsync("Could not save the changes:");
        await Expect(Tab.Field("At least")).ToHaveValueAsync("9");
        Assert.Empty(await Tab.AuditLooksAsync("selection-edit-failed"));

        await Tab.SeeAsync("Edit 2 pins");
        await Tab.SeeAsync("This leaves out 1 pin that you cannot edit");
        await Tab.TypeAsync("At least", "3");
        await Tab.TypeAsync("At most", "3");
        await Tab.ChooseAsync("Expires", "In 30 days");
        await Tab.TypeAsync("Key 1", "year");
        await Tab.TypeAsync("Value 1", "1931");
        await Tab.TypeAsync("Metadata keys to remove", "draft");
        await Tab.SeeAsync("These pins are unpinned when they expire");
        Assert.Empty(await Tab.AuditLooksAsync("selection-edit"));
        await Tab.ConfirmAsync("Save");

        await Tab.SeeAsync("Edited 2 pins.");
        await Expect(Tray).ToHaveCountAsync(0);
        Assert.Equal("first 3 shelf=A,year=1931 expires", await DescribeAsync(first));
        Assert.Equal("second 3 shelf=B,year=1931 expires", await DescribeAsync(second));
        Assert.Equal("hers 2  stays", await DescribeAsync(hers));
        await Peer.CallAsync("UserService/DeleteUser", new { name = "uma", unpin = true });

        async Task<string> DescribeAsync(string cid)
        {
            var pin = await Peer.CallAsync("PinService/GetPin", new { cid });
            var metadata = string.Join(',', pin["metadata"]!.AsObject().Select(entry => $"{entry.Key}={entry.Value}").Order());
            return $"{pin["name"]} {pin["minCopies"]} {metadata} {(pin["expireTime"] is null ? "stays" : "expires")}";
        }
    }

    [BrowserFact]
    public async Task The_unpin_of_a_selection_names_its_effects_spares_a_live_site_and_can_be_undone()
    {
        using var files = new TemporaryFiles();
        files.Create("home/index.html");
        var home = await files.AddWithCtlAsync(fixture, "home");
        await Peer.CallAsync("SiteService/CreateSite", new { name = "club" });
        await Peer.CallAsync("SiteService/PublishSite", new { name = "club", cid = home });
        await Peer.WaitAsync("SiteService/GetSite", new { name = "club" }, site => site["served"] is not null);
        var shared = InlineCids.Create(135, 4);
        var key = await Peer.CreateUserAsync("vera", "pin");
        await Peer.PinAsync(shared, "name=shared");
        var plain = InlineCids.Create(135, 5);
        await Peer.PinAsync(plain, "name=plain");
        await BeginAsync(InputDevice.Mouse, "/pins");
        await Expect(Tab.PinNames).ToHaveCountAsync(3);
        await Tab.PressAsync(Tab.Field("Select all loaded pins"));

        // The question must know this, although the list is older.
        await CallAsAsync(key, "CreatePin", new { cid = shared });
        await Tab.PressAsync("Unpin");
        await Tab.SeeAsync("Only your own pin ends. The content stays for");
        await Tab.PressAsync(Tab.Field("Unpin it for everybody and under all names"), "Space");
        await Tab.SeeAsync("Unpin 2 pins?");
        await Tab.SeeAsync("This also removes the pins of vera.");
        await Tab.SeeAsync("The live content of the site club is left out");
        await Tab.SeeAsync("do not work again after Undo");
        Assert.Empty(await Tab.AuditLooksAsync("selection-unpin"));
        await Tab.ConfirmAsync("Unpin");

        await Tab.SeeAsync("Unpinned 2 pins, which also ended the pins of vera.");
        await Expect(Tab.PinNames).ToHaveCountAsync(1);
        await Tab.SeeAsync("1 selected");
        Assert.Equal([home], await Peer.ListAsync("cid"));
        await Tab.PressAsync("Undo");
        await Tab.SeeAsync("Restored 2 pins.");
        await Expect(Tab.PinNames).ToHaveCountAsync(3);

        // One item fails only after the question. The others are reported and can be undone all the same.
        await Tab.PressAsync(Tab.Field($"Select {home}"));
        await Tab.PressAsync(Tab.Field("Select plain"));
        await Tab.PressAsync(Tab.Field("Select shared"));
        await Tab.PressAsync("Unpin");
        await Tab.PressAsync(Tab.Field("Unpin it for everybody and under all names"), "Space");
        await Tab.SeeAsync("This also removes the pins of vera.");
        await Peer.CallAsync("SiteService/PublishSite", new { name = "club", cid = plain, skipBadRules = true });
        await Peer.WaitAsync("SiteService/GetSite", new { name = "club" }, site => (string?)site["served"]!["cid"] != home);
        await Peer.CallAsync("PinService/DeletePin", new { cid = plain });
        await Tab.ConfirmAsync("Unpin");
        await Expect(Tray).ToContainTextAsync(
            "Unpinned 1 pin, which also ended the pins of vera.1 of 2 failed:plain: This is the live content of the site club.");
        await Tab.Page.SetViewportSizeAsync(360, 640);
        await SaveViewAsync(Tab, "selection-partly");
        await Tab.Page.SetViewportSizeAsync(1280, 800);
        await Tab.PressAsync("Undo", Tray);
        await Tab.SeeAsync("Restored 1 pin.");

        await Tab.ShowAsync($"/pins/{home}");
        await Tab.PressAsync("Unpin");
        await Tab.PressAsync(Tab.Field("Unpin it for everybody and under all names"), "Space");
        await Tab.SeeAsync("This also ends previews or other versions of the site club.");
        await Tab.ConfirmAsync("Cancel");
        await Peer.CallAsync("SiteService/DeleteSite", new { name = "club" });
        await Peer.CallAsync("UserService/DeleteUser", new { name = "vera", unpin = true });
    }

    [BrowserFact]
    public async Task A_row_of_the_activity_restores_all_pins_that_it_stands_for()
    {
        var cids = Enumerable.Range(10, 24).Select(number => InlineCids.Create(135, number)).ToArray();
        await Peer.CallAsync("PinService/BatchCreatePins", new { requests = cids.Select(cid => new { cid }) });
        await CallAsAsync(await Peer.CreateUserAsync("walt", "admin"), "BatchDeletePins", new { cids });
        await BeginAsync(InputDevice.Mouse, "/activity?author=walt");

        await Tab.PressAsync("Restore 15 pins…", Tab.Row("and 14 more"));
        await Tab.SeeAsync("Restore 15 pins?");
        await Tab.ConfirmAsync("Restore");

        await Tab.SeeAsync("Restored 15 pins.");
        await Expect(Tab.Row("and 14 more")).ToContainTextAsync("Nothing left to restore");
        await Expect(Tab.Page.GetByText("Pinned again")).ToHaveCountAsync(0);
        Assert.Equal(15, (await Peer.ListAsync()).Length);
        await Peer.CallAsync("UserService/DeleteUser", new { name = "walt" });
    }

    [BrowserFact]
    public async Task A_restore_takes_only_what_it_has_shown_and_says_that_it_drops_an_expiry()
    {
        var key = await Peer.CreateUserAsync("xena", "pin");
        string[] names = ["expired", "hidden", "shown", "later"];
        var cids = names.Index().ToDictionary(name => name.Item, name => InlineCids.Create(135, 50 + name.Index));
        foreach (var name in names.Reverse())
        {
            var expireTime = name == "expired" ? DateTimeOffset.UtcNow.AddSeconds(5) : (DateTimeOffset?)null;
            await CallAsAsync(key, "CreatePin", new { cid = cids[name], options = new { name, expireTime } });
        }

        await CallAsAsync(key, "BatchDeletePins", new { cids = names[..3].Select(name => cids[name]) });
        await BeginAsync(InputDevice.Mouse, "/pins/removed?owner=xena");
        await Tab.PressAsync(Tab.Field("Select hidden"));
        await Tab.PressAsync(Tab.Field("Select shown"));
        await Tab.TypeAsync("Filter by name or CID", "shown");
        await Tab.PressAsync("Restore 1 pin");
        await Tab.SeeAsync("No removed pin matches this filter.");
        Assert.Equal(["later", "shown"], await Peer.ListAsync());

        await Peer.WaitAsync("RemovedPinService/ListRemovedPins", new { owner = "xena" }, list => $"{list}".Contains("it has expired"));
        await Tab.PressAsync("Restore all recent…");
        await Tab.SeeAsync("This restores 1 pin.");
        await Tab.SeeAsync("This leaves out 1 pin that has expired");
        Assert.Empty(await Tab.AuditLooksAsync("restore-recent"));
        await CallAsAsync(key, "DeletePin", new { cid = cids["later"] });
        await Tab.ConfirmAsync("Restore");
        await Expect(Tab.Page.Locator(".toast")).ToHaveTextAsync("Restored 1 pin.");
        Assert.Equal(["hidden", "shown"], await Peer.ListAsync());

        await Tab.TypeAsync("Filter by name or CID", "");
        await Tab.PressAsync(Tab.Field("Select expired"));
        await Tab.PressAsync("Restore 1 pin");
        await Tab.SeeAsync("1 pin has expired, and will come back without an expiry.");
        Assert.Empty(await Tab.AuditLooksAsync("restore-expired"));
        await Tab.ConfirmAsync("Restore");
        Assert.Equal(["expired", "hidden", "shown"], await Peer.ListAsync());
        await Peer.CallAsync("UserService/DeleteUser", new { name = "xena", unpin = true });
    }

    [BrowserFact]
    public async Task A_removed_pin_names_only_the_users_to_whom_its_restore_returns_it()
    {
        var cid = InlineCids.Create(135, 60);
        string[] users = ["yara", "zeno"];
        var keys = new List<string>();
        foreach (var user in users)
        {
            keys.Add(await Peer.CreateUserAsync(user, "pin"));
            await CallAsAsync(keys[^1], "CreatePin", new { cid, options = new { name = "minutes" } });
        }

        foreach (var key in keys)
            await CallAsAsync(key, "DeletePin", new { cid });
        await BeginAsync(InputDevice.Mouse, "/pins/removed?filter=Minu*");

        var returnsTo = Tab.Row("minutes").Locator("td").Nth(2);
        await Expect(returnsTo).ToHaveTextAsync("zeno");
        await Tab.PressAsync(Tab.Field("Select minutes"));
        await Tab.PressAsync("Restore 1 pin");
        await Expect(returnsTo).ToContainTextAsync("yara Others have kept the content");
        Assert.Equal("zeno", (string?)Assert.Single((await Peer.CallAsync("PinService/GetPin", new { cid }))["owners"]!.AsArray()));
        foreach (var name in users)
            await Peer.CallAsync("UserService/DeleteUser", new { name, unpin = true });
    }

    /// <summary>Calls a method of <c>PinService</c> as another user.</summary>
    private async Task<JsonNode> CallAsAsync(string key, string method, object request)
    {
        var own = Peer.Http.DefaultRequestHeaders.Authorization;
        Peer.Http.DefaultRequestHeaders.Authorization = new("Bearer", key);
        try
        {
            return await Peer.CallAsync($"PinService/{method}", request);
        }
        finally
        {
            Peer.Http.DefaultRequestHeaders.Authorization = own;
        }
    }
}
