using System.Collections.Concurrent;

namespace Cluster.WebConsole.Tests.Fixtures;

/// <summary>A tab with the console, used as a person would: by the names of its controls.</summary>
public sealed class ConsoleTab : IAsyncDisposable
{
    private readonly ConcurrentQueue<string> _errors = new();

    public ConsoleTab(IPage page)
    {
        Page = page;
        page.Context.WebError += (_, error) => _errors.Enqueue(error.Error);
        // Violations of the content security policy are logged as errors too.
        page.Context.Console += (_, message) =>
        {
            if (message.Type == "error")
                _errors.Enqueue($"{message.Text} {message.Location}");
        };
    }

    public IPage Page { get; }

    public InputDevice Device { get; set; }

    /// <summary>Parts of the messages that the browser logs for requests which the test makes fail.</summary>
    public List<string> ExpectedErrors { get; } = [];

    public ILocator Dialog => Page.GetByRole(AriaRole.Dialog);

    public ILocator PinNames => Page.Locator("td.pin-name");

    public ILocator EntryNames => Page.Locator(".entries a");

    public ILocator Tray => Page.Locator(".tray");

    /// <summary>The open dialog, or without one the page.</summary>
    private ILocator Front => Page.Locator("body, dialog[open]").Last;

    public ILocator Row(string text) => Front.Locator("tbody tr", new() { HasText = text });

    public ILocator Field(string label) => Front.GetByLabel(label, new() { Exact = true });

    public ILocator Fact(string title) =>
        Page.Locator("dl > div", new() { Has = Page.GetByText(title, new() { Exact = true }) }).Locator("dd");

    public ILocator Control(string name, ILocator? within = null) =>
        (within ?? Front).GetByRole(AriaRole.Button, new() { Name = name, Exact = true })
            .Or((within ?? Front).GetByRole(AriaRole.Link, new() { Name = name, Exact = true })).First;

    public Task LoadAsync(string path = "") => Page.GotoAsync("/console" + path);

    /// <summary>Shows another page as the history would, without loading the console again.</summary>
    public Task ShowAsync(string path) => Page.EvaluateAsync(
        "path => { history.pushState(null, '', path); dispatchEvent(new PopStateEvent('popstate')); }", "/console" + path);

    public Task SeeAsync(string text) => Expect(Front.GetByText(text).And(Page.Locator(":not(#announcer)")).First).ToBeVisibleAsync();

    public Task NavigateAsync(string section) => PressAsync(Page.Locator("nav a", new() { HasText = section }));

    public Task PressAsync(string name, ILocator? within = null) => PressAsync(Control(name, within));

    public async Task PressAsync(ILocator control, string key = "Enter")
    {
        await ReachAsync(control);
        await (Device == InputDevice.Mouse ? control.ClickAsync() : control.PressAsync(key));
    }

    /// <summary>Presses a button of the dialog, and waits until that has closed.</summary>
    public async Task ConfirmAsync(string name)
    {
        await PressAsync(name, Dialog);
        await Expect(Dialog).ToHaveCountAsync(0);
    }

    public async Task TypeAsync(string label, string text)
    {
        await ReachAsync(Field(label));
        await Field(label).FillAsync(text);
    }

    public async Task ChooseAsync(string label, string option)
    {
        await ReachAsync(Field(label));
        await Field(label).SelectOptionAsync(new SelectOptionValue { Label = option });
    }

    public async Task ChooseFilesAsync(string button, params string[] paths) =>
        await (await Page.RunAndWaitForFileChooserAsync(() => PressAsync(button))).SetFilesAsync(paths);

    /// <summary>Drags a file or a folder from the file manager, and drops it on the page.</summary>
    public async Task DropAsync(string path)
    {
        var session = await Page.Context.NewCDPSessionAsync(Page);
        var data = new { items = Array.Empty<object>(), files = new[] { path }, dragOperationsMask = 1 };
        foreach (var type in (string[])["dragEnter", "dragOver", "drop"])
            await session.SendAsync("Input.dispatchDragEvent", new() { ["type"] = type, ["x"] = 600, ["y"] = 500, ["data"] = data });
    }

    /// <summary>Holds back the next request to a URL that an action causes.</summary>
    public async Task<IRoute> HoldAsync(string url, Func<Task> act)
    {
        var held = new TaskCompletionSource<IRoute>(TaskCreationOptions.RunContinuationsAsynchronously);
        await Page.RouteAsync(url, route => held.TrySetResult(route) ? Task.CompletedTask : route.FallbackAsync());
        await act();
        return await held.Task.WaitAsync(BrowserFixture.Timeout);
    }

    /// <summary>Lets the peer execute the next request to a URL whose body matches, and drops its answer.</summary>
    public async Task LoseAnswerAsync(string url, Func<string, bool>? matches = null)
    {
        var isLost = false;
        await Page.RouteAsync(url, async route =>
        {
            if (isLost || matches?.Invoke(route.Request.PostData ?? "") == false)
            {
                await route.FallbackAsync();
                return;
            }

            isLost = true;
            await route.FetchAsync();
            await route.AbortAsync();
        });
    }

    public async Task SearchAsync(string text)
    {
        await TypeAsync("Search by CID, name or key=value", text);
        await Page.Keyboard.PressAsync("Enter");
    }

    public async Task SignInAsync(string key)
    {
        ExpectedErrors.Add("status of 401");
        await TypeAsync("Password or key", key);
        await PressAsync("Sign in");
        await Page.Locator("nav").WaitForAsync();
    }

    public void AssertCleanLog()
    {
        var unexpected = _errors.Where(error => !ExpectedErrors.Any(error.Contains)).ToArray();
        _errors.Clear();
        ExpectedErrors.Clear();
        Assert.True(unexpected.Length == 0, string.Join('\n', unexpected));
    }

    public async ValueTask DisposeAsync()
    {
        await Page.Context.CloseAsync();
        AssertCleanLog();
    }

    /// <summary>Moves the focus to a control with the Tab key alone, if the keyboard is in use.</summary>
    private async Task ReachAsync(ILocator control)
    {
        const string nextKey = """
            target => target === document.activeElement ? null
                : document.activeElement.compareDocumentPosition(target) & Node.DOCUMENT_POSITION_FOLLOWING ? 'Tab' : 'Shift+Tab'
            """;
        if (Device == InputDevice.Mouse)
            return;
        await Expect(control).ToBeEnabledAsync();
        for (var presses = 0; await control.EvaluateAllAsync<string?>($"([found]) => ({nextKey})(found)") is { } key; presses++)
        {
            Assert.True(presses < 100, $"the Tab key does not reach {control}");
            await Page.Keyboard.PressAsync(key);
        }
    }
}
