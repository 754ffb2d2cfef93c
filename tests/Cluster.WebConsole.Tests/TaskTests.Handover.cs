namespace Cluster.WebConsole.Tests;

public sealed partial class TaskTests
{
    [BrowserFact]
    [Trait("Category", "Long")]
    public async Task What_a_removed_user_has_left_is_handed_over_with_a_new_name_for_a_folder()
    {
        var root = Peer.Http.DefaultRequestHeaders.Authorization;
        var keys = new[] { await Peer.CreateUserAsync("max", "pin"), await Peer.CreateUserAsync("nia", "pin", new { maxPins = 1 }) };
        foreach (var (index, key) in keys.Index())
        {
            Peer.Http.DefaultRequestHeaders.Authorization = new("Bearer", key);
            var cid = InlineCids.Create(2, 80 + index);
            await Peer.CallAsync("PinService/CreatePin", new { cid, options = new { name = "<b>docs" } });
            await Peer.CallAsync("FolderService/UpdateFolder", new { folder = "<b>docs", keepVersions = 5 });
        }

        Peer.Http.DefaultRequestHeaders.Authorization = root;
        await Peer.CallAsync("UserService/DeleteUser", new { name = "max", keepPins = true });
        await BeginAsync(InputDevice.Mouse, "/users?name=max");
        await Tab.PressAsync("Hand over");
        await Tab.ChooseAsync("New owner", "nia");
        await Tab.SeeAsync("This hands over 1 pin, 1 folder and 0 sites.");
        await Tab.SeeAsync("2 pins are more than nia's limit of 1.");
        await Expect(Tab.Field("New name for <b>docs")).ToHaveValueAsync("<b>docs-max");
        await AuditOnceAsync();
        await Tab.Field("New name for <b>docs").FillAsync("archive");
        await Tab.ConfirmAsync("Hand over");

        await Expect(Tab.Row("max")).ToHaveCountAsync(0);
        var versions = await Peer.CallAsync("FolderService/ListFolderVersions", new { folder = "archive", owner = "nia" });
        Assert.Contains($"{InlineCids.Create(2, 80)}", versions.ToJsonString());
        await Peer.CallAsync("UserService/DeleteUser", new { name = "nia", unpin = true });
    }
}
