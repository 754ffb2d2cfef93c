using Cluster.Consensus.Folders;
using Cluster.Consensus.Pinning;
using Cluster.Contracts;
using Cluster.Pinset.SystemRecords;
using static Cluster.Consensus.Tests.Folders.FolderPeer;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Folders;

public sealed class FolderLifetimeTests : IAsyncLifetime
{
    private readonly FolderPeer _folders = new();
    private int _adds;

    public ValueTask InitializeAsync() => _folders.InitializeAsync();

    public ValueTask DisposeAsync() => _folders.DisposeAsync();

    [Theory]
    [InlineData("")]
    [InlineData("alice")]
    public async Task Adds_that_begin_a_history_are_versions_in_their_order(string owner)
    {
        var folder = Docs with { Owner = owner };

        foreach (var content in (int[])[1, 2, 2, 1])
            await AddAsync(folder, content, V1.AddEffect.BeginsHistory);

        Assert.Equal([TestPeer.Cid(1), TestPeer.Cid(2), TestPeer.Cid(1)], _folders.GetHistory(folder).Versions.Select(each => each.Cid));
    }

    [Fact]
    public async Task Other_adds_only_label_their_pins()
    {
        await AddAsync(Docs, 1, V1.AddEffect.Unspecified);
        await AddAsync(Docs, 2, V1.AddEffect.Unspecified);

        Assert.Null(_folders.Peer.State.Folders.Current.Find(Docs));
    }

    [Fact]
    public async Task The_pin_that_had_the_name_becomes_the_first_version()
    {
        await AddAsync(Docs, 1, V1.AddEffect.Unspecified);

        await AddAsync(Docs, 2, V1.AddEffect.BeginsHistory);

        Assert.Equal([TestPeer.Cid(2), TestPeer.Cid(1)], _folders.GetHistory(Docs).Versions.Select(each => each.Cid));
    }

    [Fact]
    public async Task A_creation_that_has_lost_a_race_leaves_the_folder_as_it_is()
    {
        Assert.False((await AddAsync(Docs, 1, V1.AddEffect.CreatesFolder)).IsNameTaken);

        Assert.True((await AddAsync(Docs, 2, V1.AddEffect.CreatesFolder)).IsNameTaken);

        Assert.Equal(TestPeer.Cid(1), Assert.Single(_folders.GetHistory(Docs).Versions).Cid);
        Assert.Equal([1], _folders.ListKept());
    }

    [Theory]
    [InlineData("")]
    [InlineData("alice")]
    public async Task A_deletion_frees_the_name_and_spares_what_another_folder_needs(string owner)
    {
        var folder = Docs with { Owner = owner };
        var other = folder with { Name = "other" };
        await AddAsync(other, 5, V1.AddEffect.BeginsHistory);
        await AddAsync(other, 2, V1.AddEffect.BeginsHistory);
        foreach (var content in (int[])[1, 2, 3])
            await AddAsync(folder, content, V1.AddEffect.BeginsHistory);
        await _folders.ActAsync(folder, new() { Limits = new() { KeepVersions = 9 } });

        var deleted = await DeleteAsync(folder);

        Assert.Equal(3, deleted.VersionCount);
        Assert.Contains("\"other\"", Assert.Single(deleted.Warnings));
        Assert.Equal([2, 5], _folders.ListKept(owner));
        using var snapshot = _folders.Peer.State.CreateSnapshot();
        Assert.Null(FolderNames.FindHistory(snapshot, folder));
        Assert.Empty(snapshot.Folders.Limits);
        Assert.Equal(TestPeer.Cid(2), FolderNames.Resolve(snapshot, owner, "other").Cid);
    }

    [Fact]
    public async Task A_deletion_spares_the_equal_folder_of_a_user()
    {
        var users = Docs with { Owner = "alice" };
        await AddAsync(users, 1, V1.AddEffect.BeginsHistory);
        await AddAsync(Docs, 1, V1.AddEffect.Unspecified);

        await DeleteAsync(Docs);

        Assert.Empty(_folders.ListKept());
        Assert.Equal([1], _folders.ListKept("alice"));
    }

