namespace Cluster.WebConsole.Tests;

[Trait("Category", "Long")]
[Collection(nameof(BrowserFixture))]
public sealed class AuditLogTests(ClusterFixture fixture) : IClassFixture<ClusterFixture>
{
    private ConsoleTab Tab => fixture.Tab;

    [BrowserFact]
    public async Task An_administrator_sees_who_changed_a_user_on_another_peer_and_a_reader_does_not()
    {
        var readerKey = await fixture.Peer.CreateUserAsync("rita", "read");
        await fixture.Peer.CallAsync("SiteService/CreateSite", new { name = "docs", hosts = (string[])["docs.example.org"] });
        var change = new { name = "rita", limits = new { maxRequestsPerSecond = 900 } };
        await fixture.Cluster.Members[1].Peer.CallAsync("UserService/UpdateUser", change);
        await fixture.Peer.WaitAsync(
            "EventService/ListEvents", new { types = (string[])["audit.user.changed"] }, page => page["events"]!.AsArray().Count > 0);
        await fixture.Cluster.StoreAsync("press photos");

        await Tab.ShowAsync("/activity");
        await Tab.ChooseAsync("Show", "Users, keys, sites and denials");
        await Expect(Tab.Row("press photos")).ToHaveCountAsync(0);
        await Expect(Tab.Row("Changed the user rita")).ToContainTextAsync("max_requests_per_second: 900");
        await Expect(Tab.Row("Changed the user rita")).ToContainTextAsync("anna");
        var faults = await Tab.AuditLooksAsync("audit-log");
        Assert.True(faults.Count == 0, string.Join('\n', faults));

        await Tab.PressAsync("anna", Tab.Page.GetByRole(AriaRole.Banner));
        await Tab.ConfirmAsync("Sign out");
        await Tab.SignInAsync(readerKey);
        await Tab.ShowAsync("/activity?show=audit");
        await Tab.SeeAsync("press photos");
        await Expect(Tab.Row("the user")).ToHaveCountAsync(0);
        Tab.AssertCleanLog();
    }
}
