using Cluster.Consensus.Folders;
using Cluster.Contracts;
using Cluster.Pinset.SystemRecords;
using static Cluster.Consensus.Tests.Folders.FolderPeer;
using static Cluster.Consensus.Tests.Users.UserActions;

namespace Cluster.Consensus.Tests.Folders;

/// <summary>An ending never takes what another name or party needs, unless it is forced.</summary>
public sealed class EndingRuleTests : IAsyncLifetime
{
    private readonly FolderPeer _folders = new();

    public ValueTask InitializeAsync() => _folders.InitializeAsync();

    public ValueTask DisposeAsync() => _folders.DisposeAsync();

    [Fact]
    public async Task An_administrator_ends_its_own_claim_first_and_without_one_the_pins_of_all()
    {
        await _folders.AddAsync(new(Bob.Name, "measurements"), 1);
        await _folders.AddAsync(new("", "my-test"), 1);

        var write = await _folders.Peer.Operations.PlanUnpinAsync(PinScope.All, TestPeer.Cid(1), default);
        await _folders.Peer.Operations.WriteAsync(PinScope.All, write, default);

        Assert.Equal([Bob.Name], write.Remaining!.Owners);
        Assert.Empty(_folders.ListKept());
        Assert.Equal([1], _folders.ListKept(Bob.Name));
        Assert.Equal("measurements", _folders.Peer.State.Find(TestPeer.Cid(1))!.Options.Name);
        await UnpinAsync(Docs, 1);
        Assert.Empty(_folders.ListKept(Bob.Name));
    }

    [Fact]
    public async Task A_forced_unpin_ends_the_pins_of_all_at_once()
    {
        await _folders.AddAsync(new(Bob.Name, "measurements"), 1);
        await _folders.AddAsync(new("", "my-test"), 1);

        await UnpinAsync(Docs, 1, force: true);

        Assert.Null(_folders.Peer.State.Find(TestPeer.Cid(1)));
    }

    [Theory]
    [InlineData("")]
    [InlineData("alice")]
    public async Task The_unpin_of_an_old_version_does_not_take_the_head_that_has_its_CID(string owner)
    {
        var folder = Docs with { Owner = owner };
        await _folders.AddAsync(folder, 1);
        await _folders.ChangeAsync(folder, 2);
        await _folders.ChangeAsync(folder, 1);

        await AssertFailsAsync(ClusterErrorKind.FailedPrecondition, "also the newest version", UnpinAsync(folder, 1));
        Assert.True((await ForgetAsync(folder, "1")).Version.Pinned);
        await AssertFailsAsync(ClusterErrorKind.FailedPrecondition, "is a head", ForgetAsync(folder, "3"));
        await UnpinAsync(folder, 2);
        Assert.Equal([1], _folders.ListKept(owner));

        await UnpinAsync(folder, 1, force: true);
        Assert.Empty(_folders.ListKept(owner));
    }

    [Fact]
    public async Task The_unpin_of_another_label_does_not_take_a_version()
    {
        await _folders.AddAsync(Docs, 1);
        await _folders.ChangeAsync(Docs, 2);
        await _folders.Peer.PinAsync(TestPeer.Request(2, new() { Name = "export" }));

        await AssertFailsAsync(ClusterErrorKind.FailedPrecondition, "the pin \"export\"", UnpinAsync(Docs, 2));

        Assert.Equal([1, 2], _folders.ListKept());
    }

    [Theory]
    [InlineData("")]
    [InlineData("alice")]
    public async Task A_version_that_was_unpinned_does_not_keep_a_later_pin_of_its_CID(string owner)
    {
        var folder = Docs with { Owner = owner };
        await _folders.AddAsync(folder, 1);
        await _folders.ChangeAsync(folder, 2);
        await UnpinAsync(folder, 2);
        _folders.Peer.Clock.Advance(TimeSpan.FromSeconds(2));
        await _folders.AddAsync(folder with { Name = "export" }, 2);

        await UnpinAsync(folder, 2);

        Assert.Equal([1], _folders.ListKept(owner));
    }

    [Theory]
    [InlineData("")]
    [InlineData("alice")]
    public async Task A_version_that_was_restored_needs_its_pin_again(string owner)
    {
        var folder = Docs with { Owner = owner };
        await _folders.AddAsync(folder, 1);
        await _folders.ChangeAsync(folder, 2);
        await UnpinAsync(folder, 2);
        _folders.Peer.Clock.Advance(TimeSpan.FromSeconds(2));
        await RestoreAsync(folder, 2);
        await _folders.AddAsync(folder with { Name = "export" }, 2);

        await AssertFailsAsync(ClusterErrorKind.FailedPrecondition, "the pin \"export\"", UnpinAsync(folder, 2));
    }

