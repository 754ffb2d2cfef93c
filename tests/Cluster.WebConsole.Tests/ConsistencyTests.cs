using System.Text.Json.Nodes;

namespace Cluster.WebConsole.Tests;

/// <summary>Tests the parts that all pages share: sessions, forms, refusals and lists. The tests share one peer.</summary>
[Collection(nameof(BrowserFixture))]
public sealed partial class ConsistencyTests(BrowserFixture browser, KeyedPeerFixture fixture) : IClassFixture<KeyedPeerFixture>
{
    private PeerProcess Peer => fixture.Peer;

    [BrowserFact]
    public async Task Signing_out_also_ends_the_session_of_a_tab_that_shows_another_site()
    {
        await using var first = await fixture.OpenAsync("/users");
        var second = await first.Page.Context.NewPageAsync();
        await second.GotoAsync("/console/users");
        await Expect(second.Locator("tbody").First).ToContainTextAsync("root");
        await second.RouteAsync("http://other.test/", route => route.FulfillAsync(new() { Body = "another site" }));
        await second.GotoAsync("http://other.test/");

        await first.PressAsync("root", first.Page.GetByRole(AriaRole.Banner));
        await first.PressAsync("Sign out");
        await Expect(first.Field("Password or key")).ToBeVisibleAsync();
        await second.GoBackAsync();

        await Expect(second.GetByLabel("Password or key")).ToBeVisibleAsync();
        Assert.Null(await second.EvaluateAsync<string?>("sessionStorage.getItem('token')"));
        Assert.Null(await first.Page.EvaluateAsync<string?>("sessionStorage.getItem('token')"));
    }

    [BrowserFact]
    public async Task A_page_that_returns_from_the_cache_of_the_browser_notices_a_sign_out()
    {
        await using var tab = await fixture.OpenAsync("/users");

        // Playwright turns that cache off. A page gets no event for its own change of the storage, just as a cached one gets none.
        await tab.Page.EvaluateAsync(
            "localStorage.removeItem('session'); dispatchEvent(new PageTransitionEvent('pageshow', { persisted: true }))");

        await Expect(tab.Page.Locator(".shell")).ToHaveCountAsync(0);
        await Expect(tab.Field("Password or key")).ToBeVisibleAsync();
        Assert.Null(await tab.Page.EvaluateAsync<string?>("sessionStorage.getItem('token')"));
    }

    [BrowserFact]
    public async Task Loaded_pins_are_dropped_when_the_session_ends_and_when_the_role_changes()
    {
        await fixture.PinAsync(new { name = "payroll" });
        var key = await Peer.CreateUserAsync("dora", "admin");
        await using var tab = await fixture.OpenAsync("/pins?query=payroll", key);
        tab.ExpectedErrors.AddRange(["status of 403", "net::ERR_"]);
        await Expect(tab.PinNames).ToHaveTextAsync(["payroll"]);

        await Peer.CallAsync("UserService/SuspendUser", new { name = "dora" });
        await tab.SeeAsync("Your session has ended.");
        await Expect(tab.PinNames).ToHaveCountAsync(0);
        await tab.PressAsync(tab.Page.GetByText("Lost your key?"));
        Assert.Empty(await tab.AuditLooksAsync("session-ended"));
        await Peer.CallAsync("UserService/ResumeUser", new { name = "dora" });
        await tab.SignInAsync(key);
        await Expect(tab.PinNames).ToHaveTextAsync(["payroll"]);

        await Peer.CallAsync("UserService/UpdateUser", new { name = "dora", role = "USER_ROLE_PIN" });
        await tab.SeeAsync("No pin matches");
        await Expect(tab.PinNames).ToHaveCountAsync(0);
    }

    [BrowserFact]
    public async Task The_first_key_stays_on_the_screen_until_it_is_stored_and_a_lost_one_can_be_replaced()
    {
        await using var cluster = await ClusterBuilder.DefaultPeers().StartAsync();
        await cluster.Peer.CallAsync("UserService/CreateUser", new { name = "eve", role = "USER_ROLE_ADMIN" });
        await using var tab = await browser.OpenAsync(cluster.Peer);
        await using var withoutKey = await browser.OpenAsync(cluster.Peer);
        tab.ExpectedErrors.AddRange(["status of 401", "status of 503", "net::ERR_"]);
        withoutKey.ExpectedErrors.AddRange(tab.ExpectedErrors);
        await withoutKey.LoadAsync("/users");
        await tab.LoadAsync("/pins");
        await tab.NavigateAsync("Users");
        await tab.PressAsync("New key");
        await tab.PressAsync("Create key");
        await tab.SeeAsync("Copy this key now.");

        await tab.Page.Keyboard.PressAsync("Escape");
        await tab.Page.Keyboard.PressAsync("Escape");
        await tab.Page.GoBackAsync();
        await Expect(tab.Control("Close")).ToBeDisabledAsync();
        Assert.Empty(await tab.AuditLooksAsync("first-key"));
        await tab.PressAsync(tab.Field("I have stored this key in a safe place"));
        await tab.ConfirmAsync("Close");

        // This page has not got the key, like one that has lost the response.
        await withoutKey.PressAsync(withoutKey.Page.GetByText("Lost your key?"));
        var setting = await withoutKey.Page.GetByText("basic_auth_credentials").InnerTextAsync();
        var (name, value) = JsonNode.Parse($"{{{setting}}}")!.AsObject().Single();
        await cluster.Peer.StopDaemonAsync();
        await cluster.Peer.ConfigureAsync(json => json["api"]!["restapi"]![name] = value!.DeepClone());
        await cluster.Peer.StartDaemonAsync();
        await withoutKey.LoadAsync("/users");
        await withoutKey.TypeAsync("User name", "NAME");
        await withoutKey.SignInAsync("PASSWORD");
        await withoutKey.PressAsync("New key");
        await withoutKey.PressAsync("Create key");
        await withoutKey.SeeAsync("Copy this key now.");
    }
}
