using Cluster.Consensus.PinningService;
using Cluster.Model;
using Cluster.Model.PinningService;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.PinningService;

public sealed class RequestListTests : IAsyncLifetime
{
    private readonly TestPeer _peer = new();
    private readonly PinningRequestIds _ids;

    public RequestListTests() => _ids = new PinningRequestIds(_peer.Clock);

    private PinningRequestOperations Operations => new(_peer.Consensus, _peer.Operations, _peer.Planner);

    private PinningRequestList List => _peer.Create<PinningRequestList>();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _peer.DisposeAsync();

    [Fact]
    public async Task Requests_and_pins_without_one_are_listed_from_the_newest_to_the_oldest()
    {
        await PinAsync(1, "pin");
        await AddAsync(2, "two");
        await PinAsync(3, "pin with a request");
        await AddAsync(3, "three");
        await AddAsync(2, "two again");

        var (count, items) = await List.ListAsync(PinScope.All, new PinningFilter(), 10, CancellationToken.None);
        Assert.Equal(4UL, count);
        Assert.Equal(["two again", "three", "two", "pin"], items.Select(item => item.Entry.Name));
        Assert.Equal(TestPeer.Cid(1).ToString(), items[3].Entry.Id);
        Assert.All(items, item => Assert.Equal(V1.PinningState.Pinned, item.State));
    }

    [Fact]
    public async Task Pages_by_time_give_each_entry_once()
    {
        for (var i = 0; i < 12; i++)
            await AddAsync(i, $"r{i}");
        for (var i = 20; i < 40; i++)
            await PinAsync(i, $"p{i}", advance: false);

        var seen = new List<string>();
        var filter = new PinningFilter();
        while (true)
        {
            var (count, items) = await List.ListAsync(PinScope.All, filter, 5, CancellationToken.None);
            Assert.Equal(32UL, count + (ulong)seen.Count);
            seen.AddRange(items.Select(item => item.Entry.Name));
            if ((ulong)items.Count == count)
                break;
            // As JavaScript does, which keeps milliseconds.
            filter = filter with { To = items[^1].Entry.Microseconds / 1000 * 1000 };
        }

        Assert.Equal(32, seen.Distinct().Count());
        Assert.Equal(32, seen.Count);
    }

    [Fact]
    public async Task Filters_combine()
    {
        await AddAsync(1, "Apple", ("k", "v"), ("app", "1"));
        await AddAsync(2, "apple pie", ("k", "v"));
        await AddAsync(3, "Banana", ("k", ""));

        Assert.Equal(["Apple"], await NamesAsync(new PinningFilter { Name = "Apple" }));
        Assert.Equal([], await NamesAsync(new PinningFilter { Name = "apple" }));
        Assert.Equal(["Apple"], await NamesAsync(new PinningFilter { Name = "apple", Match = V1.NameMatch.Iexact }));
        Assert.Equal(["apple pie"], await NamesAsync(new PinningFilter { Name = "app", Match = V1.NameMatch.Partial }));
        Assert.Equal(["apple pie", "Apple"], await NamesAsync(new PinningFilter { Name = "APP", Match = V1.NameMatch.Ipartial }));
        Assert.Equal(["apple pie", "Apple"], await NamesAsync(new PinningFilter { Meta = Metadata.From([new("k", "v")]) }));
        Assert.Equal(["Banana"], await NamesAsync(new PinningFilter { Meta = Metadata.From([new("k", "")]) }));
        Assert.Equal([], await NamesAsync(new PinningFilter { Meta = Metadata.From([new("missing", "")]) }));
        Assert.Equal(["Apple"], await NamesAsync(new PinningFilter { Cids = [TestPeer.Cid(1), TestPeer.Cid(3), TestPeer.Cid(9)], Name = "Apple" }));
    }

