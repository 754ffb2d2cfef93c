namespace Cluster.WebConsole.Tests;

// An action applies only to what the user has seen.
public sealed partial class ConsistencyTests
{
    private const string ChangeUrl = "**/FolderService/ChangeFolder";

    [BrowserFact]
    public async Task An_upload_asks_before_it_replaces_a_file_that_has_arrived_meanwhile()
    {
        using var files = new TemporaryFiles();
        await CreateFolderAsync("team", "readme");
        await using var tab = await fixture.OpenAsync("/pins/folder?name=team");
        tab.ExpectedErrors.Add("status of 400");
        await tab.SeeAsync("readme");

        await CollideAsync("small.bin", 100, ChangeUrl, "Leave mine out", "Added 0 of 1 file to team.");
        Assert.Equal(3, await GetSizeAsync("team", "small.bin"));

        // These sizes take the other two ways into a folder: a pin that is linked, and a resumable upload.
        foreach (var (size, url) in ((int, string)[])[(2_000_000, ChangeUrl), (32 << 20, "**/api/v1/tus/*")])
        {
            await CollideAsync($"video-{size}.bin", size, url, "Replace with mine", "Added 1 file to team.");
            Assert.Equal(size, await GetSizeAsync("team", $"video-{size}.bin"));
        }

        Assert.Empty((await Peer.CallAsync("UploadService/ListUploads"))["uploads"]!.AsArray());
        Assert.DoesNotContain("files for a folder", await Peer.ListAsync());

        async Task CollideAsync(string name, int size, string url, string answer, string report)
        {
            var held = await tab.HoldAsync(url, () => tab.DropAsync(files.Create(name, size)));
            await PutAsync("team", name);
            await held.ContinueAsync();
            await Expect(tab.Tray).ToContainTextAsync($"that yours would replace:{name}");
            Assert.Equal(3, await GetSizeAsync("team", name));
            if (size == 100)
                Assert.Empty(await tab.AuditLooksAsync("upload-clash"));
            await tab.PressAsync(answer);
            await tab.SeeAsync(report);
            await tab.PressAsync("Dismiss", tab.Tray);
        }
    }

    [BrowserFact]
    public async Task Remove_Move_and_a_rollback_show_what_a_colleague_has_changed_and_ask_again()
    {
        await CreateFolderAsync("plans", "drafts/a", "target/b", "memo");
        await using var tab = await fixture.OpenAsync("/pins/folder?name=plans");
        tab.ExpectedErrors.AddRange(["status of 400", "status of 404", "status of 409"]);

        await tab.Field("Select drafts").CheckAsync();
        await tab.PressAsync("Remove");
        await PutAsync("plans", "drafts/late");
        await tab.PressAsync("Remove", tab.Dialog);
        await tab.SeeAsync("added drafts/late");
        Assert.Empty(await tab.AuditLooksAsync("remove-again"));
        Assert.Equal(3, await GetSizeAsync("plans", "drafts/late"));
        await tab.ConfirmAsync("Remove");
        await Expect(tab.EntryNames).ToHaveTextAsync(["target", "memo"]);

        await tab.Field("Select memo").CheckAsync();
        await tab.PressAsync("Move");
        await tab.PressAsync("target");
        var steps = new[] { new { move = new { from = "target", to = "renamed" } } };
        await Peer.CallAsync("FolderService/ChangeFolder", new { folder = "plans", steps });
        await tab.PressAsync("Move here");
        await tab.SeeAsync("removed target/");
        await tab.PressAsync("renamed");
        Assert.Empty(await tab.AuditLooksAsync("move-again"));
        await tab.ConfirmAsync("Move here");
        await Expect(tab.EntryNames).ToHaveTextAsync(["renamed"]);

        await Expect(tab.Row("newest")).ToContainTextAsync("Version 6");
        await tab.PressAsync("Go back to this", tab.Row("Removed 1 item"));
        await PutAsync("plans", "precious");
        await tab.PressAsync("Go back");
        await tab.SeeAsync("removed precious");
        Assert.Empty(await tab.AuditLooksAsync("rollback-again"));
        Assert.Equal(3, await GetSizeAsync("plans", "precious"));
        await tab.ConfirmAsync("Go back");
        await Expect(tab.EntryNames).ToHaveTextAsync(["target", "memo"]);
    }

