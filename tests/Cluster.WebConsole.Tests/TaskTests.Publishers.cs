using Cluster.EndToEnd.Tests.Content;

namespace Cluster.WebConsole.Tests;

public sealed partial class TaskTests
{
    [BrowserTheory]
    [InlineData(InputDevice.Mouse)]
    public async Task An_added_folder_has_the_CID_that_ctl_gives(InputDevice device)
    {
        using var files = new TemporaryFiles();
        foreach (var name in (string[])["a/1", "a/.hidden", "a.txt", "a b/2", "a/z/3", "kept/.keep", "50%20+\"ü\";日本.txt"])
            files.Create($"photos/{name}");
        files.Create("photos/empty", 0);
        files.Create("photos/large", 700_000);
        await BeginAsync(device);

        await Tab.PressAsync("Add");
        await Tab.ChooseFilesAsync("Choose a folder", $"{files.Root}/photos");
        await Tab.SeeAsync("7 files, 701 kB");
        await Tab.PressAsync("Upload and pin");

        await Tab.SeeAsync("photos is pinned.");
        Assert.Equal(["photos"], await Peer.ListAsync());
        await Tab.SeeAsync(await files.AddWithCtlAsync(fixture, "photos"));
        await AuditOnceAsync();
    }

    [BrowserFact]
    public async Task Each_chosen_file_becomes_a_pin_and_a_retry_continues_after_the_last_one()
    {
        using var files = new TemporaryFiles();
        string[] names = ["1.json", "beach.png", "invoice.pdf"];
        var uploads = new List<string>();
        await BeginAsync(InputDevice.Mouse, "/add");
        await Tab.Page.RouteAsync("**/add?*", route =>
        {
            uploads.Add(System.Web.HttpUtility.ParseQueryString(new Uri(route.Request.Url).Query)["default-name"]!);
            return uploads.Count == 2 ? route.AbortAsync() : route.ContinueAsync();
        });
        Tab.ExpectedErrors.Add("net::ERR_FAILED");

        await Tab.ChooseFilesAsync("Choose files", [.. names.Select(name => files.Create(name))]);
        await Expect(Tab.Field("Name")).ToHaveCountAsync(0);
        await Tab.PressAsync("Upload and pin");
        await Tab.SeeAsync("1 of 3 uploads is pinned. Try again continues with beach.png.");
        await Tab.PressAsync("Try again");
        await Tab.SeeAsync("Added 3 pins.");
        await Tab.Page.UnrouteAllAsync();

        Assert.Equal(["1.json", "beach.png", "beach.png", "invoice.pdf"], uploads);
        Assert.Equal(names, await Peer.ListAsync());
        await AuditOnceAsync();
        await Tab.SearchAsync("invoice");
        await Expect(Tab.PinNames).ToHaveTextAsync(["invoice.pdf"]);
    }

    [BrowserTheory]
    [MemberData(nameof(Devices))]
    public async Task A_CID_is_pinned_with_options_that_a_change_of_name_keeps(InputDevice device)
    {
        var cid = await Members[0].Ipfs.AddFileAsync(IpfsContent.CreateFile(), "&pin=false");
        await BeginAsync(device, "/add");

        await Tab.TypeAsync("Or pin content that is already on IPFS", $" /ipfs/{cid}\n");
        await Tab.TypeAsync("Name", "draft");
        await Tab.ChooseAsync("Copies", "Custom…");
        await Tab.TypeAsync("At least", "4");
        await Tab.TypeAsync("At most", "4");
        await Tab.SeeAsync("This pin needs 4 peers, but only 3 can store it.");
        await Tab.TypeAsync("At least", "1");
        await Tab.ChooseAsync("Expires", "In 30 days");
        await Tab.TypeAsync("Key 1", "team");
        await Tab.TypeAsync("Value 1", "a&b=c");
        await Tab.PressAsync("Pin");
        await Expect(Tab.Page.Locator("h1")).ToHaveTextAsync("draft");
        await Tab.PressAsync("Edit");
        await Tab.TypeAsync("Name", "final");
        await Tab.ConfirmAsync("Save");

        var pin = await Peer.CallAsync("PinService/GetPin", new { cid });
        Assert.Equal("final 1 4 a&b=c", $"{pin["name"]} {pin["minCopies"]} {pin["maxCopies"]} {pin["metadata"]!["team"]}");
        Assert.InRange(((DateTimeOffset)pin["expireTime"]! - DateTimeOffset.UtcNow).TotalDays, 29.9, 30.1);
    }

    [BrowserTheory]
    [InlineData(InputDevice.Mouse)]
    public async Task Pins_are_found_by_name_and_metadata_and_their_unpin_is_undone(InputDevice device)
    {
        await fixture.Cluster.StoreAsync("Old invoices", "finance");
        await fixture.Cluster.StoreAsync("budget", "finance");
        await fixture.Cluster.StoreAsync("logo");
        await BeginAsync(device);

        await Tab.SearchAsync("INVOICE");
        await Expect(Tab.PinNames).ToHaveTextAsync(["Old invoices"]);
        await Tab.SearchAsync("team=finance");
        await Expect(Tab.Row("budget")).ToContainTextAsync("2 of 2");
        await Tab.PressAsync(Tab.Field("Select budget"), "Space");
        await Tab.PressAsync("Select all matches");
        await Tab.SeeAsync("2 selected");
        await AuditOnceAsync();
        await Tab.PressAsync("Unpin");
        await Tab.ConfirmAsync("Unpin");

        await Tab.SeeAsync("No pin matches \"team=finance\".");
        await Tab.PressAsync("Clear search");
        await Expect(Tab.PinNames).ToHaveTextAsync(["logo"]);

        await Tab.PressAsync("Undo");
        await Tab.SeeAsync("Restored 2 pins.");
        Assert.Equal(["Old invoices", "budget", "logo"], (await Peer.ListAsync()).Order(StringComparer.Ordinal));
    }

