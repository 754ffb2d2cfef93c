using Cluster.Model;
using Cluster.Pinset.Records;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Pinset.Tests;

public sealed class FolderRecordTests
{
    private static readonly FolderKey Photos = new("ann", "photos/2027@home");

    [Fact]
    public void A_version_and_its_limits_survive_their_records()
    {
        var version = Create("b", Create("a")) with
        {
            Paths = ["a b/ü.jpg", "line\nbreak"],
            Requests = ["one", "two"],
            Author = "ann",
            Created = DateTimeOffset.FromUnixTimeMilliseconds(1_800_000_000_123),
            Message = "first\nsecond",
            IsDropped = true,
            IsKept = true,
        };
        var read = FolderRecordCodec.ReadVersion(PinRecord.Read(PinRecord.ToBytes(version.ToPin())))!;
        Assert.Equal(version.Paths, read.Paths);
        Assert.Equal(version.Parents, read.Parents);
        Assert.Equal(version.Requests, read.Requests);
        var lists = read with { Paths = version.Paths, Parents = version.Parents, Requests = version.Requests };
        Assert.Equal(version, lists with { PurgedDirectories = version.PurgedDirectories });
        Assert.Equal([""], FolderRecordCodec.ReadVersion(Create("a").ToPin())!.Paths);

        var limits = new FolderLimits(Photos, 3, TimeSpan.FromDays(2));
        Assert.Equal(limits, FolderRecordCodec.ReadLimits(limits.ToPin(GoTime.FromUnix(1))));
        Assert.Null(FolderRecordCodec.ReadVersion(limits.ToPin(GoTime.FromUnix(1))));
        Assert.True(SystemRecordKinds.IsRecord(version.RecordCid.Bytes));
    }

    [Theory]
    [InlineData(FolderVersionKind.First, false, true)]
    [InlineData(FolderVersionKind.Add, false, true)]
    [InlineData(FolderVersionKind.Update, false, true)]
    [InlineData(FolderVersionKind.Change, true, true)]
    [InlineData(FolderVersionKind.Change, false, false)]
    [InlineData(FolderVersionKind.Merge, false, false)]
    public void What_release_2_5_spares_is_kept_also_after_it_rewrites_a_record(FolderVersionKind kind, bool isMarked, bool isKept)
    {
        var record = (Create("a") with { Kind = kind, IsKept = isMarked }).ToPin();

        Assert.Equal(isMarked, FolderRecordCodec.ReadVersion(record)!.IsKept);
        Assert.Equal(isKept, FolderRecordCodec.ReadVersion(Without(record, "kept"))!.IsKept);
    }

    [Fact]
    public void Release_2_5_sees_no_limit_beside_calendar_rules()
    {
        var limits = new FolderLimits(Photos, 3, TimeSpan.FromDays(2)) { Calendar = new(Daily: 7, Weekly: 4, Monthly: 12) };
        var record = limits.ToPin(GoTime.FromUnix(1));

        Assert.Equal(limits, FolderRecordCodec.ReadLimits(record));
        Assert.False(FolderRecordCodec.ReadLimits(Without(record, "last", "age", "daily", "weekly", "monthly"))!.IsSet);
    }

    [Fact]
    public void Release_2_5_takes_the_directory_of_a_purged_entry_for_changed()
    {
        var record = (Create("a") with { Paths = ["note"], PurgedDirectories = ["", "a/b"] }).ToPin();

        Assert.Equal(["note"], FolderRecordCodec.ReadVersion(record)!.Paths);
        Assert.Equal(["", "a/b"], FolderRecordCodec.ReadVersion(record)!.PurgedDirectories);
        Assert.Equal([""], FolderRecordCodec.ReadVersion(Without(record, "unpurged", "purged"))!.Paths);
    }

    [Fact]
    public void An_older_peer_does_not_take_a_record_for_a_pin_with_the_name() =>
        Assert.NotEqual(Photos.Name, Create("a").ToPin().Options.Name);

    [Fact]
    public void A_record_under_the_cid_of_another_is_ignored() =>
        Assert.Null(FolderRecordCodec.ReadVersion(Create("a").ToPin() with { Cid = Create("b").RecordCid }));

    [Fact]
    public void The_heads_do_not_depend_on_the_order_in_which_the_records_arrive()
    {
        var root = Create("root");
        var left = Create("left", root);
        var right = Create("right", root);
        var stray = Create("stray", root);
        var merge = Create("merge", left, right);
        FolderVersion[] versions = [root, left, right, stray, merge];
        for (var seed = 0; seed < 50; seed++)
        {
            new Random(seed).Shuffle(versions);
            var history = versions.Aggregate(FolderCatalog.Empty, static (catalog, version) => catalog.With(version)).Find(Photos)!;
            Assert.Equal([merge.Id, stray.Id], history.Heads.Select(static head => head.Id));
            Assert.Equal([3L, 2L, 2L, 2L, 1L], history.Versions.Select(static version => version.Number));
        }
    }

    [Fact]
    public void A_record_that_is_written_again_keeps_its_place_and_gives_up_its_cid()
    {
        var state = new FolderState();
        var first = Create("first");
        var second = Create("second", first);
        state.Load([first.ToPin(), second.ToPin()]);
        Assert.Single(state.Current.ListKeepers("ann", first.Cid));
        Assert.Empty(state.Current.ListKeepers("", first.Cid));

        state.Apply([new(first.RecordCid, (first with { IsDropped = true }).ToPin())]);
        Assert.Equal(second.Id, Assert.Single(state.Current.Find(Photos)!.Heads).Id);
        Assert.Empty(state.Current.ListKeepers("ann", first.Cid));

        state.Apply([new(first.RecordCid, null), new(second.RecordCid, null)]);
        Assert.Null(state.Current.Find(Photos));
    }

    private static Pin Without(Pin record, params string[] keys) => record with
    {
        Options = record.Options with { Metadata = Metadata.From(record.Options.Metadata!.Where(entry => !keys.Contains(entry.Key))) },
    };

    private static FolderVersion Create(string name, params FolderVersion[] parents)
    {
        var root = CidPrefix.V1.Sum(Multicodec.DagPb, System.Text.Encoding.UTF8.GetBytes(name));
        var version = new FolderVersion(Photos, FolderRecordCodec.CreateId(name), root, FolderVersionKind.Change);
        return version.After(parents) with { Created = DateTimeOffset.UnixEpoch };
    }
}