    [BrowserFact]
    public async Task Add_asks_about_the_name_of_a_folder_and_each_drop_keeps_its_question()
    {
        using var files = new TemporaryFiles();
        files.Create("album/new.txt");
        await CreateFolderAsync("album", "old.txt", "raw/1");
        await using var tab = await fixture.OpenAsync("/add");

        await tab.ChooseFilesAsync("Choose a folder", $"{files.Root}/album");
        await tab.PressAsync("Upload and pin");
        await tab.SeeAsync("would become a second pin with the same name");
        await tab.PressAsync("Cancel");
        await tab.TypeAsync("Name", "album");
        await tab.PressAsync("Upload and pin");
        await tab.SeeAsync("would replace all its files");
        Assert.Empty(await tab.AuditLooksAsync("taken-name"));
        await tab.PressAsync("Add the files to that folder");
        await tab.PressAsync("View folder");
        await Expect(tab.EntryNames).ToHaveTextAsync(["raw", "new.txt", "old.txt"]);

        await tab.DropAsync(files.Create("old.txt", 7));
        await tab.SeeAsync("This replaces 1 file");
        await tab.DropAsync(files.Create("raw"));
        await tab.PressAsync("Add and replace");
        await tab.SeeAsync("A file and a folder cannot replace each other");
        await Expect(tab.Control("Add")).ToBeDisabledAsync();
        await tab.ConfirmAsync("Cancel");
        await tab.SeeAsync("Added 1 file to album.");
        Assert.Equal(7, await GetSizeAsync("album", "old.txt"));
    }

    [BrowserFact]
    public async Task Running_work_a_new_key_and_the_own_session_are_not_given_up_unnoticed()
    {
        using var files = new TemporaryFiles();
        var key = await Peer.CreateUserAsync("lena", "admin");
        await Peer.CreateUserAsync("lenas-bot", "pin");
        await using var tab = await fixture.OpenAsync("/users?name=lena", key);
        tab.ExpectedErrors.Add("net::ERR_");

        await tab.PressAsync("Suspend", tab.Row("admin"));
        await tab.SeeAsync("You are signed in as this user.");
        Assert.Empty(await tab.AuditLooksAsync("suspend-self"));
        await tab.ConfirmAsync("Cancel");
        await tab.PressAsync("Rotate", tab.Row("lenas-bot"));
        await tab.PressAsync("Rotate", tab.Dialog);
        await tab.SeeAsync("Copy this key now.");
        await tab.Page.Keyboard.PressAsync("Escape");
        await tab.Page.Keyboard.PressAsync("Escape");
        await tab.ShowAsync("/add");
        await tab.SeeAsync("Copy this key now.");
        await tab.ConfirmAsync("Close");

        await tab.ChooseFilesAsync("Choose files", files.Create("speech.txt"));
        await tab.HoldAsync("**/add?*", () => tab.PressAsync("Upload and pin"));
        await tab.PressAsync("lena", tab.Page.GetByRole(AriaRole.Banner));
        await tab.PressAsync("Sign out");
        await tab.SeeAsync("Signing out breaks it off.");
        Assert.Empty(await tab.AuditLooksAsync("sign-out-busy"));
        await tab.ConfirmAsync("Cancel");

        tab.Page.Dialog += (_, dialog) => _ = dialog.AcceptAsync();
        await tab.Page.ReloadAsync();
        await tab.SeeAsync("The upload of speech.txt had not finished");
        Assert.Empty(await tab.AuditLooksAsync("unfinished"));
        await tab.ChooseFilesAsync("Choose files", $"{files.Root}/speech.txt");
        await tab.PressAsync("Upload and pin");
        await tab.SeeAsync("speech.txt is pinned.");
        await Expect(tab.Tray).Not.ToContainTextAsync("had not finished");
    }

    private async Task CreateFolderAsync(string folder, params string[] paths)
    {
        await Peer.CallAsync("FolderService/CreateFolder", new { folder, cidVersion = 1 });
        await PutAsync(folder, paths);
    }

    /// <summary>Stores files of three bytes, as a colleague would.</summary>
    private async Task PutAsync(string folder, params string[] paths) => await Peer.CallAsync(
        "FolderService/ChangeFolder", new { folder, steps = paths.Select(path => new { put = new { path, data = "QmVu" } }) });

    private async Task<long> GetSizeAsync(string folder, string path) =>
        long.Parse($"{(await Peer.CallAsync("ContentService/GetContentInfo", new { cid = folder, path }))["sizeBytes"]}", null);
}
