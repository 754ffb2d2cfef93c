namespace Cluster.WebConsole.Tests.Fixtures;

/// <summary>The Chromium that all tests share, started at its first use.</summary>
[CollectionDefinition(nameof(BrowserFixture))]
public sealed class BrowserFixture : IAsyncLifetime, ICollectionFixture<BrowserFixture>
{
    /// <summary>A name for loopback that the browser treats like a machine in a LAN: as no secure context.</summary>
    public const string LanHost = "storage";

    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(120);

    private const string Chromium = "chromium";

    // tests/tools/step names the headless shell here. It has the same engine, and needs a third less processor time.
    private static readonly string Preferred = Environment.GetEnvironmentVariable("CLUSTER_TEST_BROWSER") ?? Chromium;

    private readonly Dictionary<string, IBrowser> _browsers = [];
    private IPlaywright? _playwright;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    /// <summary>Opens a tab in a new profile.</summary>
    public async Task<ConsoleTab> OpenAsync(PeerProcess peer, string host = "127.0.0.1", bool needsPdfViewer = false)
    {
        var browser = await GetBrowserAsync(needsPdfViewer ? Chromium : Preferred);
        var context = await browser.NewContextAsync(new() { BaseURL = $"http://{host}:{peer.RestPort}", Locale = "en-US" });
        context.SetDefaultTimeout((float)Timeout.TotalMilliseconds);
        SetDefaultExpectTimeout((float)Timeout.TotalMilliseconds);
        return new ConsoleTab(await context.NewPageAsync());
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var browser in _browsers.Values)
            await browser.DisposeAsync();
        _playwright?.Dispose();
    }

    private async Task<IBrowser> GetBrowserAsync(string program)
    {
        if (_browsers.TryGetValue(program, out var browser))
            return browser;
        _playwright ??= await Playwright.CreateAsync();
        return _browsers[program] = await _playwright.Chromium.LaunchAsync(new()
        {
            ExecutablePath = Environment.GetEnvironmentVariable("PATH")!.Split(':').Select(path => $"{path}/{program}").First(File.Exists),
            Args =
            [
                "--disable-gpu", "--no-proxy-server",
                $"--host-resolver-rules=MAP {LanHost} 127.0.0.1, MAP *.test 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
            ],
        });
    }
}