    [BrowserTheory]
    [MemberData(nameof(Devices))]
    public async Task A_link_is_copied_and_the_focus_returns(InputDevice device)
    {
        var cid = await fixture.Cluster.StoreAsync("flyer");
        await Tab.Page.Context.GrantPermissionsAsync(["clipboard-read", "clipboard-write"]);
        await BeginAsync(device, $"/pins/{cid}");

        await Tab.PressAsync("Share");
        await Tab.PressAsync("Copy: Your gateway");

        await Eventually.HoldsAsync(BrowserFixture.Timeout, async () =>
        {
            var link = await Tab.Page.EvaluateAsync<string>("navigator.clipboard.readText()");
            return link == $"https://ipfs.example.org/ipfs/{cid}" ? null : $"the clipboard has {link}";
        });
        await Tab.SeeAsync("No public gateway is offered");
        await Expect(Tab.Dialog.Locator(".copyable a")).ToHaveTextAsync(
            [$"https://ipfs.example.org/ipfs/{cid}", $"ipfs://{cid}", $"{Peer.Rest}console/pins/{cid}"]);
        await (device == InputDevice.Mouse ? Tab.ConfirmAsync("Close") : Tab.Page.Keyboard.PressAsync("Escape"));
        await Expect(Tab.Control("Share")).ToBeFocusedAsync();
    }

    [BrowserFact]
    public async Task Random_names_in_pasted_tables_arrive_unchanged()
    {
        var random = new Random(1);
        var names = Enumerable.Range(0, 24).Select(_ => new string(random.GetItems<char>("a\"',;|\t #[\\/ü", random.Next(1, 9)))).ToArray();
        var tables = names.Select((name, i) =>
        {
            var (separator, quoted, cid) = (",;|\t"[i % 4], $"\"{name.Replace("\"", "\"\"")}\"", InlineCids.Create(3, i));
            return random.Next(2) == 0
                ? $"cid{separator}name\n{cid}{separator}{quoted}"
                : $"name{separator}cid\r\n{quoted}{separator}{cid}";
        });
        await BeginAsync(InputDevice.Mouse, "/add");

        await Tab.TypeAsync("Or pin content that is already on IPFS", string.Join('\n', tables));
        await Tab.PressAsync("Pin");

        await Expect(Tab.Page.Locator("h1")).ToHaveTextAsync("Pins");
        Assert.Equal(names.Order(StringComparer.Ordinal), (await Peer.ListAsync()).Order(StringComparer.Ordinal));
    }

    [BrowserFact]
    public async Task A_pasted_list_keeps_its_names_and_a_doubtful_one_pins_nothing()
    {
        const string field = "Or pin content that is already on IPFS";
        var cids = await Task.WhenAll(
            Enumerable.Range(0, 5).Select(_ => Members[0].Ipfs.AddFileAsync(IpfsContent.CreateFile(), "&pin=false")));
        await BeginAsync(InputDevice.Mouse, "/add");
        Tab.ExpectedErrors.Add("status of 400");
        await Tab.TypeAsync(field, $"{cids[0]}\n{cids[1]},12,MB");
        await Tab.PressAsync("Pin");
        await Tab.SeeAsync("line 2: more than two columns need a header");
        await Tab.SeeAsync("Format of the list");
        Assert.Empty(await Peer.ListAsync());

        await Tab.TypeAsync(field, $""""
            # from the old node
            {cids[0]} direct debit.pdf
            {cids[1]} indirect costs
            https://ipfs.example.org/ipfs/{cids[2]}?filename=x c
            "d; ""e""";{cids[3]}
            {cids[4]} #1
            """");
        await Tab.PressAsync("Pin");

        await Expect(Tab.Page.Locator("h1")).ToHaveTextAsync("Pins");
        Assert.Equal(["#1", "c", "d; \"e\"", "direct debit.pdf", "indirect costs"], (await Peer.ListAsync()).Order(StringComparer.Ordinal));
    }

    [BrowserFact]
    public async Task Markup_and_bidi_marks_stay_text()
    {
        const string name = "<img src=x onerror=alert(1)>\u202Egpj\n";
        const string shown = "<img src=x onerror=alert(1)>‹U+202E›gpj‹U+000A›";
        var cid = await fixture.Cluster.StoreAsync(name, name);
        await BeginAsync(InputDevice.Mouse);

        foreach (var path in (string[])["/pins", $"/activity?cid={cid}", $"/pins?query={Uri.EscapeDataString(name)}", $"/pins/{cid}"])
        {
            await Tab.ShowAsync(path);
            await Expect(Tab.Page.Locator("main bdi", new() { HasText = shown }).First).ToBeVisibleAsync();
            Assert.Equal(0, await Tab.Page.Locator("main img").CountAsync());
        }

        await Expect(Tab.Fact("Metadata")).ToHaveTextAsync($"team={shown}");
        await Tab.PressAsync("Unpin");
        await Tab.SeeAsync($"Unpin {shown}?");
        await Tab.ConfirmAsync("Cancel");
        Assert.Equal([name], await Peer.ListAsync());
    }
}
