using System.Text;

namespace Cluster.WebConsole.Tests;

public sealed partial class TaskTests
{
    [BrowserFact]
    public async Task A_folder_of_images_is_a_grid_whose_pictures_lead_to_each_other_and_can_be_a_list()
    {
        using var files = new TemporaryFiles();
        var cid = await files.AddAlbumAsync(fixture);
        await BeginAsync(InputDevice.Mouse, $"/pins/{cid}");
        var tiles = Tab.Page.Locator(".tiles li");

        await Expect(tiles.Filter(new() { HasText = "day 1.svg" }).Locator("img")).ToHaveJSPropertyAsync("naturalWidth", 120);
        await Expect(tiles.Filter(new() { HasText = "broken.png" }).Locator(".thumbnail svg")).ToBeVisibleAsync();
        await AuditOnceAsync();
        await Tab.PressAsync("day 9.svg");
        await Expect(Tab.Page.Locator(".preview img")).ToHaveJSPropertyAsync("naturalWidth", 120);
        await Tab.PressAsync("Next picture");
        await Expect(Tab.Page.GetByAltText("Preview of day 10.svg")).ToHaveJSPropertyAsync("naturalWidth", 120);
        await Expect(Tab.Control("Next picture")).ToBeFocusedAsync();
        await Tab.Page.Keyboard.PressAsync("ArrowRight");
        await Tab.SeeAsync("Picture 12 of 26");

        await Tab.Page.GoBackAsync();
        await Tab.PressAsync("List");
        await Expect(Tab.Page.Locator(".entries li").First).ToHaveAttributeAsync("aria-setsize", "28");
        Assert.DoesNotContain("ran", await Tab.Page.TitleAsync());
    }

    [BrowserFact]
    public async Task An_audio_file_plays_on_its_page()
    {
        using var files = new TemporaryFiles();
        // The header of a WAV file with two seconds of 8,000 samples of one byte.
        var header = Convert.FromHexString("52494646A43E000057415645666D74201000000001000100401F0000401F00000100080064617461803E0000");
        await File.WriteAllBytesAsync(files.Create("tapes/bell.wav"), [.. header, .. new byte[16_000]]);
        await BeginAsync(InputDevice.Mouse, $"/pins/{await files.AddWithCtlAsync(fixture, "tapes")}");

        await Tab.PressAsync("bell.wav");

        await Expect(Tab.Page.Locator("audio")).ToHaveJSPropertyAsync("duration", 2);
        await Tab.Page.Locator("audio").EvaluateAsync("audio => audio.play()");
    }

    [BrowserFact]
    public async Task A_PDF_file_is_previewed_and_a_page_that_is_named_so_does_not_run()
    {
        using var files = new TemporaryFiles();
        await File.WriteAllTextAsync(files.Create("papers/invoice.pdf"), TemporaryFiles.Pdf, Encoding.ASCII);
        await File.WriteAllTextAsync(files.Create("papers/page.pdf"), "<!doctype html><script>top.document.title = 'ran'</script>");
        var cid = await files.AddWithCtlAsync(fixture, "papers");
        await using var tab = await browser.OpenAsync(Peer, needsPdfViewer: true);
        await tab.LoadAsync();
        await tab.SignInAsync(fixture.Key);
        tab.AssertCleanLog();

        foreach (var name in (string[])["invoice.pdf", "page.pdf"])
        {
            await tab.LoadAsync($"/pins/{cid}?path={name}");
            await Expect(tab.Page.Locator(".shell h1")).ToBeFocusedAsync();
            var frame = tab.Page.GetByTitle($"Preview of {name}");
            await Eventually.HoldsAsync(BrowserFixture.Timeout, async () =>
                await frame.EvaluateAsync<string?>("frame => frame.contentDocument?.contentType") is var type && type == "application/pdf"
                    ? null
                    : $"the frame shows {type}");

            Assert.DoesNotContain(fixture.Key, await frame.GetAttributeAsync("src"));
            Assert.StartsWith(cid[..4], await tab.Page.TitleAsync());
        }
    }
}
