using Cluster.Tracker.Share;

namespace Cluster.Tracker.Tests.Share;

/// <summary>The volunteer holds the contents with the ranks 1 and 2, and has skipped 3.</summary>
public sealed class VersionMatcherTests
{
    private const ulong Provisional = 99;

    private readonly ShareEntry[] _known =
    [
        Create(1, "books", ShareChoice.Taken, 10, 11), Create(2, "maps", ShareChoice.Taken, 11, 20, 21),
        Create(3, "maps", ShareChoice.Skipped, 30),
    ];

    [Fact]
    public void An_update_gets_the_rank_of_the_only_content_with_its_name_unread()
    {
        var update = Create(Provisional, "books");
        Assert.Empty(VersionMatcher.Match([[update]], _known));
        Assert.Equal((1UL, ShareChoice.Undecided), (update.Rank, update.Choice));
    }

    [Theory]
    [InlineData("")]
    [InlineData("maps")]
    [InlineData("maps of today")]
    public void Without_a_telling_name_the_links_of_the_root_decide(string name)
    {
        ShareEntry[] versions = [Create(Provisional, name), Create(Provisional, name)];
        Assert.Single(VersionMatcher.Match([versions], _known));
        (versions[0].Size, versions[0].Links) = (100, [11, 21, 40]);
        Assert.Empty(VersionMatcher.Match([versions], _known));
        Assert.All(versions, pin => Assert.Equal(2UL, pin.Rank));
    }

    [Fact]
    public void A_name_that_two_updates_have_tells_nothing() =>
        Assert.Equal(2, VersionMatcher.Match([[Create(98, "books")], [Create(99, "books")]], _known).Count);

    [Fact]
    public void An_update_of_other_content_or_with_an_unfindable_root_displaces_nothing()
    {
        ShareEntry[] updates = [Create(98, "", ShareChoice.Undecided, 30), Create(99, "")];
        updates[1].Postpone(TimeSpan.Zero);
        Assert.Empty(VersionMatcher.Match([.. updates.Chunk(1)], _known));
        Assert.All(updates, pin => Assert.Equal(ShareChoice.Skipped, pin.Choice));
    }

    private static ShareEntry Create(ulong rank, string name, ShareChoice choice = default, params ulong[] links) =>
        new(default, rank) { Name = VersionMatcher.HashName(name), Choice = choice, Links = links, Size = 100 * links.Length };
}
