using System.Text.Json.Nodes;

namespace Cluster.WebConsole.Tests.Fixtures;

/// <summary>Three peers with Kubo that make two copies, and a tab in which the administrator anna is signed in.</summary>
public sealed class ClusterFixture(BrowserFixture browser) : IAsyncLifetime
{
    public LocalCluster Cluster { get; private set; } = null!;

    public ConsoleTab Tab { get; private set; } = null!;

    public string Key { get; private set; } = "";

    public PeerProcess Peer => Cluster.Members[0].Peer;

    public async Task InitializeAsync()
    {
        if (new BrowserFactAttribute().Skip is not null)
            return;
        Cluster = await LocalCluster.StartAsync(3, json =>
        {
            var cluster = json["cluster"]!;
            (cluster["replication_factor_min"], cluster["replication_factor_max"]) = (2, 2);
            // Only the console retries and moves pins.
            (cluster["pin_recover_interval"], cluster["disable_repinning"]) = ("1h", true);
            cluster["monitor_ping_interval"] = "15s";
            json["api"]!["restapi"]!["console"] = new JsonObject { ["gateways"] = new JsonArray("https://ipfs.example.org") };
        });
        Key = await Peer.CreateUserAsync("anna", "admin");
        foreach (var member in Cluster.Members)
            member.Peer.Http.DefaultRequestHeaders.Authorization = new("Bearer", Key);
        Tab = await browser.OpenAsync(Peer);
        await Tab.LoadAsync();
        await Tab.SignInAsync(Key);
        Tab.AssertCleanLog();
    }

    /// <summary>Removes all pins, and waits until every peer takes new ones.</summary>
    public async Task ResetAsync()
    {
        if (await Peer.ListAsync("cid") is { Length: > 0 } cids)
            await Peer.CallAsync("PinService/BatchDeletePins", new { cids });
        await Peer.WaitAsync("OverviewService/PlanPin", new { minCopies = 3 }, plan => (bool)plan["possible"]!);
        Tab.Device = InputDevice.Mouse;
    }

    public async Task DisposeAsync()
    {
        if (Tab is not null)
            await Tab.Page.Context.CloseAsync();
        if (Cluster is not null)
            await Cluster.DisposeAsync();
    }
}
