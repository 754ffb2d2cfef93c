namespace Cluster.WebConsole.Tests.Fixtures;

/// <summary>Checks what a tab shows with axe, for content that does not fit its width, and for small buttons on a phone.</summary>
internal static class PageAudit
{
    private const string FindFaults = """
        async () => {
            const rules = { 'target-size': { enabled: true } };
            const { violations } = await axe.run({ resultTypes: ['violations'], preload: false, rules });
            const wide = [...document.querySelectorAll('html, dialog, .card')].filter((box) => box.scrollWidth > box.clientWidth + 1);
            const buttons = innerWidth < 768 ? [...document.querySelectorAll('button, .button')] : [];
            return [
                ...buttons.filter(({ offsetHeight: h }) => h > 0 && h < 44).map((button) => `too low for a finger: ${button.outerHTML}`),
                ...violations.map(({ id, nodes: [node] }) => `${id}: ${node.html} ${node.failureSummary}`),
                ...wide.map((box) => `too wide: ${box.outerHTML.slice(0, 100)}`),
                ...[...document.images].filter((image) => image.complete && !image.naturalWidth).map(({ src }) => `broken: ${src}`),
            ];
        }
        """;

    private static readonly Lazy<Task<string>> Axe = new(async () =>
    {
        var (code, output) = await PublishedPrograms.RunAsync($"{RepositoryPaths.Root}/tests/tools/npm-install", ["console"]);
        Assert.True(code == 0, output);
        return await File.ReadAllTextAsync($"{RepositoryPaths.Root}/console/node_modules/axe-core/axe.min.js");
    });

    public static async Task AuditAsync(this ConsoleTab tab)
    {
        var faults = await FindFaultsAsync(tab.Page);
        Assert.True(faults.Length == 0, string.Join('\n', faults));
    }

    /// <summary>Returns the faults on a phone, in dark and in light, and leaves a screenshot of each in <c>.test/console/</c>.</summary>
    public static async Task<List<string>> AuditLooksAsync(this ConsoleTab tab, string name)
    {
        List<string> faults = [];
        foreach (var look in (string[])["phone", "dark", "light"])
        {
            await tab.Page.SetViewportSizeAsync(look == "phone" ? 320 : 1280, 800);
            await tab.Page.EmulateMediaAsync(new() { ColorScheme = look == "dark" ? ColorScheme.Dark : ColorScheme.Light });
            await Expect(tab.Page.Locator("html.dark")).ToHaveCountAsync(look == "dark" ? 1 : 0);
            faults.AddRange((await FindFaultsAsync(tab.Page)).Select(fault => $"{name}, {look}: {fault}"));
            await tab.Page.ScreenshotAsync(new() { Path = $"{RepositoryPaths.Root}/.test/console/{name}-{look}.png", FullPage = true });
        }

        return faults;
    }

    private static async Task<string[]> FindFaultsAsync(IPage page)
    {
        await Expect(page.Locator(".loading")).ToHaveCountAsync(0);
        // The bars at the edges would cover parts of controls in a scrolled page.
        if (!await page.EvaluateAsync<bool>("() => { scrollTo(0, 0); return 'axe' in window; }"))
            await page.EvaluateAsync(await Axe.Value);
        return await page.EvaluateAsync<string[]>(FindFaults);
    }
}
