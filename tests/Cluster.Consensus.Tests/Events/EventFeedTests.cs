using Cluster.Consensus.Events;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Pinset;
using Cluster.Pinset.Journal;
using Cluster.Storage;
using Grpc.Core;
using static Cluster.Consensus.Tests.TestPeer;

namespace Cluster.Consensus.Tests.Events;

public sealed class EventFeedTests : IDisposable
{
    private const int MaxBytes = 256 << 10;

    private static readonly EventFilter All = new(EventTypes.Select([]));

    private readonly string _folder = Directory.CreateTempSubdirectory("journal-").FullName;
    private readonly RecordingTimeProvider _time = new();
    private PinStore _state;

    public EventFeedTests() => _state = Open("first");

    private EventFeed Feed => new(_state, new(_state, _time), new(_state), _time);

    public void Dispose()
    {
        _state.Database.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public void Every_change_is_an_event_with_its_author_and_keeps_its_ID_after_a_restart()
    {
        var pin = Request(1) with { Author = "anna" };
        Put(pin, pin with { Allocations = [Id(1)] }, Request(1, new() { Name = "two" }) with { Author = "ben" });
        using (var transaction = _state.Begin())
        {
            transaction.Remove(Cid(1), "cleo");
            transaction.Commit(Durability.Synced);
        }

        using (var discarded = _state.Begin())
            discarded.Put(Request(2));
        var events = Read("oldest");
        Assert.Equal(
            ["pin.added new anna ", "pin.added allocations  ", "pin.added options ben two", "pin.removed  cleo two"],
            events.Select(each => $"{each.Type} {each.Change} {each.Author} {each.Name}"));

        Reopen("first");
        Put(Request(3));
        Assert.Equal(events[2..], Read(events[1].Id)[..^1]);
        Assert.Equal([events[3]], EventLister.List(_state, new() { Author = "cleo" }, All, default).Events);
    }

    [Fact]
    public void Pages_in_both_directions_have_each_event_once_from_any_cursor()
    {
        var random = new Random(31);
        for (var number = 0; number < 600;)
            Put([.. Enumerable.Range(0, random.Next(1, 300)).Select(_ => Request(number++, new() { Name = new('n', random.Next(300)) }))]);
        var events = Read("oldest");
        Assert.Equal(Enumerable.Range(0, (int)_state.Totals.Count).Select(i => $"{Cid(i)}"), events.Select(each => each.Cid));
        foreach (var index in Enumerable.Range(0, 20).Select(_ => random.Next(events.Count)))
            Assert.Equal(events[(index + 1)..], Read(events[index].Id));

        var (listed, token) = (new List<Event>(), "");
        do
        {
            var page = EventLister.List(_state, new() { PageSize = random.Next(200), PageToken = token }, All, default);
            listed.InsertRange(0, page.Events.Reverse());
            token = page.NextPageToken;
        }
        while (token != "");
        Assert.Equal(events, listed);
        var grouped = EventLister.List(_state, new() { Group = true }, All, default).Events;
        Assert.Equal((10, events.Count - 10), (grouped.Count, grouped[^1].SimilarCount));
    }

    [Fact]
    public void The_journal_stays_bounded_and_a_cursor_before_it_gets_a_reset()
    {
        Put(Request(0));
        var cursor = _state.Journal.End.ToString();
        for (var i = 1; i <= 200; i++)
            Put(Request(i, new() { Name = new('n', 5000) }));
        var (kept, resumed) = (Read("oldest"), Read(cursor));
        Assert.InRange(kept.Count * 5000, MaxBytes * 0.7, MaxBytes + 5000);
        Assert.All(kept, each => Assert.True(each is { Truncated: true, Name: "" }));
        Assert.Equal(EventTypes.Reset, resumed[0].Type);
        Assert.Equal(kept, resumed[1..]);
        Assert.Equal(kept, Read(resumed[0].Id));
    }

    [Fact]
    public void A_restored_backup_and_an_import_are_announced_as_resets()
    {
        Put(Request(1));
        _state.Database.CreateCheckpoint(Path.Combine(_folder, "backup"));
        Put(Request(2));
        var cursor = _state.Journal.End.ToString();
        Reopen("backup");
        Put(Request(3), Request(4));
        var reset = Assert.Single(Read(cursor));
        Assert.Equal(EventTypes.Reset, reset.Type);
        Assert.Throws<ClusterException>(() => EventLister.List(_state, new() { PageToken = cursor }, All, default));

        using (var replacement = _state.BeginReplacement())
            replacement.Finish();
        Assert.Contains("replaced", Assert.Single(Read(reset.Id, new(EventTypes.Select(["peer"]), "anna"))).Reason);
    }

    [Fact]
    public async Task A_watch_starts_with_an_empty_page_and_passes_only_what_it_selects()
    {
        Put(Request(1));
        await using var watch = Feed.WatchAsync("", All with { Cid = Cid(1) }, default).GetAsyncEnumerator();
        Assert.True(await watch.MoveNextAsync());
        Assert.Empty(watch.Current.Items);
        var next = watch.MoveNextAsync();
        Put(Request(2));
        Put(Request(1));
        Assert.True(await next);
        Assert.Equal("options", Assert.Single(watch.Current.Items).Event.Change);
    }

    [Fact]
    public void Unknown_types_and_malformed_cursors_are_rejected()
    {
        Assert.Equal(["job.ended", "reset", "site.failed", "site.published"], EventTypes.Select(["site, job.ended"]).Order());
        Assert.Contains("use pin.added", Assert.Throws<RpcException>(() => EventTypes.Select(["pi"])).Status.Detail);
        Assert.Throws<ClusterException>(() => Feed.Locate("yesterday"));
        Assert.Equal(EventTypes.Reset, Assert.Single(Read(new JournalPosition(ulong.MaxValue, 1).ToString())).Type);
    }

    private PinStore Open(string name) => PinStore.Open(
        Database.Open(Path.Combine(_folder, name), new() { Format = PinStore.Format }),
        new() { MaxJournalBytes = MaxBytes, TimeProvider = _time });

    private void Reopen(string name)
    {
        _state.Database.Dispose();
        _state = Open(name);
    }

    private void Put(params Model.Pin[] pins)
    {
        using var transaction = _state.Begin();
        foreach (var pin in pins)
            transaction.Put(pin);
        transaction.Commit(Durability.Buffered);
    }

    private List<Event> Read(string cursor, EventFilter? filter = null) => _state.ReadEvents(filter ?? All, cursor);
}
