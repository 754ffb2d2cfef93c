using System.Text.Json.Nodes;
using Cluster.Testing.LocalIpfs;

namespace Cluster.WebConsole.Tests;

/// <summary>Sign-in, roles and foreign pages, each on a new peer.</summary>
[Collection(nameof(BrowserFixture))]
public sealed class AccessTests(BrowserFixture browser)
{
    [BrowserFact]
    public async Task A_page_of_another_origin_changes_nothing_on_an_open_peer()
    {
        const string post = """
            async ([peer, kept, added]) => {
                const form = new FormData();
                form.append('file', new Blob(['text']), 'file');
                const requests = [[`/pins/${added}`], ['/add', form], ['/api/v1/batch:unpin', JSON.stringify({ cids: [kept] })]];
                for (const [path, body] of requests) await fetch(peer + path, { method: 'POST', mode: 'no-cors', body });
            }
            """;
        await using var cluster = await ClusterBuilder.Peers(1).StartAsync();
        var peer = cluster.Members[0].Peer;
        var kept = await cluster.StoreAsync("kept");
        await using var tab = await browser.OpenAsync(peer, BrowserFixture.LanHost);
        tab.ExpectedErrors.AddRange(["status of 403", "status of 404"]);

        foreach (var host in (string[])["127.0.0.1", BrowserFixture.LanHost])
        {
            // Any document on another port is of another origin.
            await tab.Page.GotoAsync($"http://{host}:{peer.PinningService.Port}/pins");
            await tab.Page.EvaluateAsync(post, new[] { $"http://{host}:{peer.RestPort}", kept, InlineCids.Create(1, 1) });
            Assert.Equal([kept], await peer.ListAsync("cid"));
        }

        await tab.LoadAsync();
        await tab.SeeAsync("Your content is on only one machine");
        await tab.PressAsync("Add a machine");
        await tab.SeeAsync("ipfs-cluster-service invite");

        // The console itself writes and copies, also where the browser has no secure context.
        await tab.LoadAsync($"/pins/{kept}");
        await tab.SeeAsync("Only one copy is stored.");
        await tab.PressAsync("Copy: CID");
        await tab.Page.GetByRole(AriaRole.Searchbox).PressAsync("Control+v");
        await Expect(tab.Page.GetByRole(AriaRole.Searchbox)).ToHaveValueAsync(kept);
        await tab.PressAsync("Unpin");
        await tab.ConfirmAsync("Unpin");
        await tab.SeeAsync("This CID is not pinned in this cluster.");
        Assert.Contains($"Web console: {peer.Rest}console", peer.Log);
    }

