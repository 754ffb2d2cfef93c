using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Tests.CrdtReplication;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Ipld;
using static Cluster.Consensus.Tests.Users.UserActions;

namespace Cluster.Consensus.Tests.Handover;

/// <summary>The effect of a handover from Alice to Bob on her folders, and on the names that both have.</summary>
public sealed class FolderHandoverTests : IAsyncLifetime
{
    private readonly TestPeer _peer = new(
        wrap: static inner => new PeerRpc.FakePeersetConsensus(inner, TestPeer.Self) { Kinds = OperationKinds.Current.Understood });

    public async ValueTask InitializeAsync()
    {
        _peer.HaveFreeSpace(0, 1, 2);
        await _peer.ForceAsync(Alice.ToPin(), Bob.ToPin());
    }

    public ValueTask DisposeAsync() => _peer.DisposeAsync();

    [Fact]
    public async Task A_folder_keeps_its_versions_and_its_limit_spares_a_pin_that_the_receiver_had()
    {
        await _peer.AddFolderAsync(Alice, "docs", 1, 2, 3);
        await _peer.ForceAsync(new FolderLimits(new("alice", "docs"), Versions: 1).ToPin(GoTime.Now(_peer.Clock)));
        await Bob.PinAsync(_peer, 1);

        Assert.Equal(1, (await _peer.HandOverAsync()).FolderCount);

        Assert.Equal([TestPeer.Cid(3), TestPeer.Cid(1)], [Resolve("docs"), Resolve("docs@1")]);
        Assert.Empty(_peer.State.Folders.Current.ListRecords("alice"));
        using var snapshot = _peer.State.CreateSnapshot();
        var surplus = Assert.Single(LimitRule.ListBeyond(snapshot, snapshot.GetLimits(new("bob", "docs")), null), each => !each.IsKept);
        Assert.Equal((2, "alice", "step 2"), (surplus.Number, surplus.Author, surplus.Message));
    }

    [Fact]
    public async Task The_limit_of_a_folder_of_the_receiver_spares_a_pin_that_the_giver_had()
    {
        await _peer.AddFolderAsync(Bob, "docs", 1, 2, 3);
        await _peer.ForceAsync(new FolderLimits(new("bob", "docs"), Versions: 1).ToPin(GoTime.Now(_peer.Clock)));
        await Alice.PinAsync(_peer, 1, new() { Name = "archive" });

        await _peer.HandOverAsync();

        using var snapshot = _peer.State.CreateSnapshot();
        var surplus = Assert.Single(LimitRule.ListBeyond(snapshot, snapshot.GetLimits(new("bob", "docs")), null), each => !each.IsKept);
        Assert.Equal(TestPeer.Cid(2), surplus.Cid);
    }

    [Theory]
    [InlineData("history", "history")]
    [InlineData("history", "file")]
    [InlineData("file", "history")]
    [InlineData("directory", "directory")]
    [InlineData("file", "directory")]
    [InlineData("unreadable", "file")]
    public async Task A_name_that_is_a_folder_for_either_is_refused_until_it_is_renamed(string hers, string his)
    {
        var given = await AddAsync(Alice, hers, 1);
        var own = await AddAsync(Bob, his, 2);
        var before = CrdtTestPeer.Export(_peer.State);

        Assert.Equal(["docs"], (await _peer.HandOverAsync(dryRun: true)).Conflicts);
        await AssertFailsAsync(ClusterErrorKind.FailedPrecondition, "\"docs\"", _peer.HandOverAsync());
        Assert.Equal(before, CrdtTestPeer.Export(_peer.State));

        Assert.Empty((await _peer.HandOverAsync(renames: ("docs", "hers"))).Warnings);
        Assert.Equal([given, own], [Resolve("hers"), Resolve("docs")]);
    }

    [Fact]
    public async Task Two_histories_that_began_with_the_same_content_are_not_taken_for_one()
    {
        await _peer.AddFolderAsync(Alice, "docs", 1, 2);
        await _peer.AddFolderAsync(Bob, "docs", 1, 3);
        await AssertFailsAsync(ClusterErrorKind.FailedPrecondition, "\"docs\"", _peer.HandOverAsync(renames: ("docs", "docs")));
    }

    [Theory]
    [InlineData("file", false)]
    [InlineData("directory", true)]
    public async Task Files_may_share_a_name_and_directories_if_the_administrator_says_so(string kind, bool isAccepted)
    {
        await AddAsync(Alice, kind, 1);
        await AddAsync(Bob, kind, 2);

        var response = await _peer.HandOverAsync(renames: isAccepted ? [("docs", "docs")] : []);

        Assert.Contains("newest of its pins: \"docs\"", Assert.Single(response.Warnings));
        Assert.Equal(2, response.After.UsedPins);
    }

    [Fact]
    public async Task The_same_directory_under_the_same_name_is_no_conflict()
    {
        await AddAsync(Alice, "directory", 1);
        await AddAsync(Bob, "directory", 1);
        Assert.Empty((await _peer.HandOverAsync()).Warnings);
    }