    [Theory]
    [InlineData("")]
    [InlineData("alice")]
    public async Task A_restored_pin_does_not_take_back_a_name_that_an_older_pin_has_got_since(string owner)
    {
        var label = new FolderKey(owner, "report");
        await _folders.AddAsync(label with { Name = "draft" }, 1);
        _folders.Peer.Clock.Advance(TimeSpan.FromSeconds(5));
        await _folders.AddAsync(label, 2);
        await UnpinAsync(label, 2);
        _folders.Peer.Clock.Advance(TimeSpan.FromSeconds(5));
        await _folders.AddAsync(label, 1);

        await RestoreAsync(label, 2);

        Assert.Equal(TestPeer.Cid(1), _folders.GetHistory(label).Heads[0].Cid);
    }

    [Fact]
    public async Task A_folder_whose_head_was_unpinned_does_not_get_the_expiry_of_a_later_pin_of_its_CID()
    {
        await _folders.AddAsync(Docs, 1);
        await _folders.ChangeAsync(Docs, 2, unpin: true);
        await UnpinAsync(Docs, 2);
        _folders.Peer.Clock.Advance(TimeSpan.FromSeconds(2));
        var expiry = Model.GoTime.FromDateTimeOffset(_folders.Peer.Clock.GetUtcNow().AddDays(1));
        await _folders.AddAsync(Docs with { Name = "export" }, 2, new() { ExpireAt = expiry });

        await _folders.ChangeAsync(Docs, 3);

        Assert.False(_folders.Peer.State.Find(TestPeer.Cid(3))!.Options.HasExpiry);
    }

    [Fact]
    public async Task A_pin_of_two_folders_ends_with_the_last_of_them_whichever_has_labeled_it()
    {
        var copy = Docs with { Name = "copy" };
        await _folders.AddAsync(Docs, 1);
        await _folders.ChangeAsync(Docs, 2);
        var borrowed = new FolderVersion(copy, FolderRecordCodec.CreateId("copy"), TestPeer.Cid(1), FolderVersionKind.First);
        await _folders.Peer.ForceAsync((borrowed with { Created = _folders.Peer.Clock.GetUtcNow() }).ToPin());
        await _folders.ChangeAsync(copy, 3);

        await ForgetAsync(Docs, "1");
        Assert.Equal([1, 2, 3], _folders.ListKept());
        Assert.False((await ForgetAsync(copy, "1")).Version.Pinned);
        Assert.Equal([2, 3], _folders.ListKept());
    }

    [Theory]
    [InlineData("")]
    [InlineData("alice")]
    public async Task A_deleted_folder_leaves_its_pin_to_the_folder_that_has_borrowed_it(string owner)
    {
        var folder = Docs with { Owner = owner };
        var copy = folder with { Name = "copy" };
        await _folders.AddAsync(folder, 1);
        await _folders.ChangeAsync(folder, 2);
        var borrowed = new FolderVersion(copy, FolderRecordCodec.CreateId("copy"), TestPeer.Cid(1), FolderVersionKind.First);
        await _folders.Peer.ForceAsync((borrowed with { Created = _folders.Peer.Clock.GetUtcNow() }).ToPin());
        await _folders.ChangeAsync(copy, 3);

        await _folders.ActAsync(folder, new() { Delete = new() });

        Assert.Equal([1, 3], _folders.ListKept(owner));
        Assert.Equal(ErrorCause.NotPinned, Assert.Throws<ClusterException>(() => _folders.GetHistory(folder)).Cause);
        await ForgetAsync(copy, "1");
        Assert.Equal([3], _folders.ListKept(owner));
    }

    private async Task UnpinAsync(FolderKey folder, int number, bool force = false) =>
        await _folders.Peer.Operations.UnpinAsync(GetScope(folder).WithForce(force), TestPeer.Cid(number), default);

    private async Task RestoreAsync(FolderKey folder, int number) =>
        await _folders.Peer.Get<Consensus.Undo.PinRestorer>().RestoreAsync(GetScope(folder), TestPeer.Cid(number), default);

    private Task<Contracts.Api.V1.ForgetFolderVersionResponse> ForgetAsync(FolderKey folder, string version) =>
        _folders.Peer.Get<EndingCalls>().ForgetAsync(folder, GetScope(folder), new() { Version = version }, default);
}
