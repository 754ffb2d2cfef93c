using Cluster.Consensus.Events;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.Journal;
using Cluster.Storage;
using static Cluster.Consensus.Tests.TestPeer;

namespace Cluster.Consensus.Tests.Events;

public sealed class OwnerEventTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private readonly string _folder = Directory.CreateTempSubdirectory("journal-").FullName;
    private readonly RecordingTimeProvider _time = new();
    private readonly PinningRequestIds _ids;
    private readonly PinStore _state;
    private readonly OwnerEventIndex _index;
    private readonly EventFeed _feed;

    public OwnerEventTests()
    {
        _ids = new(_time);
        _state = PinStore.Open(
            Database.Open(_folder, new() { Format = PinStore.Format }), new() { MaxJournalBytes = 4 << 20, TimeProvider = _time });
        _index = new(_state);
        _feed = new(_state, new(_state, _time), _index, _time);
    }

    public void Dispose()
    {
        _index.Dispose();
        _state.Database.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData(1, 100)]
    [InlineData(2, 9000)]
    public async Task The_index_gives_each_user_the_events_that_a_scan_finds(int seed, int nameLength)
    {
        var random = new Random(seed);
        string[] users = ["ann", "ben", "cleo"];
        for (var round = 1; round <= 60; round++)
        {
            Add(users[random.Next(2)], random.Next(50), random.Next(1, 30), nameLength);
            Observe(new() { Type = EventTypes.PinDegraded, Cid = $"{Cid(random.Next(80))}" });
            Observe(new() { Type = EventTypes.SitePublished, Site = "blog", Owner = users[random.Next(2)] });
            Observe(new() { Type = EventTypes.PeerAway });
            if (round % 25 == 0)
                Append(new(JournalKind.Replaced, default));
            if (round % 20 != 0)
                continue;
            foreach (var filter in users.Select(CreateFilter))
            {
                var scanned = _state.ReadEvents(filter);
                Assert.Equal(scanned, await ListAsync(filter, random.Next(1, 200)));
                Assert.Equal(scanned, await ReadAsync(filter, _feed.Locate("oldest")));
            }
        }
    }

    [Fact]
    public async Task A_user_reads_no_entry_of_another()
    {
        Add("ann", 0, 1);
        Add("ben", 1, 500);
        var end = await _index.CatchUpAsync(default);

        Assert.Single(_index.ListBackFrom("ann", end));
        Assert.Empty(_index.ListBackFrom("cleo", end));
        Assert.Equal(end, (await _feed.ReadAsync(default, CreateFilter("cleo"), default)).Position);
    }

    [Fact]
    public async Task A_watch_sleeps_until_its_user_has_an_event_or_needs_a_new_cursor()
    {
        var woken = _index.WaitAsync(default);
        var (ann, cleo) = (_feed.WaitAsync(default, CreateFilter("ann"), default), _feed.WaitAsync(default, CreateFilter("cleo"), default));
        await woken.WaitAsync(Limit);
        Add("ben", 0, 100);
        await _index.StepAsync(default);
        Assert.False(_feed.WaitAsync(default, CreateFilter("ann"), default).IsCompleted);

        woken = _index.WaitAsync(default);
        Add("ann", 0, 1);
        await woken.WaitAsync(Limit);
        await _index.StepAsync(default);
        await ann.WaitAsync(Limit);
        Assert.False(cleo.IsCompleted);

        Add("ben", 100, 200, nameLength: 9000);
        await _index.StepAsync(default);
        await cleo.WaitAsync(Limit);
    }

    [Fact]
    public async Task A_user_whose_cursor_is_trimmed_away_or_foreign_gets_a_reset()
    {
        Add("ann", 0, 1);
        var cursor = _state.Journal.End;
        for (var i = 0; i < 6; i++)
            Add("ben", 100 * i, 100, nameLength: 9000);
        Add("ann", 1, 1);

        Assert.Equal([EventTypes.Reset, EventTypes.PinAdded], (await ReadAsync(CreateFilter("ann"), cursor)).Select(each => each.Type));
        Assert.Equal(EventTypes.Reset, Assert.Single(await ReadAsync(CreateFilter("ann"), new(ulong.MaxValue, 1))).Type);
    }

    private static EventFilter CreateFilter(string owner) => new(EventTypes.Select([]), owner);

    private void Add(string owner, int first, int count, int nameLength = 1)
    {
        using var transaction = _state.Begin();
        foreach (var number in Enumerable.Range(first, count))
            transaction.Put(new PinningRequest { Id = _ids.Next(), Cid = Cid(number), Owner = owner, Name = new('n', nameLength) }.ToPin());
        transaction.Commit(Durability.Buffered);
    }

    /// <summary>Later requests are too young to have heard of the event.</summary>
    private void Observe(Event message)
    {
        Append(message.ToEntry());
        _time.Advance(TimeSpan.FromSeconds(10));
    }

    private void Append(JournalEntry entry)
    {
        using var batch = new WriteBatch();
        _state.Journal.Append(batch, entry);
    }

    private async Task<List<Event>> ListAsync(EventFilter filter, int pageSize)
    {
        var (events, token) = (new List<Event>(), "");
        do
        {
            var page = await EventLister.ListAsync(_state, _index, new() { PageSize = pageSize, PageToken = token }, filter, default);
            events.InsertRange(0, page.Events.Reverse());
            token = page.NextPageToken;
        }
        while (token != "");
        return events;
    }

    private async Task<List<Event>> ReadAsync(EventFilter filter, JournalPosition position)
    {
        var events = new List<Event>();
        while (position != _state.Journal.End)
        {
            (var items, position) = await _feed.ReadAsync(position, filter, default);
            events.AddRange(items.Select(item => item.Event));
        }

        return events;
    }
}