    [BrowserFact]
    public async Task Users_get_keys_and_see_only_what_their_role_allows()
    {
        await using var cluster = await ClusterBuilder.Peers(1).StartAsync();
        var peer = cluster.Members[0].Peer;
        var cid = await cluster.StoreAsync("internal");
        await using var tab = await browser.OpenAsync(peer);
        tab.ExpectedErrors.AddRange(["status of 401", "net::ERR_"]);
        await tab.LoadAsync("/users");

        peer.Http.DefaultRequestHeaders.Authorization = new("Bearer", (await CreateUserAsync(tab, "root", "admin"))[^1]);
        var command = await CreateUserAsync(tab, "alice", "pin");
        await tab.AuditAsync();
        var repository = cluster.Members[0].Ipfs.Repository;
        Assert.Equal("", (await KuboCommand.RunAsync(repository, command[1..])).Errors);
        var added = await KuboCommand.RunAsync(
            repository, ["pin", "remote", "add", "--service=cluster", "--background", "--name=mine", InlineCids.Create(1, 2)]);
        Assert.True(added.ExitCode == 0, added.Errors);

        await SwitchUserAsync(tab, "root", command[^1]);
        await Expect(tab.Page.Locator("nav a")).ToHaveTextAsync(["Pins", "Activity", "Sites"]);
        await Expect(tab.PinNames).ToHaveTextAsync(["mine"]);
        await Expect(tab.Fact("Your storage")).ToContainTextAsync("of 1 MB");
        using var files = new TemporaryFiles();
        tab.ExpectedErrors.Add("status of 403");
        await tab.PressAsync("Add");
        await tab.ChooseFilesAsync("Choose files", files.Create("large", 2_000_000));
        await tab.PressAsync("Upload and pin");
        await tab.SeeAsync("The upload failed: This does not fit into the storage limit of alice, which is 1 MB.");
        await tab.PressAsync("Clear");
        await tab.ChooseFilesAsync("Choose files", files.Create("a"), files.Create("b"));
        await tab.PressAsync(tab.Field("Put them into one folder"), "Space");
        await tab.PressAsync("Upload and pin");
        await tab.PressAsync("View pin");
        await Expect(tab.Page.Locator("h1")).ToHaveTextAsync("a and b");
        await Expect(tab.Page.Locator(".entries a")).ToHaveTextAsync(["a", "b"]);
        tab.ExpectedErrors.Add("status of 404");
        await tab.PressAsync("Unpin");
        await tab.ConfirmAsync("Unpin");
        await tab.SeeAsync("You have not pinned this CID.");
        await tab.PressAsync("Undo");
        await Expect(tab.Page.Locator("h1")).ToHaveTextAsync("a and b");

        await peer.CallAsync("SiteService/CreateSite", new { name = "blog", owner = "alice" });
        await peer.CallAsync("SiteService/CreateSite", new { name = "intranet" });
        files.Create("public/index.html");
        await tab.NavigateAsync("Sites");
        await Expect(tab.Page.Locator("tbody a.name")).ToHaveTextAsync(["blog"]);
        await tab.PressAsync("blog");
        await tab.ChooseFilesAsync("Choose a folder", $"{files.Root}/public");
        await tab.ConfirmAsync("Publish");
        await Expect(tab.Row("Live")).ToContainTextAsync("alice");
        await Expect(tab.Control("Edit")).ToHaveCountAsync(0);

        await SwitchUserAsync(tab, "alice", await peer.CreateUserAsync("auditor", "read"));
        var buttons = tab.Page.Locator("button.button:not(.quiet), .button.primary");
        await tab.NavigateAsync("Peers");
        await Expect(buttons).ToHaveTextAsync(["Preview rebalance", "Safe to stop?"]);
        await tab.SearchAsync(cid);
        await Expect(buttons).ToHaveTextAsync(["Share", "Open", "Download"]);
        await peer.PinAsync(ApiCalls.CreateUnreadableCid());
        await tab.NavigateAsync("Problems");
        await tab.SeeAsync("1 failed copy");
        await Expect(buttons).ToHaveCountAsync(0);
        await peer.UnpinAsync(cid);
        await tab.NavigateAsync("Activity");
        await tab.SeeAsync("Unpinned internal");
        await Expect(buttons.Filter(new() { HasText = "Restore" }).Or(tab.Control("Users"))).ToHaveCountAsync(0);
        await tab.NavigateAsync("Usage");
        await Expect(tab.Row("alice")).ToContainTextAsync("pin");
        await Expect(tab.Row("alice").GetByRole(AriaRole.Button)).ToHaveCountAsync(0);
    }

    [BrowserFact]
    [Trait("Category", "Long")]
    public async Task A_user_is_suspended_and_resumed_and_then_restores_a_pin_and_rotates_the_key()
    {
        await using var cluster = await ClusterBuilder.DefaultPeers().StartAsync();
        var (peer, cid) = (cluster.Peer, InlineCids.Create(1, 9));
        var root = await peer.CreateUserAsync("root", "admin");
        peer.Http.DefaultRequestHeaders.Authorization = new("Bearer", root);
        var key = await peer.CreateUserAsync("alice", "pin");
        peer.Http.DefaultRequestHeaders.Authorization = new("Bearer", key);
        await peer.PinAsync(cid, "name=draft&expire-in=48h");
        await using var tab = await browser.OpenAsync(peer);
        tab.ExpectedErrors.AddRange(["status of 401", "net::ERR_"]);
        await tab.LoadAsync("/users?name=alice");
        await tab.SignInAsync(root);

        await tab.PressAsync("Suspend");
        await tab.SeeAsync("The expiry of 1 pin still applies.");
        await tab.AuditAsync();
        await tab.ConfirmAsync("Suspend");
        await tab.SeeAsync("Suspended");
        await tab.PressAsync("Resume");
        await Expect(tab.Control("Suspend")).ToBeVisibleAsync();

        await peer.UnpinAsync(cid);
        await SwitchUserAsync(tab, "root", key);
        await tab.PressAsync("Removed pins");
        await tab.PressAsync(tab.Field("Select draft"), "Space");
        await tab.PressAsync("Restore 1 pin");
        await tab.SeeAsync("No pins were removed recently.");

        await tab.PressAsync("alice", tab.Page.GetByRole(AriaRole.Banner));
        await tab.PressAsync("Your keys");
        await tab.PressAsync("Rotate");
        await tab.SeeAsync("so do the share links");
        await tab.PressAsync("Rotate", tab.Page.GetByRole(AriaRole.Dialog));
        await tab.SeeAsync("Copy this key now.");
        await tab.PressAsync(tab.Field("I have stored this key in a safe place"), "Space");
        await tab.ConfirmAsync("Close");
        await tab.LoadAsync("/pins");
        await Expect(tab.PinNames).ToHaveTextAsync(["draft"]);
        using var refused = await peer.Http.GetAsync(new Uri(peer.Rest, "version"));
        Assert.Equal(401, (int)refused.StatusCode);
    }

