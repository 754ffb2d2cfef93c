namespace Cluster.WebConsole.Tests;

public sealed partial class TaskTests
{
    [BrowserFact]
    [Trait("Category", "Long")]
    public async Task A_folder_dropped_on_any_page_keeps_all_files_and_empty_directories()
    {
        using var files = new TemporaryFiles();
        for (var i = 0; i < 700; i++)
            files.Create($"site/{i % 2}/{i}");
        Directory.CreateDirectory($"{files.Root}/site/empty");
        await BeginAsync(InputDevice.Mouse);

        await Tab.DropAsync($"{files.Root}/site");
        await Tab.PressAsync("Upload and pin");

        await Tab.SeeAsync("site is pinned.");
        await Tab.SeeAsync(await files.AddWithCtlAsync(fixture, "site"));
    }

    [BrowserFact]
    [Trait("Category", "Long")]
    public async Task An_upload_and_a_pasted_CID_keep_the_labels_of_their_pin()
    {
        using var files = new TemporaryFiles();
        files.Create("deed.txt");
        var cid = await files.AddWithCtlAsync(fixture, "deed.txt");
        await Peer.CallAsync("PinService/CreatePin", new { cid, options = new { name = "Title deed", metadata = new { shelf = "B12" } } });
        await BeginAsync(InputDevice.Mouse, "/add");

        await Tab.DropAsync($"{files.Root}/deed.txt");
        await Tab.PressAsync("Upload and pin");
        await Tab.SeeAsync("The content of deed.txt was pinned already as Title deed.");
        await Tab.TypeAsync("Or pin content that is already on IPFS", cid);
        await Tab.PressAsync("Pin");
        await Tab.SeeAsync("Title deed was pinned already.");

        var pin = await Peer.CallAsync("PinService/GetPin", new { cid });
        Assert.Equal(("Title deed", "B12"), ((string?)pin["name"], (string?)pin["metadata"]!["shelf"]));
    }

    [BrowserFact]
    [Trait("Category", "Long")]
    public async Task A_rejected_item_stays_in_the_form_and_recent_unpins_are_restored()
    {
        const string field = "Or pin content that is already on IPFS";
        string[] cids = [InlineCids.Create(2, 1), InlineCids.Create(2, 2)];
        await BeginAsync(InputDevice.Mouse, "/add");
        var missing = $"/ipfs/{cids[0]}/missing";
        await Tab.TypeAsync(field, $"{cids[0]}\r\n{missing}\n\n{cids[1]}");
        await Tab.PressAsync("Pin");
        await Tab.SeeAsync("1 of 3 failed:");
        await Tab.SeeAsync($"{missing}: could not resolve the path");
        await Expect(Tab.Field(field)).ToHaveValueAsync(missing);
        await fixture.ResetAsync();

        await Tab.ShowAsync("/pins/removed");
        await Tab.PressAsync("Restore all recent…");
        await Tab.ConfirmAsync("Restore");

        Assert.Empty(cids.Except(await Peer.ListAsync("cid")));
    }

    [BrowserFact]
    [Trait("Category", "Long")]
    public async Task A_maintenance_starts_and_ends_and_a_rebalance_follows_its_plan()
    {
        await BeginAsync(InputDevice.Keyboard);
        await Tab.PressAsync("Maintenance", Tab.Row("peer3"));
        await Tab.ConfirmAsync("Start maintenance");
        await Tab.SeeAsync("Maintenance of peer3");
        await Tab.PressAsync("End maintenance");
        await Expect(Tab.Row("Maintenance of peer3")).ToHaveCountAsync(0);
        await fixture.ResetAsync();
        for (var i = 0; i < 12; i++)
            await fixture.Cluster.StoreAsync($"part {i}");
        var held = (await Peer.CallAsync("PinService/ListPins", new { peer = Peer.Id }))["pins"]!.AsArray().Count;
        await Members[0].SetStorageMaxAsync("12MB");
        await Peer.WaitAsync("JobService/GetRebalance", null, plan => (string?)plan["queued"] != "0");

        await Tab.PressAsync("Preview rebalance");
        await Tab.SeeAsync("This moves");
        await Expect(Tab.Dialog.Locator(".bar")).ToHaveCountAsync(6);
        Assert.Empty(await Tab.AuditLooksAsync("dialog-rebalance"));
        await Tab.ConfirmAsync("Rebalance");

        await Peer.WaitAsync("PinService/ListPins", new { peer = Peer.Id }, list => list["pins"]!.AsArray().Count < held);
        await Peer.CallAsync("JobService/CancelRebalance");
        await Members[0].SetStorageMaxAsync("30GB");
    }

