using Cluster.EndToEnd.Tests.Content;

namespace Cluster.WebConsole.Tests;

public sealed partial class TaskTests
{
    [BrowserTheory]
    [InlineData(InputDevice.Mouse)]
    public async Task The_overview_says_that_all_pins_have_their_copies(InputDevice device)
    {
        await fixture.Cluster.StoreAsync("report");
        await Peer.CallAsync("BackupService/RecordBackup", new { id = "nightly", startTime = DateTime.UtcNow.AddHours(-5) });
        await BeginAsync(device, "");

        await Tab.SeeAsync("All pins are fully replicated");
        await Tab.SeeAsync("All 3 peers are online, and no copies have failed.");
        await Expect(Tab.Fact("Healthy")).ToContainTextAsync("1 ");
        await Expect(Tab.Fact("Oldest integrity check")).ToContainTextAsync("ago");
        await Expect(Tab.Fact("Last complete backup")).ToContainTextAsync("5 h");
        await Expect(Tab.Fact("Usable capacity")).ToContainTextAsync("with 2 copies");
        await Expect(Tab.Page.Locator("canvas")).ToHaveCountAsync(4);
        await AuditOnceAsync();

        await Tab.PressAsync("6 h");
        await Expect(Tab.Page).ToHaveURLAsync("/console?hours=6");
        await Tab.PressAsync("Show as table");
        await Expect(Tab.Dialog.Locator("th")).ToHaveTextAsync(["Time", "Pins"]);
    }

    [BrowserTheory]
    [InlineData(InputDevice.Mouse)]
    public async Task A_pin_says_where_it_is_and_what_it_waits_for(InputDevice device)
    {
        var file = IpfsContent.CreateFile(2000);
        var cid = await Members[1].Ipfs.AddFileAsync(file, "&only-hash=true&cid-version=1");
        await Peer.PinAsync(cid, $"name=late&replication=1&user-allocations={Members[1].Id}");
        await BeginAsync(device);

        await Tab.SearchAsync(cid);
        await Tab.SeeAsync("0 of 1 copy is stored. 1 is being fetched.");
        await Expect(Tab.Row("peer2")).ToContainTextAsync("attempt 1");
        await Tab.PressAsync("Who has this content?");
        var search = await Peer.CallAsync("OverviewService/FindProviders", new { cid, safeOnly = true });
        await Tab.SeeAsync((bool)search["skipped"]! ? "can crash a Kubo before 0.43" : "No node offers this content.");
        await Tab.ConfirmAsync("Close");

        await Members[1].Ipfs.AddFileAsync(file, "&pin=false&cid-version=1");
        await Tab.SeeAsync("Only one copy is stored.");
        await Tab.PressAsync("Verify now");
        await Expect(Tab.Row("peer2").Locator("[data-title='Last verified'] time")).ToBeVisibleAsync();
        await Expect(Tab.Fact("Size")).ToHaveTextAsync("2 kB");
        await Expect(Tab.Fact("Owner")).ToHaveTextAsync("anna");
        await AuditOnceAsync();
    }

    [BrowserTheory]
    [InlineData(InputDevice.Mouse)]
    public async Task Failed_copies_are_explained_and_retried(InputDevice device)
    {
        var cid = ApiCalls.CreateUnreadableCid();
        await Peer.PinAsync(cid, $"name=odd&replication=1&user-allocations={Peer.Id}");
        await BeginAsync(device);

        await Tab.NavigateAsync("Problems");
        await Tab.SeeAsync("1 failed copy, 1 cause");
        await Expect(Tab.Row("peer1: failed")).ToContainTextAsync("odd");
        await Expect(Tab.Row("The IPFS daemon cannot read this format.")).ToContainTextAsync("peer1");
        await AuditOnceAsync();
        var before = (int)(await Peer.JsonAsync($"pins/{cid}?local=true"))!["peer_map"]![Peer.Id]!["attempt_count"]!;
        await Tab.PressAsync(device == InputDevice.Mouse ? "Retry" : "Retry all");

        await Tab.SeeAsync("Retried 1 pin.");
        await Peer.WaitAsync("PinService/GetPin", new { cid }, pin => (int)pin["status"]!["copies"]![0]!["attempts"]! > before);
        await Expect(Tab.Control("View pins")).ToHaveAttributeAsync("href", $"/console/pins?status=failed&peer={Peer.Id}");

        await fixture.Cluster.StoreAsync("whole");
        await Tab.NavigateAsync("Pins");
        await Expect(Tab.PinNames).ToHaveCountAsync(2);
        await Tab.ChooseAsync("Status", "Too few copies");
        await Expect(Tab.PinNames).ToHaveTextAsync(["odd"]);
    }