    [Theory]
    [InlineData("", ClusterErrorKind.InvalidArgument)]
    [InlineData("a\nb", ClusterErrorKind.InvalidArgument)]
    [InlineData("bafkqaalb", ClusterErrorKind.InvalidArgument)]
    [InlineData("a/b", ClusterErrorKind.InvalidArgument)]
    [InlineData("twice", ClusterErrorKind.InvalidArgument)]
    [InlineData("hers", ClusterErrorKind.FailedPrecondition)]
    [InlineData("his", ClusterErrorKind.FailedPrecondition)]
    public async Task A_new_name_must_be_usable_and_free(string name, ClusterErrorKind kind)
    {
        await _peer.AddFolderAsync(Alice, "docs", 1);
        await _peer.AddFolderAsync(Alice, "hers", 2);
        await _peer.AddFolderAsync(Bob, "his", 3);
        await AssertFailsAsync(kind, "name", _peer.HandOverAsync(renames: [("docs", name), ("missing", "twice")]));
    }

    [Fact]
    public async Task A_history_without_a_pinned_version_stays_behind_and_an_unused_rename_is_reported()
    {
        await _peer.AddFolderAsync(Alice, "docs", 1);
        await _peer.AddFolderAsync(Bob, "docs", 2);
        await Alice.UnpinAsync(_peer, 1);

        Assert.Contains("\"dogs\"", Assert.Single((await _peer.HandOverAsync(renames: ("dogs", "other"))).Warnings));
        Assert.Equal(["alice/docs 1", "bob/docs 1"], _peer.State.ListFolders());
    }

    [Fact]
    public async Task After_a_crash_at_any_commit_all_is_kept_and_the_same_call_completes_the_work()
    {
        // The records alone need more than one commit, and so do the pins and the removals.
        const int Versions = 1100;
        await _peer.AddFolderAsync(Alice, "docs", Enumerable.Range(1, Versions));
        Cid[] directories = [.. Enumerable.Range(1, 600).Select(number => _peer.Holders.AddSite($"{number}"))];
        await Task.WhenAll(directories.Select(root => PinAsync(Alice, root, "photos")));
        var consensus = (PeerRpc.FakePeersetConsensus)_peer.Consensus;
        var crashes = 0;
        var commits = 0;
        consensus.BeforeCommit = _ => ++commits % 2 == 0 ? throw new IOException("crash") : Task.CompletedTask;

        while (await Record.ExceptionAsync(() => _peer.HandOverAsync()) is { } error)
        {
            Assert.IsType<IOException>(error);
            Assert.True(++crashes < 10, "the attempts make no progress");
            Assert.All(Enumerable.Range(1, Versions), number => Assert.Single(_peer.State.GetKeepers(number)));
            Assert.Contains(_peer.State.ListFolders(), static folder => folder.EndsWith($" {Versions}", StringComparison.Ordinal));
        }

        Assert.InRange(crashes, 3, 9);
        Assert.Equal(($"bob/docs {Versions}", TestPeer.Cid(Versions)), (Assert.Single(_peer.State.ListFolders()), Resolve("docs")));
        Assert.Equal((default, Versions + 600), (_peer.State.Owners.GetUsage("alice"), _peer.State.Owners.GetUsage("bob").Pins));
    }

    [Fact]
    public async Task A_version_that_the_giver_has_made_unheard_joins_its_folder_in_a_second_handover()
    {
        await _peer.AddFolderAsync(Alice, "docs", 1, 2, 3);
        var late = _peer.State.Folders.Current.Find(new("alice", "docs"))!.Heads[0];
        await _peer.Consensus.CommitAsync([StateOperation.Remove(late.RecordCid)], default);
        await Alice.UnpinAsync(_peer, 3);
        await _peer.HandOverAsync();
        await PinAsync(Alice, late.Cid, "docs");
        await _peer.ForceAsync(late.ToPin());

        await _peer.HandOverAsync();

        Assert.Equal(("bob/docs 3", late.Cid), (Assert.Single(_peer.State.ListFolders()), Resolve("docs")));
    }

    /// <summary>Gives a user something with the name <c>docs</c>, and returns its root.</summary>
    private async Task<Cid> AddAsync(User user, string kind, int number)
    {
        if (kind == "history")
        {
            await _peer.AddFolderAsync(user, "docs", number);
            return TestPeer.Cid(number);
        }

        var file = DagPbNode.Encode([], new UnixFsNode { Type = UnixFsType.File, Data = new byte[number] }.Encode());
        var root = kind == "directory" ? _peer.Holders.AddSite($"{number}") : CidPrefix.V1.Sum(Multicodec.DagPb, file);
        if (kind == "file")
            _peer.Holders.Blocks[root] = file;
        await PinAsync(user, root, "docs");
        return root;
    }

    private async Task PinAsync(User user, Cid root, string name) =>
        await _peer.Operations.PinAsync(user.GetScope(), Pin.WithOptions(root, new() { Name = name }), default);

    private Cid Resolve(string name)
    {
        using var snapshot = _peer.State.CreateSnapshot();
        return FolderNames.Resolve(snapshot, "bob", name).Cid;
    }
}
