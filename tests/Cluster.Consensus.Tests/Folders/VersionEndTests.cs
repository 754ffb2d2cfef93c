using Cluster.Contracts;
using Cluster.Pinset.SystemRecords;
using static Cluster.Consensus.Tests.Folders.FolderPeer;
using static Cluster.Consensus.Tests.Users.UserActions;

namespace Cluster.Consensus.Tests.Folders;

/// <summary>No end of a version may unpin a CID that another version, folder or party still has.</summary>
public sealed class VersionEndTests : IAsyncLifetime
{
    private readonly FolderPeer _folders = new();

    public static TheoryData<string, string> Ends { get; } = new()
    {
        { "", "unpin" }, { "", "limit" }, { "", "purge" }, { "alice", "unpin" }, { "alice", "limit" }, { "alice", "purge" },
    };

    public ValueTask InitializeAsync() => _folders.InitializeAsync();

    public ValueTask DisposeAsync() => _folders.DisposeAsync();

    [Theory]
    [MemberData(nameof(Ends))]
    public async Task A_version_that_nothing_else_has_is_unpinned(string owner, string end)
    {
        var folder = await CreateAsync(owner);

        await EndSecondAsync(folder, end);

        Assert.Equal([1, 3], _folders.ListKept(owner));
        Assert.Null(_folders.Peer.State.Find(TestPeer.Cid(2)));
    }

    [Theory]
    [MemberData(nameof(Ends))]
    public async Task Another_user_keeps_the_content(string owner, string end)
    {
        var folder = await CreateAsync(owner);
        await Bob.PinAsync(_folders.Peer, 2);

        await EndSecondAsync(folder, end);

        Assert.Equal([1, 3], _folders.ListKept(owner));
        Assert.Equal([2], _folders.ListKept(Bob.Name));
        Assert.Empty(_folders.Purged);
    }

    [Theory]
    [MemberData(nameof(Ends))]
    public async Task A_pin_that_has_been_given_another_name_stays(string owner, string end)
    {
        var folder = await CreateAsync(owner);
        await _folders.AddAsync(folder with { Name = "archive" }, 2);

        await EndSecondAsync(folder, end);

        Assert.Equal([1, 2, 3], _folders.ListKept(owner));
        Assert.Empty(_folders.Purged);
    }

    [Theory]
    [MemberData(nameof(Ends))]
    public async Task A_version_of_another_folder_keeps_the_content(string owner, string end)
    {
        var folder = await CreateAsync(owner);
        var other = new FolderVersion(new(owner, "copy"), FolderRecordCodec.CreateId("copy"), TestPeer.Cid(2), FolderVersionKind.First);
        await _folders.Peer.ForceAsync((other with { Created = _folders.Peer.Clock.GetUtcNow() }).ToPin());

        await EndSecondAsync(folder, end);

        Assert.Equal([1, 2, 3], _folders.ListKept(owner));
        Assert.Empty(_folders.Purged);
    }

    [Fact]
    public async Task An_administrator_keeps_the_content_of_a_users_version()
    {
        var folder = await CreateAsync(Alice.Name);
        await _folders.Peer.PinAsync(TestPeer.Request(2, new() { Name = folder.Name }));

        await _folders.ChangeAsync(folder, 3, unpin: true);

        Assert.Equal([2], _folders.ListKept());
        Assert.Equal([1, 3], _folders.ListKept(Alice.Name));
    }

    [Theory]
    [InlineData("")]
    [InlineData("alice")]
    public async Task A_CID_of_two_versions_goes_with_the_last_of_them(string owner)
    {
        var folder = await CreateAsync(owner);
        await _folders.ChangeAsync(folder, 3);
        await _folders.ChangeAsync(folder, 2);

        var answer = await _folders.ChangeAsync(folder, 4, unpin: true);

        Assert.Contains("version 2 of \"docs\" has it too", Assert.Single(answer.Result.Warnings));
        Assert.Equal([1, 2, 3, 4], _folders.ListKept(owner));
        await _folders.ActAsync(folder, new() { Limits = new() { KeepVersions = 1 } });
        Assert.Equal([1, 4], _folders.ListKept(owner));
    }

    [Theory]
    [InlineData("")]
    [InlineData("alice")]
    public async Task A_rollback_unpins_nothing_and_its_content_outlasts_the_version_that_had_it(string owner)
    {
        var folder = await CreateAsync(owner);
        await _folders.ChangeAsync(folder, 3);

        await RollBackAsync(folder, "2");

        Assert.Equal([1, 2, 3], _folders.ListKept(owner));
        await _folders.ActAsync(folder, new() { Keep = new() { Version = "3", Clear = true } });
        await _folders.ActAsync(folder, new() { Limits = new() { KeepVersions = 1 } });
        Assert.Equal([1, 2], _folders.ListKept(owner));
        await AssertFailsAsync(ClusterErrorKind.FailedPrecondition, "no longer pinned", RollBackAsync(folder, "3"));
    }

    [Fact]
    public async Task A_rollback_does_not_take_the_name_of_another_pin()
    {
        var folder = await CreateAsync("");
        await _folders.AddAsync(new("", "archive"), 1);

        await RollBackAsync(folder, "1");

        Assert.Equal(TestPeer.Cid(1), _folders.GetHistory(folder).Heads[0].Cid);
        Assert.Equal("archive", _folders.Peer.State.Find(TestPeer.Cid(1))!.Options.Name);
    }

    [Fact]
    public async Task Neither_a_purge_nor_a_failed_change_unpins_the_head()
    {
        var folder = await CreateAsync("");

        await _folders.PurgeAsync(folder, [1, 2]);
        await _folders.ActAsync(folder, new() { End = new() { StagedRoot = TestPeer.Cid(2).ToByteString() } });

        Assert.Equal([2], _folders.ListKept());
        Assert.Equal([TestPeer.Cid(1)], _folders.Purged);
    }

    [Fact]
    public async Task A_folder_with_two_heads_loses_no_version()
    {
        var folder = await CreateAsync("");
        await _folders.DivergeAsync(folder, 3, 4);

        await _folders.ActAsync(folder, new() { Limits = new() { KeepVersions = 1 } });
        await AssertFailsAsync(ClusterErrorKind.FailedPrecondition, "2 heads", _folders.PurgeAsync(folder, [2, 3]));
        await AssertFailsAsync(ClusterErrorKind.FailedPrecondition, "2 heads", RollBackAsync(folder, ""));

        Assert.Equal([1, 2, 3, 4], _folders.ListKept());
    }

    private async Task<FolderKey> CreateAsync(string owner)
    {
        var folder = Docs with { Owner = owner };
        await _folders.AddAsync(folder, 1);
        await _folders.ChangeAsync(folder, 2);
        await _folders.ActAsync(folder, new() { Keep = new() { Version = "1" } });
        return folder;
    }

    private Task RollBackAsync(FolderKey folder, string version) =>
        _folders.ActAsync(folder, new() { Rollback = new() { Id = FolderRecordCodec.CreateId("to", version), Version = version } });

    /// <summary>Adds a version with the content 3, and ends the one with the content 2.</summary>
    private async Task EndSecondAsync(FolderKey folder, string end)
    {
        await _folders.ChangeAsync(folder, 3, unpin: end == "unpin");
        if (end == "limit")
            await _folders.ActAsync(folder, new() { Limits = new() { KeepVersions = 1 } });
        if (end == "purge")
            await _folders.PurgeAsync(folder, [2]);
        Assert.True(_folders.GetHistory(folder).Versions.Single(version => version.Number == 2).IsDropped);
    }
}
