using Cluster.Testing.LocalIpfs;

namespace Cluster.WebConsole.Tests;

/// <summary>The list at a million pins, or as many as <c>CONSOLE_PINS</c> says. <c>bench/console</c> shows the figures.</summary>
[Trait("Category", "Long")]
[Collection(nameof(BrowserFixture))]
public sealed class LargePinsetTests(BrowserFixture browser, ITestOutputHelper output)
{
    private const string Daemon = "bench/support/full-daemon.mjs";

    private readonly int _count = int.Parse(Environment.GetEnvironmentVariable("CONSOLE_PINS") ?? "1000000");

    [BrowserFact]
    public async Task The_list_scrolls_both_ways_within_its_budgets()
    {
        using var ports = PortReservation.Take();
        using var daemon = PublishedPrograms.Start("node", [Daemon, "serve", $"{_count}", $"{ports.First}"], _ => { }, output.WriteLine);
        try
        {
            await using var peer = await ClusterBuilder.DefaultPeers().CreatePeerAsync($"/ip4/127.0.0.1/tcp/{ports.First}");
            await ImportAndStartAsync(peer);
            await using var tab = await browser.OpenAsync(peer);
            await tab.Page.AddInitScriptAsync("""
                new MutationObserver(() => { if (document.querySelector('td')) window.firstRows ??= performance.now(); })
                    .observe(document, { childList: true, subtree: true });
                """);

            await LoadAsync(tab, "first rows, while Chromium is still starting", "", _count - 1);
            await LoadAsync(tab, "first rows of the oldest", "?order=oldest", 0);
            await ScrollAsync(tab, 4000, 1);
            await CheckBudgetsAsync(tab);
            await ScrollAsync(tab, 0, -1);
            await LoadAsync(tab, "beginning of a name", "?query=item+0000012*", 1200);
            await LoadAsync(tab, "first rows by name, descending", "?order=name-desc", _count - 1);
            var cid = (string)(await peer.CallAsync("PinService/ListPins", new { name = "item 000000777" }))["pins"]![0]!["cid"]!;
            await LoadAsync(tab, "start of a CID", $"?query={cid[..^4]}…{cid[^4..]}", 777);
            await LoadAsync(tab, "text within a name", "?query=000004321", 4321);
            await Expect(tab.Page.GetByText("1 found", new() { Exact = true })).ToBeVisibleAsync();
            output.WriteLine($"end of that scan: {await tab.Page.EvaluateAsync<double>("performance.now()"):F0} ms");

            await tab.SearchAsync("item 000001*");
            await tab.PressAsync(tab.Field("Select item 000001000"));
            await tab.PressAsync("Select all matches");
            await tab.SeeAsync("1,000 selected");
            await tab.PressAsync("Unpin");
            await tab.ConfirmAsync("Unpin");
            await tab.PressAsync("Clear search");
            await tab.SeeAsync($"{_count - 1000:N0} pins");
        }
        finally
        {
            daemon.Kill();
        }
    }

    /// <summary>Scrolls screen by screen to a pin. At each step the rows must follow those before, and state their position.</summary>
    private static async Task ScrollAsync(ConsoleTab tab, int goal, int direction)
    {
        const string script = """
            async ([goal, direction]) => {
                const rank = (row) => Number(row.cells[1].textContent.slice(5));
                for (let last; ; ) {
                    const rows = [...document.querySelectorAll('tbody tr')];
                    const first = rank(rows[0]);
                    if (rows.some((row, i) => rank(row) !== first + i || row.ariaRowIndex != first + i + 2)) return `disorder at ${first}`;
                    if (Math.abs(first - last) > 60) return `jump from ${last} to ${first}`;
                    if ((first - goal) * direction >= 0) return null;
                    last = first;
                    scrollBy(0, direction * 1000);
                    await new Promise(requestAnimationFrame);
                }
            }
            """;
        Assert.Null(await tab.Page.EvaluateAsync<string?>(script, new[] { goal, direction }).WaitAsync(BrowserFixture.Timeout));
    }

    private async Task ImportAndStartAsync(PeerProcess peer)
    {
        const string script = """node "$0" export-named "$1" "$2" >"$4/pins" && "$3" --config "$4" state import --force "$4/pins" """;
        var (code, log) = await PublishedPrograms.RunAsync("sh", ["-c", script, Daemon, $"{_count}", peer.Id, peer.Program, peer.Folder]);
        Assert.True(code == 0, log);
        await peer.StartDaemonAsync();
        await Eventually.HoldsAsync(TimeSpan.FromMinutes(10), async () =>
        {
            var copies = (string?)(await peer.CallAsync("PeerService/ListPeers"))["peers"]![0]!["counts"]?["copies"];
            return copies == $"{_count}" ? null : $"the tracker has {copies} copies";
        });
    }

    private async Task LoadAsync(ConsoleTab tab, string figure, string query, int firstRank)
    {
        await tab.LoadAsync("/pins" + query);
        await Expect(tab.PinNames.First).ToHaveTextAsync($"item {firstRank:D9}");
        output.WriteLine($"{figure}: {await tab.Page.EvaluateAsync<double>("firstRows"):F0} ms");
    }

    private async Task CheckBudgetsAsync(ConsoleTab tab)
    {
        var session = await tab.Page.Context.NewCDPSessionAsync(tab.Page);
        await session.SendAsync("HeapProfiler.collectGarbage");
        var heap = (await session.SendAsync("Runtime.getHeapUsage"))!.Value;
        var megabytes = (heap.GetProperty("usedSize").GetDouble() + heap.GetProperty("embedderHeapUsedSize").GetDouble()) / 1e6;
        var elements = await tab.Page.Locator("*").CountAsync();
        output.WriteLine($"after 4000 of {_count} rows: {megabytes:F1} MB of live heap (budget: 60), {elements} elements (budget: 3000)");
        Assert.InRange(megabytes, 0, 60);
        Assert.InRange(elements, 0, 3000);
        var keptRows = await tab.Page.Locator("tbody").EvaluateAsync<double>("body => body.offsetHeight / body.rows[0].offsetHeight");
        Assert.InRange(keptRows, 1900, 2001);
    }
}