    [Fact]
    public async Task States_filter_the_list_and_the_count()
    {
        for (var i = 1; i <= 6; i++)
            await AddAsync(i, $"{i}");
        Report(2, V1.TrackerStatus.PinQueued);
        Report(3, V1.TrackerStatus.Pinning);
        Report(4, V1.TrackerStatus.PinError);
        await _peer.UnpinAsync(5);

        Assert.Equal("2: 6", await StatesAsync(1, V1.PinningState.Pinned));
        Assert.Equal("2: 6 1", await StatesAsync(10, V1.PinningState.Pinned));
        Assert.Equal("1: 2", await StatesAsync(10, V1.PinningState.Queued));
        Assert.Equal("1: 3", await StatesAsync(10, V1.PinningState.Pinning));
        Assert.Equal("2: 5 4", await StatesAsync(10, V1.PinningState.Failed));
        Assert.Equal("3: 6", await StatesAsync(1, V1.PinningState.Pinning, V1.PinningState.Pinned));
        Assert.Equal("6: 6", await StatesAsync(1));
        Assert.Equal("6: ", await StatesAsync(0));
    }

    [Theory]
    [InlineData(0, 5000, 0, 0)]
    [InlineData(10, 5000, 0, 10)]
    [InlineData(300, 5000, 1203, 300)]
    [InlineData(300, 20, 21, 0)]
    public async Task A_list_costs_its_own_entries_or_a_shorter_backlog(int own, int backlog, int listed, int asked)
    {
        await _peer.ForceAsync([.. Enumerable.Range(0, own).Select(i => TestPeer.Request(i, TestPeer.Factors(-1, -1)))]);
        for (var i = 0; i < own + backlog; i++)
            Report(i, i > 0 && i < own ? V1.TrackerStatus.Pinned : V1.TrackerStatus.PinQueued);

        Assert.Equal($"{Math.Max(0, own - 1)}: ", await StatesAsync(0, V1.PinningState.Pinned));
        Assert.Equal((listed, asked), (_peer.Tracker.Listed, _peer.Tracker.Asked.Count));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(300)]
    public async Task A_list_by_status_fails_while_the_only_holder_gives_no_answer(int own)
    {
        await _peer.ForceAsync([.. Enumerable.Range(0, own).Select(i => TestPeer.Request(i, TestPeer.Factors(-1, -1)))]);
        _peer.Tracker.Failure = new ClusterException(ClusterErrorKind.Unavailable, "the tracker is restarting");

        foreach (var state in new[] { V1.PinningState.Pinned, V1.PinningState.Failed })
            Assert.Contains("is unknown", (await Assert.ThrowsAsync<ClusterException>(() => StatesAsync(10, state))).Message);
    }

    [Fact]
    public async Task A_pin_whose_holder_has_left_is_unknown_and_not_pinned()
    {
        await _peer.ForceAsync(TestPeer.Request(1, TestPeer.Factors(1, 1)) with { Allocations = [TestPeer.Id(7)] });

        await Assert.ThrowsAsync<ClusterException>(() => StatesAsync(0, V1.PinningState.Pinned));
    }

    [Fact]
    public async Task A_repeated_call_makes_no_second_request()
    {
        var request = Request(1, "one");
        await Operations.AddAsync(PinScope.All, request, CancellationToken.None);
        await Operations.AddAsync(PinScope.All, request, CancellationToken.None);
        var next = Request(2, "two");
        await Operations.ReplaceAsync(PinScope.All, request.Id.ToString(), next, CancellationToken.None);
        await Operations.ReplaceAsync(PinScope.All, request.Id.ToString(), next, CancellationToken.None);

        Assert.Equal(["two"], await NamesAsync(new PinningFilter()));
        Assert.Equal(1, _peer.State.Requests.GetTally(request.Cid).Hidden);
        var error = Assert.Throws<ClusterException>(() => Operations.Find(PinScope.All, request.Id.ToString()));
        Assert.Equal(ClusterErrorKind.NotFound, error.Kind);
    }

