using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Pushing;

namespace Cluster.Ctl.Tests.Pushing;

public sealed class ForeignChangesTests
{
    /// <summary>A history lists its versions from the newest on, each as its source, a colon and its path.</summary>
    [Theory]
    [InlineData(":a/f me:", "a/f", true)]
    [InlineData(":a/f me:", "a", true)]
    [InlineData(":a me:", "a/f", true)]
    [InlineData(": me:", "a/f", true)]
    [InlineData(":a/f me:", "a/g", false)]
    [InlineData(":a/f me:", "a/ff", false)]
    [InlineData("me:b :a/f me:", "a/f", false)]
    [InlineData("other:a/f me:", "a/f", true)]
    [InlineData("other:a/f other:", "a/f", true)]
    [InlineData(":a/f other:", "a/f", true)]
    [InlineData(":a/f :", "a/f", true)]
    [InlineData("mepartial:b :a/f me:", "a/f", true)]
    [InlineData("mepartial:b :a/f me:", "b", false)]
    public void Only_a_change_since_the_last_push_can_be_undone(string history, string path, bool isUndone)
    {
        var changes = ForeignChanges.FromHistory(Parse(history), "me");
        Assert.Equal(isUndone, changes.IsUndone(path, DifferenceKind.Removed));
    }

    [Theory]
    [InlineData("mepartial:b :b :a/f me:")]
    [InlineData("mepartial:b :b :a/f")]
    public void After_a_forced_push_only_the_changes_that_it_has_kept_can_be_undone(string history)
    {
        var changes = ForeignChanges.FromHistory(Parse(history), "me");
        changes.LimitTo(["a"]);
        Assert.True(changes.IsUndone("a/f", DifferenceKind.Changed));
        Assert.False(changes.IsUndone("b", DifferenceKind.Changed));
    }

    [Fact]
    public void A_rollback_to_the_last_push_is_no_foreign_change()
    {
        var versions = Parse(": :a/f me:");
        versions[0].Cid = versions[2].Cid;
        Assert.False(ForeignChanges.FromHistory(versions, "me").IsUndone("a/f", DifferenceKind.Changed));
    }

    [Fact]
    public void A_first_push_may_only_add_even_to_a_pin_without_history()
    {
        var changes = ForeignChanges.FromHistory([], "me");
        Assert.False(changes.IsUndone("b", DifferenceKind.Added));
        Assert.True(changes.IsUndone("a/f", DifferenceKind.Removed));
    }

    private static List<FolderVersion> Parse(string history) =>
    [
        .. history.Split(' ').Select(static text => text.Split(':')).Select(static (fields, index) =>
            new FolderVersion { Number = 100 - index, Cid = $"{index}", PushSource = fields[0], Paths = { fields[1] } }),
    ];
}
