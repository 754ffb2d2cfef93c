using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Serving;

namespace Cluster.WebConsole.Tests.Fixtures;

/// <summary>Three peers with content gateways, an administrator, and the user alice who owns the sites.</summary>
public sealed class SiteFixture : ServingFixture
{
    public string OwnerKey { get; private set; } = "";

    /// <summary>The peer that accepts the changes. Its HTTP client has the administrator's key.</summary>
    public PeerProcess Peer => Holders[0].Peer;

    protected override ClusterBuilder Builder => base.Builder.WithKeys("anna");

    protected override FactAttribute Requirement => new BrowserFactAttribute();

    protected override async Task PrepareAsync()
    {
        await base.PrepareAsync();
        OwnerKey = await Peer.CreateUserAsync("alice", "pin", new { maxBytes = 1_000_000 });
    }

    /// <summary>Adds a site of alice with two copies, under the host <c>NAME.test</c>.</summary>
    public Task AddSiteAsync(string name) => RunCtlAsync(
        AdminKey, "sites", "add", "--host", $"{name}.test", "--owner", "alice", "--keep", "2", "--rmin", "2", "--rmax", "2", name);

    public async Task<string> RunCtlAsync(string key, params string[] arguments)
    {
        string[] connection = ["--host", $"/ip4/127.0.0.1/tcp/{Peer.RestPort}", "--key", key];
        var (code, output) = await PublishedPrograms.RunAsync(PublishedPrograms.Ctl, [.. connection, .. arguments]);
        Assert.True(code == 0, output);
        return output;
    }

    /// <summary>Returns the status and the text of a site's page.</summary>
    public async Task<string> ReadAsync(ClusterMember member, string name, string path = "/")
    {
        using var response = await GetAsync(member, path, $"Host: {name}.test");
        return $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}";
    }

    /// <summary>Waits until the response of every peer for a page begins with a text.</summary>
    public Task WaitForPageAsync(string name, string start, string path = "/") => Eventually.HoldsAsync(
        BrowserFixture.Timeout,
        async () => (await Task.WhenAll(Cluster.Members.Select(member => ReadAsync(member, name, path))))
            .FirstOrDefault(page => !page.StartsWith(start, StringComparison.Ordinal)),
        Cluster.Logs);

    /// <summary>Calls a method that adds a version, and waits until that is live.</summary>
    public async Task AddVersionAsync(string method, string name, JsonObject request)
    {
        request["name"] = name;
        var version = (string)(await Peer.CallAsync($"SiteService/{method}", request))["id"]!;
        var query = new { name, version, wait = true };
        await Peer.WaitAsync("SiteService/GetSiteVersion", query, found => (string?)found["state"] == "SITE_VERSION_STATE_LIVE");
    }
}
