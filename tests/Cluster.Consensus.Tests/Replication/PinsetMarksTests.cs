using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Storage;
using Ipld;

namespace Cluster.Consensus.Tests.Replication;

public sealed class PinsetMarksTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();
    private readonly List<Database> _databases = [];

    public void Dispose()
    {
        _databases.ForEach(static database => database.Dispose());
        _folder.Delete(recursive: true);
    }

    [Fact]
    public void A_pinset_confirms_its_mark_before_the_commit_and_after_a_restart()
    {
        var state = Open("state");
        var mark = state.CreateMark();
        Assert.True(state.Continues(mark));

        Commit(state);
        Assert.True(PinStore.Open(state.Database).Continues(mark));
    }

    [Fact]
    public void A_blank_pinset_confirms_neither_an_earlier_mark_nor_the_empty_one()
    {
        var blank = Open("blank");
        Commit(blank);

        Assert.False(blank.Continues(Open("state").CreateMark()));
        Assert.False(blank.Continues(new()));
    }

    [Fact]
    public void A_copy_from_before_the_mark_does_not_confirm_it_even_after_new_changes()
    {
        var state = Open("state");
        state.Database.CreateCheckpoint(Path.Combine(_folder.FullName, "copy"));
        var copy = Open("copy");
        Commit(copy);

        Assert.False(copy.Continues(state.CreateMark()));
    }

    [Fact]
    public void A_pinset_that_was_replaced_in_the_same_run_does_not_confirm_the_mark()
    {
        var state = Open("state");
        var mark = state.CreateMark();
        using var replacement = state.BeginReplacement();
        replacement.Finish();

        Assert.False(state.Continues(mark));
    }

    private static void Commit(PinStore state)
    {
        using var transaction = state.Begin();
        transaction.Put(Pin.WithOptions(Cid.Parse("bafkqaaa"), new()));
        transaction.Commit(Durability.Buffered);
    }

    private PinStore Open(string name)
    {
        _databases.Add(Database.Open(Path.Combine(_folder.FullName, name), new DatabaseOptions { Format = PinStore.Format }));
        return PinStore.Open(_databases[^1]);
    }
}
