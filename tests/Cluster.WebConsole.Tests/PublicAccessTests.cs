using System.Text.Json;

namespace Cluster.WebConsole.Tests;

[Trait("Category", "Long")]
[Collection(nameof(BrowserFixture))]
public sealed class PublicAccessTests(ClusterFixture fixture) : IClassFixture<ClusterFixture>
{
    private ConsoleTab Tab => fixture.Tab;

    [BrowserFact]
    public async Task The_page_of_a_pin_says_whether_others_can_fetch_it_and_what_to_do()
    {
        var members = fixture.Cluster.Members;
        await Tab.ShowAsync($"/pins/{await fixture.Cluster.StoreAsync("press photos", "media", members[0], members[1])}");
        await Tab.SeeAsync("could not tell whether others can fetch this pin");

        // These peers stay on loopback and have no swarm key, so the other verdicts are prepared ones.
        const string Private = """{"verdict":"PUBLIC_VERDICT_PRIVATE","summary":"Private","holders":[]}""";
        await Tab.Page.RouteAsync("**/CheckPublicAccess", route => route.FulfillAsync(new() { Body = Private }));
        await Tab.PressAsync("Check again");
        await Tab.SeeAsync("A site or a gateway link may still serve it");
        var faults = await Tab.AuditLooksAsync("public-private");

        object[] findings =
        [
            Describe("dht", "GOOD", "Kubo is in the public DHT, and knows 212 of its nodes."),
            Describe("reachability", "FAILED", "Other nodes cannot connect to Kubo.", "Open Kubo's swarm port (4001 by default)."),
            Describe("announcements", "WARNING", "Announcements lag by about 95 min.", "Raise Provide.DHT.MaxWorkers in Kubo."),
            Describe("search", "UNKNOWN", "The search for the CID failed: <b>boom</b>", "Check again."),
            Describe("browsers", "GOOD", $"Browsers can dial /dns4/45-0-0-1.{new string('k', 62)}.libp2p.direct/tcp/4001/tls/ws."),
        ];
        var holders = members.Take(2).Select(member => new { peer = new { id = member.Id }, verdict = "PUBLIC_VERDICT_NO", findings });
        var summary = "No: others cannot reliably fetch this pin from any of its holders.";
        var body = JsonSerializer.Serialize(new { verdict = "PUBLIC_VERDICT_NO", summary, holders });
        await Tab.Page.RouteAsync("**/CheckPublicAccess", route => route.FulfillAsync(new() { Body = body }));
        await Tab.PressAsync("Check again");
        await Tab.SeeAsync("Open Kubo's swarm port");
        await Tab.SeeAsync("<b>boom</b>");
        faults.AddRange(await Tab.AuditLooksAsync("public-unreachable"));
        await Tab.Page.UnrouteAllAsync(new() { Behavior = UnrouteBehavior.Wait });

        Assert.True(faults.Count == 0, string.Join('\n', faults));
        Tab.AssertCleanLog();
    }

    private static object Describe(string check, string state, string message, string cure = "") =>
        new { check, state = "PUBLIC_CHECK_STATE_" + state, message, cure };
}
