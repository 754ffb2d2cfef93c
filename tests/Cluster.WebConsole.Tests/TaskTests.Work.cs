namespace Cluster.WebConsole.Tests;

// Uploads, publishing and pasted lists, which run outside the pages.
public sealed partial class TaskTests
{
    private const string ListField = "Or pin content that is already on IPFS";

    private ILocator Tray => Tab.Tray;

    [BrowserFact]
    public async Task Choices_of_files_add_up_a_retry_takes_corrections_and_a_link_brings_only_its_CID()
    {
        using var files = new TemporaryFiles();
        files.Create("photos/beach.png");
        await BeginAsync(InputDevice.Mouse, "/add");
        await Tab.ChooseFilesAsync("Choose files", files.Create("notes.txt"));
        await Tab.ChooseFilesAsync("Choose a folder", $"{files.Root}/photos");
        await Tab.SeeAsync("2 files, 200 B");
        await Tab.ChooseAsync("Copies", "Custom…");
        await Tab.TypeAsync("At least", "4");
        await Tab.TypeAsync("At most", "4");
        await Tab.PressAsync("Upload and pin");
        await Expect(Tray).ToContainTextAsync("This pin needs 4 peers");

        await Tab.TypeAsync("At least", "1");
        await Tab.TypeAsync("At most", "1");
        await Tab.ChooseAsync("Expires", "Custom…");
        await Tab.TypeAsync("Days", "99999999999");
        await Tab.PressAsync("Try again");
        await Expect(Tray).ToContainTextAsync("Enter an expiry of 1 to 36,500 days");
        Assert.True(await Tab.Field("Days").EvaluateAsync<bool>("field => field.validity.rangeOverflow"));
        await Tab.ChooseAsync("Expires", "Never");
        await Tab.PressAsync("Try again");
        await Tab.SeeAsync("Added 2 pins.");
        var pins = (await Peer.CallAsync("PinService/ListPins"))["pins"]!.AsArray();
        Assert.Equal(["notes.txt 1", "photos 1"], pins.Select(pin => $"{pin!["name"]} {pin["maxCopies"]}").Order());

        await Tab.ChooseFilesAsync("Choose files", files.Create("unrelated"));
        await Tab.NavigateAsync("Peers");
        await Tab.ShowAsync($"/add?cid={InlineCids.Create(1, 135)}&name=part");
        await Expect(Tab.Field(ListField)).ToHaveValueAsync(InlineCids.Create(1, 135));
        await Tab.PressAsync("Pin");
        await Expect(Tab.Page.Locator("h1")).ToHaveTextAsync("part");
    }

    [BrowserFact]
    public async Task An_upload_and_a_publication_report_their_ends_on_other_pages_of_a_phone_and_guard_a_reload()
    {
        using var files = new TemporaryFiles();
        files.Create("build/index.html");
        await Peer.CallAsync("SiteService/CreateSite", new { name = "news" });
        await using var tab = await OpenAsAsync(fixture.Key, "/add");
        await tab.Page.SetViewportSizeAsync(360, 640);
        tab.ExpectedErrors.Add("net::ERR_FAILED");

        await tab.ChooseFilesAsync("Choose files", files.Create("minutes.txt"));
        var upload = await tab.HoldAsync("**/add?*", () => tab.PressAsync("Upload and pin"));
        await tab.NavigateAsync("Peers");
        await Expect(tab.Page.GetByText("Uploading minutes.txt")).ToBeInViewportAsync();
        await upload.AbortAsync();
        await Expect(tab.Page.GetByText("It was not pinned.")).ToBeInViewportAsync();
        await tab.PressAsync("Try again");
        await Expect(tab.Page.GetByText("minutes.txt is pinned.")).ToBeInViewportAsync();
        await SaveViewAsync(tab, "work-uploaded");

        await tab.ShowAsync("/sites/news");
        await tab.ChooseFilesAsync("Choose a folder", $"{files.Root}/build");
        await tab.ConfirmAsync("Publish");
        await Expect(tab.Page.GetByText("The new version of news is live.")).ToBeInViewportAsync();
        files.Create("build/index.html");
        await tab.ChooseFilesAsync("Choose a folder", $"{files.Root}/build");
        upload = await tab.HoldAsync("**/add?*", () => tab.ConfirmAsync("Publish"));
        var question = new TaskCompletionSource<IDialog>(TaskCreationOptions.RunContinuationsAsynchronously);
        tab.Page.Dialog += (_, dialog) => question.TrySetResult(dialog);
        await tab.Page.EvaluateAsync("() => { setTimeout(() => location.reload()); }");
        await (await question.Task.WaitAsync(BrowserFixture.Timeout)).DismissAsync();
        await tab.NavigateAsync("Sites");
        await Expect(tab.Row("news")).ToContainTextAsync("Publishing");
        await SaveViewAsync(tab, "work-running");
        await upload.AbortAsync();
        await Expect(tab.Page.GetByText("Could not publish news")).ToBeInViewportAsync();
        await Expect(tab.Row("news")).ToContainTextAsync("Live, but the last update failed");
        await SaveViewAsync(tab, "work-failed");
        Assert.Empty(await tab.AuditLooksAsync("work-failed"));
        await tab.PressAsync("Try again");
        await tab.SeeAsync("The new version of news is live.");
        await tab.Page.GotoAsync("about:blank");
        await Peer.CallAsync("SiteService/DeleteSite", new { name = "news" });
    }

