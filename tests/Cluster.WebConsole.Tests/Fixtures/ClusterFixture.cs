using System.Text.Json.Nodes;

namespace Cluster.WebConsole.Tests.Fixtures;

/// <summary>Three peers with Kubo that make two copies, and a tab in which the administrator anna is signed in.</summary>
public sealed class ClusterFixture(BrowserFixture browser) : SharedCluster
{
    public ConsoleTab Tab { get; private set; } = null!;

    public string Key => AdminKey;

    public PeerProcess Peer => Cluster.Members[0].Peer;

    protected override ClusterBuilder Builder => ClusterBuilder.Peers(3).WithCopies(2, 2).WithKeys("anna").With(json =>
    {
        var cluster = json["cluster"]!;
        // Only the console retries and moves pins.
        cluster["pin_recover_interval"] = "1h";
        cluster["disable_repinning"] = true;
        cluster["monitor_ping_interval"] = "15s";
        json["api"]!["restapi"]!["console"] = new JsonObject { ["gateways"] = new JsonArray("https://ipfs.example.org") };
    });

    protected override FactAttribute Requirement => new BrowserFactAttribute();

    protected override async Task PrepareAsync()
    {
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

    public override async ValueTask DisposeAsync()
    {
        if (Tab is not null)
            await Tab.Page.Context.CloseAsync();
        await base.DisposeAsync();
    }
}