    [BrowserTheory]
    [InlineData(InputDevice.Mouse)]
    public async Task A_full_peer_comes_first_and_names_its_limit(InputDevice device)
    {
        await Members[2].SetStorageMaxAsync("1kB");
        try
        {
            await BeginAsync(device, "");

            await Tab.SeeAsync("of 1 kB) and accepts no new pins.");
            await Expect(Tab.Row("peer").First).ToContainTextAsync("peer3Full");
            await Expect(Tab.Page.Locator("canvas")).ToHaveCountAsync(4);
            await Tab.PressAsync("peer3");
            await Expect(Tab.Fact("IPFS ID")).ToContainTextAsync(Members[2].Ipfs.Id);
            await AuditOnceAsync();
        }
        finally
        {
            await Members[2].SetStorageMaxAsync("10GB");
        }
    }

    [BrowserTheory]
    [InlineData(InputDevice.Mouse)]
    public async Task A_drain_moves_the_only_copy_so_that_the_peer_may_stop(InputDevice device)
    {
        var cid = await fixture.Cluster.StoreAsync("only copy", "web", Members[1]);
        // The dialogs ask once, so all peers must have the pin before.
        await fixture.Cluster.SamePinsetAsync(BrowserFixture.Timeout);
        await Peer.WaitAsync("JobService/GetDrain", new { peer = Members[1].Id }, plan => (string?)plan["queued"] == "1");
        await BeginAsync(device);
        var row = Tab.Row("Safe to stop?").Filter(new() { HasText = "peer2" });
        await Tab.PressAsync("Safe to stop?", row);
        await Tab.SeeAsync("No other peer has a copy. Drain this peer first.");
        await Tab.ConfirmAsync("Close");

        await Tab.PressAsync("Drain", row);
        await Tab.SeeAsync("This moves 1 pin (");
        await Tab.ConfirmAsync("Drain");

        await Peer.WaitAsync("JobService/GetDrain", new { peer = Members[1].Id }, drain =>
            (bool)drain["settled"]! && (string?)drain["blocked"] == "0");
        await Expect(row).ToContainTextAsync("Drained");
        Assert.True(await Members[0].Ipfs.HasPinAsync(cid) || await Members[2].Ipfs.HasPinAsync(cid));
        await AuditOnceAsync();
        await Tab.PressAsync("Safe to stop?", row);
        await Tab.SeeAsync("Yes.");
        await Tab.ConfirmAsync("Close");
        await Tab.PressAsync("Stop draining", row);
        await Expect(Tab.Control("Drain", row)).ToBeVisibleAsync();
    }

    [BrowserTheory]
    [InlineData(InputDevice.Mouse)]
    public async Task Activity_names_who_unpinned_and_restores_the_pin(InputDevice device)
    {
        var name = $"backup {device}";
        await Peer.UnpinAsync(await fixture.Cluster.StoreAsync(name));
        await BeginAsync(device);

        await Tab.NavigateAsync("Activity");
        var row = Tab.Row($"Unpinned {name}");
        await Expect(row).ToContainTextAsync("anna");
        await AuditOnceAsync();
        await Tab.PressAsync("Restore", row);

        await Expect(row).ToContainTextAsync("Pinned again");
        Assert.Equal([name], await Peer.ListAsync());
    }
}
