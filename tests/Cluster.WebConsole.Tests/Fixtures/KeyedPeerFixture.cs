namespace Cluster.WebConsole.Tests.Fixtures;

/// <summary>One peer with Kubo, whose administrator is root.</summary>
public sealed class KeyedPeerFixture(BrowserFixture browser) : SharedCluster
{
    public PeerProcess Peer => Cluster.Members[0].Peer;

    protected override ClusterBuilder Builder => ClusterBuilder.Peers(1).WithKeys("root");

    protected override FactAttribute Requirement => new BrowserFactAttribute();

    /// <summary>Opens a page in a new profile, and signs in with a key or else as root.</summary>
    public async Task<ConsoleTab> OpenAsync(string path, string? key = null)
    {
        var tab = await browser.OpenAsync(Peer);
        await tab.LoadAsync(path);
        await tab.SignInAsync(key ?? AdminKey);
        return tab;
    }

    /// <summary>Pins a CID of which no copy is made, and returns it.</summary>
    public async Task<string> PinAsync(object options) =>
        (string)(await Peer.CallAsync("PinService/CreatePin", new { cid = ApiCalls.CreateUnreadableCid(), options }))["cid"]!;
}
