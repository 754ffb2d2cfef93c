using Cluster.Consensus.Undo;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using static Cluster.Consensus.Tests.Folders.FolderPeer;
using static Cluster.Consensus.Tests.Users.UserActions;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Folders;

public sealed class FolderPurgeTests : IAsyncLifetime
{
    private static readonly PinScope ForAlice = PinScope.FromCaller(new() { User = "alice", Role = V1.Role.Pin, Administrator = "root" });

    private readonly FolderPeer _folders = new();

    public ValueTask InitializeAsync() => _folders.InitializeAsync();

    public ValueTask DisposeAsync() => _folders.DisposeAsync();

    [Theory]
    [InlineData("")]
    [InlineData("alice")]
    public async Task The_unpinned_uploads_and_pins_of_the_folder_are_purged_and_no_others(string owner)
    {
        var folder = Docs with { Owner = owner };
        var scope = owner.Length > 0 ? ForAlice : PinScope.All;
        await CreateAsync(folder);
        await AddAndRemoveAsync(folder with { Name = FolderUploads.PinName }, 4, earlier: 1);
        await AddAndRemoveAsync(folder, 5);
        await _folders.AddAsync(folder with { Name = "other" }, 6);
        await AddAndRemoveAsync(folder with { Name = FolderUploads.PinName }, 7, earlier: 6);
        await AddAndRemoveAsync(folder with { Name = "export" }, 8, earlier: 1);
        await AddAndRemoveAsync(folder with { Owner = Bob.Name }, 9);

        var planned = await _folders.PurgeAsync(folder, [2], scope, dryRun: true);
        Assert.Empty(_folders.Purged);
        var done = await _folders.PurgeAsync(folder, [2], scope);

        Assert.Equal([$"{TestPeer.Cid(4)}", $"{TestPeer.Cid(5)}"], planned.RemovedPins.Order(StringComparer.Ordinal));
        Assert.Equal([TestPeer.Cid(2), TestPeer.Cid(4), TestPeer.Cid(5)], _folders.Purged.OrderBy(cid => cid.Bytes[4]));
        Assert.Empty(done.Warnings);
    }

    [Fact]
    public async Task The_upload_of_an_administrator_into_a_users_folder_is_purged()
    {
        var folder = Docs with { Owner = Alice.Name };
        await CreateAsync(folder);
        await AddAndRemoveAsync(Docs with { Name = FolderUploads.PinName }, 4, earlier: 1);

        var done = await _folders.PurgeAsync(folder, [2], ForAlice);

        Assert.Equal([$"{TestPeer.Cid(4)}"], done.RemovedPins);
    }

    [Fact]
    public async Task A_user_unpins_but_purges_nothing()
    {
        var folder = Docs with { Owner = Alice.Name };
        await CreateAsync(folder);

        var done = await _folders.PurgeAsync(folder, [2]);

        Assert.Contains("only an administrator", Assert.Single(done.Warnings));
        Assert.Equal([1, 3], _folders.ListKept(Alice.Name));
        Assert.Empty(_folders.Purged);
    }

    [Fact]
    public async Task Every_version_that_had_the_file_loses_its_message()
    {
        await _folders.AddAsync(Docs, 1);
        await _folders.ChangeAsync(Docs, 2, path: "dir/secret");
        await _folders.ChangeAsync(Docs, 3, path: "other");
        await _folders.ChangeAsync(Docs, 4, path: "dir/secret");
        await _folders.ChangeAsync(Docs, 5, path: "later");

        await _folders.PurgeAsync(Docs, [2, 3]);

        Assert.Equal(["later: about later", "dir: ", "other: ", "dir: ", ": "], Describe(Docs));
    }

    [Fact]
    public async Task The_notes_of_a_failed_purge_say_that_some_are_left_out()
    {
        await CreateAsync(Docs);
        for (var number = 10; number < 40; number++)
            await AddAndRemoveAsync(Docs, number);
        _folders.PurgeError = "it is away";

        var done = await _folders.PurgeAsync(Docs, [2]);

        Assert.StartsWith("11 more notes are left out", done.Warnings[^1]);
    }

    [Theory]
    [InlineData("")]
    [InlineData("alice")]
    public async Task The_purge_of_a_pin_erases_what_the_records_tell_of_it_once_it_has_succeeded(string owner)
    {
        var folder = Docs with { Owner = owner };
        await CreateAsync(folder);
        await _folders.ChangeAsync(folder, 4, path: "later");
        await _folders.Peer.Operations.UnpinAsync(GetScope(folder), TestPeer.Cid(2), default);
        var before = Describe(folder);

        _folders.PurgeError = "it is away";
        await PurgePinAsync(2);
        Assert.Equal(before, Describe(folder));
        _folders.PurgeError = "";
        await PurgePinAsync(2);

        Assert.Equal(["later: about later", ": about dir/secret", ": ", ": "], Describe(folder));
    }

    [Fact]
    public async Task The_purge_of_a_pin_leaves_the_paths_that_a_merge_needs()
    {
        await CreateAsync(Docs);
        await _folders.DivergeAsync(Docs, 4, 5);
        await _folders.Peer.UnpinAsync(3);
        var before = Describe(Docs);

        await PurgePinAsync(3);

        Assert.Equal(before, Describe(Docs));
    }

    [Fact]
    public async Task A_purge_names_the_versions_that_another_folder_still_keeps()
    {
        await CreateAsync(Docs);
        await _folders.AddAsync(Docs with { Name = "copy" }, 4);
        await _folders.ChangeAsync(Docs with { Name = "copy" }, 2);

        var purged = await _folders.PurgeAsync(Docs, [1, 2]);

        Assert.Equal([$"{TestPeer.Cid(2)}"], purged.StillPinned);
    }

    private async Task CreateAsync(FolderKey folder)
    {
        await _folders.AddAsync(folder, 1);
        await _folders.ChangeAsync(folder, 2, path: "dir/secret");
        await _folders.ChangeAsync(folder, 3, path: "dir/secret");
    }

    private async Task AddAndRemoveAsync(FolderKey name, int number, int? earlier = null)
    {
        await _folders.AddAsync(name, number, new() { Base = earlier is { } known ? TestPeer.Cid(known) : default });
        await _folders.Peer.Operations.UnpinAsync(GetScope(name), TestPeer.Cid(number), default);
    }

    private Task PurgePinAsync(int number) =>
        _folders.Peer.Get<UndoRequests>().PurgeAsync(new() { Cid = TestPeer.Cid(number).ToByteString() }, default);

    private string[] Describe(FolderKey folder) =>
        [.. _folders.GetHistory(folder).Versions.Select(version => $"{string.Join(' ', version.CoveringPaths)}: {version.Message}")];
}
