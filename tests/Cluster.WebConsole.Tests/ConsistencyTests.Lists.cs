namespace Cluster.WebConsole.Tests;

public sealed partial class ConsistencyTests
{
    [BrowserFact]
    public async Task A_search_finds_and_sorts_names_as_people_read_them()
    {
        string[] names = ["\u00c4pfel", "Mu\u0308ller", "photo.png", "Zebra"];
        foreach (var name in names)
            await fixture.PinAsync(new { name, metadata = new { department = "marketing " } });
        await using var tab = await fixture.OpenAsync("/pins?order=name");

        await tab.SearchAsync("department=marketing");
        await Expect(tab.PinNames).ToHaveTextAsync(names);
        Assert.Empty(await tab.AuditLooksAsync("metadata"));
        Assert.True(await tab.Page.Locator("td.pin-metadata bdi").Last.EvaluateAsync<bool>(
            "value => value.clientWidth > 0 && value.scrollWidth <= value.clientWidth"));
        await tab.SearchAsync("M\u00fcller");
        await Expect(tab.PinNames).ToHaveTextAsync([names[1]]);
        await tab.SearchAsync("Pho*");
        await Expect(tab.PinNames).ToHaveTextAsync([names[2]]);

        await tab.LoadAsync("/activity?name=Pho*");
        await Expect(tab.Row("Pinned photo.png")).ToBeVisibleAsync();

        await tab.NavigateAsync("Users");
        await tab.TypeAsync("Find a user", "nobody");
        await tab.SeeAsync("No user matches \"nobody\".");
        await Expect(tab.Page.GetByText("No keys yet")).ToHaveCountAsync(0);
    }

    [BrowserFact]
    public async Task Back_returns_to_the_same_rows_and_they_follow_an_unpin_and_its_undo()
    {
        var requests = Enumerable.Range(0, 300).Select(i => new { cid = InlineCids.Create(8, i), options = new { name = $"row {i:000}" } });
        await Peer.CallAsync("PinService/BatchCreatePins", new { requests });
        await using var tab = await fixture.OpenAsync("/pins?order=name&query=row*");
        tab.ExpectedErrors.AddRange(["status of 404", "net::ERR_"]);
        var (row, neighbour) = (tab.Control("row 250"), tab.Control("row 251"));
        await tab.Page.WaitForFunctionAsync(
            "() => { scrollBy(0, 200); return document.querySelector('[aria-rowindex=\"252\"]')?.getBoundingClientRect().top < 400; }");

        await tab.PressAsync(row);
        await tab.PressAsync("Unpin");
        await tab.ConfirmAsync("Unpin");
        await tab.Page.GoBackAsync();

        await Expect(neighbour).ToBeInViewportAsync();
        await Expect(row).ToHaveCountAsync(0);
        await tab.PressAsync("Undo");
        await Expect(row).ToBeInViewportAsync();
    }
}