    [Fact]
    public async Task A_replaced_request_by_the_same_cid_keeps_the_content()
    {
        var request = await AddAsync(1, "one");
        await Operations.ReplaceAsync(PinScope.All, request.Id.ToString(), Request(1, "two"), CancellationToken.None);
        Assert.Equal(["two"], await NamesAsync(new PinningFilter()));
        Assert.True(_peer.State.Contains(request.Cid));
    }

    [Fact]
    public async Task A_pin_without_a_request_is_replaced_and_removed_by_its_cid()
    {
        await PinAsync(1, "one");
        await Operations.ReplaceAsync(PinScope.All, TestPeer.Cid(1).ToString(), Request(2, "two"), CancellationToken.None);
        Assert.True(RequestedContent.IsOwned(_peer.State.Find(TestPeer.Cid(1))!));
        Assert.Equal(TestPeer.Cid(1), _peer.State.Find(TestPeer.Cid(2))!.Options.PinUpdate);
        await PinAsync(3, "three");
        await Operations.RemoveAsync(PinScope.All, TestPeer.Cid(3).ToString(), CancellationToken.None);
        Assert.Equal(["two"], await NamesAsync(new PinningFilter()));
    }

    [Fact]
    public void Delegates_are_the_addresses_of_the_widest_reach()
    {
        const string id = "/p2p/12D3KooWHfVCWrdyYBK6RtzKWwcUJv2mZTfLHi4aRXhpHZrgKpsf";
        string[] all = [$"/ip4/127.0.0.1/tcp/1{id}", $"/ip4/10.0.0.1/tcp/1{id}", $"/ip4/8.8.8.8/tcp/1{id}", "/ip4/8.8.8.8/tcp/1", $"/ip4/8.8.8.8/tcp/1{id}"];
        Assert.Equal([all[2]], Delegates.Choose(all));
        Assert.Equal([all[1]], Delegates.Choose(all[..2]));
        Assert.Equal([all[0]], Delegates.Choose(all[..1]));
        Assert.Empty(Delegates.Choose([]));
        Assert.Equal(20, Delegates.Choose(Enumerable.Range(1, 30).Select(i => $"/ip4/8.8.8.8/tcp/{i}{id}")).Count);
    }

    private async Task PinAsync(int number, string name, bool advance = true)
    {
        await _peer.PinAsync(TestPeer.Request(number, new PinOptions { Name = name, Replication = ReplicationFactors.AllPeers }));
        Report(number, V1.TrackerStatus.Pinned);
        if (advance)
            _peer.Clock.Advance(TimeSpan.FromSeconds(2));
    }

    private async Task<PinningRequest> AddAsync(int number, string name, params (string Key, string Value)[] meta)
    {
        var request = Request(number, name) with { Meta = Metadata.From(meta.Select(entry => KeyValuePair.Create(entry.Key, entry.Value))) };
        await Operations.AddAsync(PinScope.All, request, CancellationToken.None);
        Report(number, V1.TrackerStatus.Pinned);
        _peer.Clock.Advance(TimeSpan.FromSeconds(2));
        return request;
    }

    private PinningRequest Request(int number, string name) => new() { Id = _ids.Next(), Cid = TestPeer.Cid(number), Name = name };

    private void Report(int number, V1.TrackerStatus status) => _peer.Tracker.Known[TestPeer.Cid(number)] = FakePinTracker.Report(TestPeer.Cid(number), status);

    private async Task<IEnumerable<string>> NamesAsync(PinningFilter filter)
    {
        var (count, items) = await List.ListAsync(PinScope.All, filter, 100, CancellationToken.None);
        Assert.Equal(count, (ulong)items.Count);
        return items.Select(item => item.Entry.Name);
    }

    private async Task<string> StatesAsync(int limit, params V1.PinningState[] states)
    {
        var (count, items) = await List.ListAsync(PinScope.All, new PinningFilter { States = states.ToHashSet() }, limit, CancellationToken.None);
        return $"{count}: {string.Join(' ', items.Select(item => item.Entry.Name))}";
    }
}
