namespace Cluster.WebConsole.Tests.Fixtures;

/// <summary>The one Chromium of all tests, started at its first use.</summary>
[CollectionDefinition(nameof(BrowserFixture))]
public sealed class BrowserFixture : IAsyncLifetime, ICollectionFixture<BrowserFixture>
{
    /// <summary>A name for loopback that the browser treats like a machine in a LAN: as no secure context.</summary>
    public const string LanHost = "storage";

    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(120);

    private IPlaywright? _playwright;
    private IBrowser? _browser;

    public Task InitializeAsync() => Task.CompletedTask;

    /// <summary>Opens a tab in a new profile.</summary>
    public async Task<ConsoleTab> OpenAsync(PeerProcess peer, string host = "127.0.0.1")
    {
        _playwright ??= await Playwright.CreateAsync();
        _browser ??= await _playwright.Chromium.LaunchAsync(new()
        {
            ExecutablePath = Environment.GetEnvironmentVariable("PATH")!.Split(':').Select(path => $"{path}/chromium").First(File.Exists),
            Args =
            [
                "--disable-gpu", "--no-proxy-server",
                $"--host-resolver-rules=MAP {LanHost} 127.0.0.1, MAP *.test 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
            ],
        });
        var context = await _browser.NewContextAsync(new() { BaseURL = $"http://{host}:{peer.RestPort}", Locale = "en-US" });
        context.SetDefaultTimeout((float)Timeout.TotalMilliseconds);
        SetDefaultExpectTimeout((float)Timeout.TotalMilliseconds);
        return new ConsoleTab(await context.NewPageAsync());
    }

    public async Task DisposeAsync()
    {
        if (_browser is not null)
            await _browser.DisposeAsync();
        _playwright?.Dispose();
    }
}
