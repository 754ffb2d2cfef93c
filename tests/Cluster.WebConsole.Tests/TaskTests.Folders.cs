namespace Cluster.WebConsole.Tests;

public sealed partial class TaskTests
{
    private ILocator EntryNames => Tab.EntryNames;

    [BrowserFact]
    public async Task Files_are_dropped_into_a_folder_and_arranged_there_and_a_version_leads_back()
    {
        using var files = new TemporaryFiles();
        files.Create("archive/a.txt");
        files.Create("archive/b.txt");
        files.Create("scans/large.bin", 2_000_000);
        await BeginAsync(InputDevice.Mouse, $"/pins/{await files.AddWithCtlAsync(fixture, "archive")}");
        await Expect(EntryNames).ToHaveTextAsync(["a.txt", "b.txt"]);

        await Tab.DropAsync(files.Create("50% ü#?.txt"));
        await Tab.TypeAsync("Name", "Parish / 50%");
        await Tab.ConfirmAsync("Save and continue");
        await Tab.SeeAsync("Added 1 file to Parish / 50%.");
        await Expect(EntryNames).ToHaveTextAsync(["50% ü#?.txt", "a.txt", "b.txt"]);
        await Tab.DropAsync($"{files.Root}/scans");
        await Expect(EntryNames).ToHaveTextAsync(["scans", "50% ü#?.txt", "a.txt", "b.txt"]);
        await Tab.PressAsync("New folder");
        await Tab.TypeAsync("Name", "old");
        await Tab.ConfirmAsync("Create");
        await Expect(EntryNames).ToHaveCountAsync(5);

        Tab.ExpectedErrors.Add("status of 400");
        await Tab.Field("Select a.txt").CheckAsync();
        await Tab.PressAsync("Rename");
        await Tab.TypeAsync("Name", "b.txt");
        await Tab.PressAsync("Rename");
        await Tab.SeeAsync("\"b.txt\" is a file in the folder");
        await Tab.TypeAsync("Name", "c.txt");
        await Tab.ConfirmAsync("Rename");
        await Tab.Field("Select c.txt").CheckAsync();
        await Tab.Field("Select b.txt").CheckAsync();
        await AuditOnceAsync();
        await Tab.PressAsync("Move");
        await Tab.PressAsync("old");
        await Tab.ConfirmAsync("Move here");
        await Expect(EntryNames).ToHaveTextAsync(["old", "scans", "50% ü#?.txt"]);
        await Tab.Field("Select all").CheckAsync();
        await Tab.PressAsync("Remove");
        await Tab.ConfirmAsync("Remove");
        await Tab.SeeAsync("This folder is empty.");

        await Tab.PressAsync("Changes", Tab.Row("Moved 2 items"));
        await Expect(Tab.Dialog.Locator("li")).ToHaveTextAsync(["removed b.txt", "removed c.txt", "added old/b.txt", "added old/c.txt"]);
        await Tab.ConfirmAsync("Close");
        await Tab.PressAsync("Go back to this", Tab.Row("Moved 2 items"));
        await Tab.ConfirmAsync("Go back");
        await Tab.PressAsync("old");
        await Expect(EntryNames).ToHaveTextAsync(["b.txt", "c.txt"]);
        await Tab.DropAsync(files.Create("b.txt", 7));
        await Tab.ConfirmAsync("Add and replace");
        await Expect(Tab.Page.Locator(".entries li").First).ToContainTextAsync("7 B");

        await Tab.NavigateAsync("Pins");
        await Expect(Tab.PinNames).ToHaveTextAsync(["Parish / 50%version 9"]);
        await Tab.Field("Select Parish / 50%").CheckAsync();
        await Tab.PressAsync("Unpin");
        await Tab.SeeAsync("this includes 7 old versions");
        await Tab.ConfirmAsync("Unpin");
        Assert.Empty(await Peer.ListAsync());
    }

    [BrowserFact]
    public async Task A_file_is_found_once_by_its_name_from_the_search_field_and_in_its_folder()
    {
        using var files = new TemporaryFiles();
        files.Create("papers/Letters/Mu\u0308ller bell 1931.txt");
        files.Create("papers/notes.txt");
        var cid = await files.AddWithCtlAsync(fixture, "papers");
        await Peer.CallAsync("PinService/UpdatePin", new { cid, options = new { name = "Papers" } });
        var steps = new[] { new { put = new { path = "Bells.txt", data = "ZGluZw==" } } };
        await Peer.CallAsync("FolderService/ChangeFolder", new { folder = "Papers", steps });
        await fixture.Cluster.StoreAsync("a plain file");
        await BeginAsync(InputDevice.Mouse);

        await Tab.SearchAsync("bell");
        await Tab.SeeAsync("2 items");
        await Expect(Tab.Page.Locator(".entries .label")).ToHaveTextAsync(["Bells.txtPapers", "Mu\u0308ller bell 1931.txtPapers/Letters"]);
        await AuditOnceAsync();
        await Tab.PressAsync("Bells.txt");
        await Expect(Tab.Page.Locator("pre")).ToHaveTextAsync("ding");

        await Tab.PressAsync("Papers");
        await Tab.TypeAsync("Find in this folder", "m\u00fcller");
        await Expect(EntryNames).ToHaveTextAsync(["Mu\u0308ller bell 1931.txt"]);
        await Expect(Tab.Field("Find in this folder")).ToBeFocusedAsync();
    }

    [BrowserFact]
    public async Task A_large_folder_scrolls_to_its_end_in_order_and_Back_returns_to_the_same_place()
    {
        const string scroll = """
            async (count) => {
                for (let seen = 0; seen < count; await new Promise(requestAnimationFrame)) {
                    const numbers = [...document.querySelectorAll('.entries a')].map((link) => Number(link.textContent.slice(5)));
                    if (numbers[0] > seen + 1 || numbers.some((number, i) => number !== numbers[0] + i)) return `${seen}, then ${numbers}`;
                    seen = numbers.at(-1);
                    if (seen < count) scrollBy(0, 600);
                }
                return null;
            }
            """;
        using var files = new TemporaryFiles();
        for (var i = 1; i <= 1100; i++)
            files.Create($"many/scans/scan-{i}", 0);
        await BeginAsync(InputDevice.Mouse, $"/pins/{await files.AddWithCtlAsync(fixture, "many")}");

        await Tab.PressAsync("scans");
        await Expect(Tab.Page.Locator("h2.breadcrumbs")).ToBeFocusedAsync();
        await Expect(EntryNames.First).ToHaveTextAsync("scan-1");
        Assert.Null(await Tab.Page.EvaluateAsync<string?>(scroll, 1100).WaitAsync(BrowserFixture.Timeout));
        Assert.InRange(await EntryNames.CountAsync(), 1, 100);

        await Tab.Control("scan-1090").EvaluateAsync(
            "link => { link.scrollIntoView({ block: 'center' }); return new Promise(requestAnimationFrame); }");
        var place = await Tab.Page.EvaluateAsync<double>("scrollY");
        await Tab.PressAsync("scan-1090");
        await Tab.SeeAsync("This file is empty.");
        await Tab.Page.GoBackAsync();

        await Expect(Tab.Control("scan-1090")).ToBeInViewportAsync();
        await Tab.Page.WaitForFunctionAsync("place => Math.abs(scrollY - place) < 1", place);
    }
}