    [BrowserFact]
    public async Task A_refused_publication_uploads_nothing_and_a_full_quota_admits_a_repeated_upload()
    {
        using var files = new TemporaryFiles();
        files.Create("build/index.html");
        var key = await Peer.CreateUserAsync("quinn", "pin", new { maxBytes = 1_000_000, maxPins = 1 });
        await Peer.CallAsync("SiteService/CreateSite", new { name = "diary", owner = "quinn" });
        await using var tab = await OpenAsAsync(key, "/sites/diary");
        tab.ExpectedErrors.AddRange(["status of 400", "status of 403"]);

        await tab.ChooseFilesAsync("Choose a folder", $"{files.Root}/build");
        await tab.TypeAsync("Message", new string('a', 2001));
        await tab.PressAsync("Publish");
        await tab.SeeAsync("a message has at most 2000 characters, and this one has 2001");
        await tab.TypeAsync("Message", "");
        await tab.PressAsync(tab.Field("Publish as a preview, under an address of its own"), "Space");
        await tab.TypeAsync("Name of the preview", "17");
        await tab.PressAsync("Publish");
        await tab.SeeAsync("use one such as pr-17");
        await tab.ConfirmAsync("Cancel");
        Assert.Empty(await Peer.ListAsync());

        var video = files.Create("video", 700_000);
        await tab.PressAsync("Add");
        await UploadAsync(video, "video is pinned.");
        await tab.PressAsync("Dismiss");
        await tab.ChooseFilesAsync("Choose files", video);
        await tab.SeeAsync("unless you already store the same content");
        await tab.PressAsync("Upload and pin");
        await tab.SeeAsync("video was pinned already.");
        await UploadAsync(files.Create("film", 800_000), "The upload failed: quinn has reached the limit of 1 pin.");

        await tab.Page.GotoAsync("about:blank");
        await Peer.CallAsync("SiteService/DeleteSite", new { name = "diary" });
        await Peer.CallAsync("UserService/DeleteUser", new { name = "quinn", unpin = true });

        async Task UploadAsync(string path, string report)
        {
            await tab.ChooseFilesAsync("Choose files", path);
            await tab.PressAsync("Upload and pin");
            await tab.SeeAsync(report);
        }
    }

    [BrowserFact]
    public async Task A_pasted_path_takes_a_name_a_wrong_one_is_explained_and_the_search_for_one_can_be_canceled()
    {
        const string unfindable = "/ipfs/bafybeih22o2lqjyoumhqtqjwjomq3mzvdmxxeaivw52aoh2mytrlujo7yi/a";
        using var files = new TemporaryFiles();
        files.Create("letters/a.txt");
        var root = await files.AddWithCtlAsync(fixture, "letters");
        await BeginAsync(InputDevice.Mouse, "/add");

        await Tab.TypeAsync(ListField, $"\"/ipfs/{root}/a.txt\" First letter\n{root}/a.txt/b");
        await Tab.PressAsync("Pin");
        await Expect(Tray).ToContainTextAsync("the content has no such file or directory");
        await Expect(Tray).Not.ToContainTextAsync("Code: 500");
        await Expect(Tab.Field(ListField)).ToHaveValueAsync($"/ipfs/{root}/a.txt/b");
        Assert.Empty(await Tab.AuditLooksAsync("work-paths"));

        await Tab.TypeAsync(ListField, $"{unfindable}\n{InlineCids.Create(1, 136)} Second letter");
        await Tab.PressAsync("Pin");
        await Expect(Tray).ToContainTextAsync("1 of 2");
        await Tab.PressAsync("Cancel");
        await Expect(Tray).ToContainTextAsync("Added 1 pin.Stopped before the peer confirmed 1 item.");
        await Expect(Tab.Field(ListField)).ToHaveValueAsync(unfindable);
        Assert.Equal(["", "First letter", "Second letter"], await Peer.ListAsync());
    }

    /// <summary>Leaves a screenshot of what is in view in <c>.test/console/</c>.</summary>
    private static Task<byte[]> SaveViewAsync(ConsoleTab tab, string name) =>
        tab.Page.ScreenshotAsync(new() { Path = $"{RepositoryPaths.Root}/.test/console/{name}-view.png" });

    private async Task<ConsoleTab> OpenAsAsync(string key, string path)
    {
        var tab = await browser.OpenAsync(Peer);
        await tab.LoadAsync(path);
        await tab.SignInAsync(key);
        return tab;
    }
}