    [BrowserFact]
    [Trait("Category", "Long")]
    public async Task A_user_is_changed_loses_its_key_and_is_removed()
    {
        await Peer.CreateUserAsync("bob", "pin", new { maxBytes = 1_234_567_891 });
        await BeginAsync(InputDevice.Keyboard, "/users?name=bo");

        await Tab.PressAsync("Edit");
        await Tab.TypeAsync("Pin limit", "7");
        await Tab.ConfirmAsync("Save");
        var limits = (await Peer.CallAsync("UserService/ListUsers"))["users"]![1]!["limits"]!;
        Assert.Equal("7 1234567891", $"{limits["maxPins"]} {limits["maxBytes"]}");
        await Tab.PressAsync("Revoke");
        await Tab.ConfirmAsync("Revoke");
        await Expect(Tab.Row("laptop")).ToHaveCountAsync(0);
        await Tab.PressAsync("Remove");
        await Tab.ConfirmAsync("Remove");
        await Expect(Tab.Row("bob")).ToHaveCountAsync(0);
    }

    [BrowserFact]
    [Trait("Category", "Long")]
    public async Task One_users_pins_are_unpinned_restored_and_left_behind_without_harm_to_another()
    {
        var (cid, root) = (InlineCids.Create(1, 77), Peer.Http.DefaultRequestHeaders.Authorization);
        var keys = new[] { await Peer.CreateUserAsync("kim", "pin", new { maxPins = 5 }), await Peer.CreateUserAsync("lee", "pin") };
        foreach (var key in keys)
        {
            Peer.Http.DefaultRequestHeaders.Authorization = new("Bearer", key);
            await Peer.CallAsync("PinService/CreatePin", new { cid, options = new { name = "dataset" } });
        }

        Peer.Http.DefaultRequestHeaders.Authorization = root;
        await BeginAsync(InputDevice.Keyboard, "/pins?owner=kim");
        await Tab.PressAsync(Tab.Field("Select dataset"), "Space");
        await Tab.PressAsync("Unpin");
        await Tab.SeeAsync("Content that others keep stays.");
        await Tab.ConfirmAsync("Unpin");
        Assert.Equal("lee", await ReadOwnersAsync());

        await Tab.LoadAsync("/pins/removed?owner=kim");
        await Tab.SeeAsync("Others have kept the content");
        await Tab.PressAsync(Tab.Field("Select dataset"), "Space");
        await Tab.PressAsync("Restore 1 pin");
        await Tab.SeeAsync("No removed pin matches this filter.");
        Assert.Equal("kim lee", await ReadOwnersAsync());

        await Tab.LoadAsync("/users?name=kim");
        await Tab.PressAsync("Edit");
        await Tab.ChooseAsync("Role", "read");
        await Tab.ConfirmAsync("Save");
        var saved = await Tab.Page.RunAndWaitForDownloadAsync(() => Tab.PressAsync("Download usage"));
        Assert.Matches(@"\nkim,read,1,\d+,5,0,false\n", await File.ReadAllTextAsync(await saved.PathAsync()));
        await Tab.PressAsync("Find a leaked key");
        await Tab.TypeAsync("Key", keys[0]);
        await Tab.SeeAsync("(laptop)");
        await Tab.ConfirmAsync("Revoke");
        await Expect(Tab.Row("laptop")).ToHaveCountAsync(0);

        await Tab.PressAsync("Remove");
        await Tab.ConfirmAsync("Remove");
        await Expect(Tab.Row("kim")).ToContainTextAsync("removed");
        await Tab.PressAsync("New user");
        await Tab.TypeAsync("Name", "kim");
        await Tab.PressAsync(Tab.Field("Give these pins to the new user"), "Space");
        await Tab.ConfirmAsync("Save");
        await Expect(Tab.Row("kim")).Not.ToContainTextAsync("removed");
        foreach (var name in (string[])["kim", "lee"])
            await Peer.CallAsync("UserService/DeleteUser", new { name, unpin = true });

        async Task<string> ReadOwnersAsync() =>
            string.Join(' ', (await Peer.CallAsync("PinService/GetPin", new { cid }))["owners"]!.AsArray());
    }

    [BrowserFact]
    [Trait("Category", "Long")]
    public async Task Shortcuts_work_until_they_are_switched_off()
    {
        await BeginAsync(InputDevice.Keyboard);
        foreach (var (key, title) in new[] { ("2", "Pins"), ("a", "Add"), ("5", "Activity") })
        {
            await Tab.Page.Keyboard.PressAsync(key);
            await Expect(Tab.Page.Locator("h1:focus")).ToHaveTextAsync(title);
        }

        await Tab.Page.Keyboard.TypeAsync("/a1");
        await Expect(Tab.Page.GetByRole(AriaRole.Searchbox)).ToHaveValueAsync("a1");
        await Tab.Page.Keyboard.PressAsync("Tab");
        await Tab.Page.Keyboard.PressAsync("?");
        await Tab.PressAsync(Tab.Field("Keyboard shortcuts"), "Space");
        await Tab.ConfirmAsync("Close");
        await Tab.Page.Keyboard.PressAsync("1");
        Assert.Equal("/console/activity", await Tab.Page.EvaluateAsync<string>("location.pathname"));
    }
}