    [Fact]
    public async Task A_long_history_is_deleted_in_pages()
    {
        await AddAsync(Docs, 1, V1.AddEffect.BeginsHistory);
        await AddAsync(Docs, 2, V1.AddEffect.BeginsHistory);
        List<FolderVersion> versions = [_folders.GetHistory(Docs).Heads[0]];
        for (var number = 0; number < 300; number++)
            versions.Add((versions[0] with { Id = FolderRecordCodec.CreateId($"more {number}") }).After([versions[^1]]));
        await _folders.Peer.ForceAsync([.. versions.Select(version => version.ToPin())]);

        var deleted = await DeleteAsync(Docs);

        Assert.Equal(302, deleted.VersionCount);
        Assert.Empty(deleted.Warnings);
        Assert.Empty(_folders.ListKept());
        Assert.Empty(_folders.Peer.State.Folders.Current.Histories);
    }

    [Fact]
    public async Task A_deletion_or_a_rollback_fails_for_a_head_that_it_has_not_seen()
    {
        await AddAsync(Docs, 1, V1.AddEffect.BeginsHistory);
        await _folders.DivergeAsync(Docs, 2, 3);
        var seen = _folders.GetHistory(Docs).Heads[0].Id;
        var rollback = new V1.FolderRollback { Id = FolderRecordCodec.CreateId("back"), Version = "1", ExpectedHeads = { seen } };

        var deleting = await Assert.ThrowsAsync<ClusterException>(() => DeleteAsync(Docs, seen));
        var rolling = await Assert.ThrowsAsync<ClusterException>(() => _folders.ActAsync(Docs, new() { Rollback = rollback }));

        Assert.All([deleting, rolling], error => Assert.Equal(ErrorCause.VersionConflict, error.Cause));
        Assert.Equal([1, 2, 3], _folders.ListKept());
    }

    [Fact]
    public async Task A_user_does_not_pay_again_for_the_old_version_that_a_file_returns_from()
    {
        var folder = Docs with { Owner = "alice" };
        await _folders.AddAsync(folder, 1, bytes: 1000);
        await _folders.ChangeAsync(folder, 2, bytes: 10);

        await _folders.ChangeAsync(folder, 3, bytes: 10, link: 1);

        using var snapshot = _folders.Peer.State.CreateSnapshot();
        Assert.Equal(20, snapshot.Owned.GetCharge("alice", TestPeer.Cid(3)).Bytes);
    }

    [Fact]
    public async Task The_deletion_of_one_version_is_refused_with_the_right_command()
    {
        await AddAsync(Docs, 1, V1.AddEffect.BeginsHistory);

        var error = await Assert.ThrowsAsync<ClusterException>(() => DeleteAsync(Docs with { Name = "docs@1" }));

        Assert.Contains("'folder forget'", error.Message);
        Assert.Equal([1], _folders.ListKept());
    }

    [Fact]
    public void An_unknown_user_cannot_be_given_a_folder()
    {
        OtherOwners.ThrowIfCannotOwn(_folders.Peer.State, "alice");

        var error = Assert.Throws<ClusterException>(() => OtherOwners.ThrowIfCannotOwn(_folders.Peer.State, "nobody"));

        Assert.Equal(ErrorCause.UserNotFound, error.Cause);
    }

    private async Task<V1.FolderAnswer> AddAsync(FolderKey folder, int content, V1.AddEffect effect)
    {
        await _folders.AddAsync(folder, content);
        var version = new V1.NewVersion { Id = FolderRecordCodec.CreateId($"add {++_adds}"), Root = TestPeer.Cid(content).ToByteString() };
        return await _folders.ActAsync(folder, new() { Add = version, AddEffect = effect });
    }

    private Task<Api.DeleteFolderResponse> DeleteAsync(FolderKey folder, params string[] heads) => _folders.Peer.Get<FolderDeleter>()
        .DeleteAsync(folder, GetScope(folder), new() { ExpectedHeads = { heads } }, TestContext.Current.CancellationToken);
}