    [BrowserFact]
    public async Task A_password_gives_a_token_whose_end_keeps_what_was_typed()
    {
        await using var cluster = await ClusterBuilder.DefaultPeers()
            .With(json => json["api"]!["restapi"]!["basic_auth_credentials"] = new JsonObject { ["zoë"] = "pä:ss" })
            .StartAsync();
        var peer = cluster.Peer;
        await using var tab = await browser.OpenAsync(peer);
        tab.ExpectedErrors.Add("status of 401");
        await tab.LoadAsync("/add");
        await SignInAsync("wrong");
        await tab.SeeAsync("Wrong user name or password.");
        await SignInAsync("pä:ss");
        await tab.TypeAsync("Name", "half done");

        // The page's requests carry a token of one second from now on.
        var token = await tab.Page.EvaluateAsync<string>("sessionStorage.token");
        peer.Http.DefaultRequestHeaders.Authorization = new("Bearer", token);
        using var response = await peer.Http.PostAsync(new Uri("token?expires-in=1s", UriKind.Relative), null);
        var brief = JsonNode.Parse(await response.Content.ReadAsStringAsync())!["token"];
        await tab.Page.RouteAsync(
            "**/{GetOverview,caller}", route => route.ContinueAsync(new() { Headers = [new("Authorization", $"Bearer {brief}")] }));
        await tab.SeeAsync("Your session has ended. Sign in again to continue.");
        await tab.Page.UnrouteAllAsync(new() { Behavior = UnrouteBehavior.Wait });
        await SignInAsync("pä:ss");

        await Expect(tab.Field("Name")).ToHaveValueAsync("half done");
        Assert.DoesNotContain(token, await tab.Page.Context.StorageStateAsync());

        async Task SignInAsync(string password)
        {
            await tab.TypeAsync("User name", "zoë");
            await tab.TypeAsync("Password or key", password);
            await tab.PressAsync("Sign in");
        }
    }

    /// <summary>Creates a user with a key, and returns the words of the command for Kubo, which end in the key.</summary>
    private static async Task<string[]> CreateUserAsync(ConsoleTab tab, string name, string role)
    {
        await tab.PressAsync("New user");
        await tab.TypeAsync("Name", name);
        await tab.ChooseAsync("Role", role);
        if (role == "pin")
            await tab.TypeAsync("Storage limit (GB)", "0.001");
        await tab.ConfirmAsync("Save");
        await tab.PressAsync("New key", tab.Row(name));
        await tab.PressAsync("Create key");
        var command = await tab.Dialog.GetByText("ipfs pin remote service add").InnerTextAsync();
        if (role == "admin")
            await tab.PressAsync(tab.Field("I have stored this key in a safe place"), "Space");
        await tab.ConfirmAsync("Close");
        return command.Split(' ');
    }

    private static async Task SwitchUserAsync(ConsoleTab tab, string current, string key)
    {
        await tab.PressAsync(current, tab.Page.GetByRole(AriaRole.Banner));
        await tab.PressAsync("Sign out");
        await tab.Page.Locator(".entrance").WaitForAsync();
        await tab.SignInAsync(key);
    }
}
