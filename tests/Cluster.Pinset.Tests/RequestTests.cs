using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;
using Cluster.Storage;
using Ipld;

namespace Cluster.Pinset.Tests;

public sealed class RequestTests : IDisposable
{
    private readonly StoreFixture _fixture = new();

    private PinStore Store => _fixture.Store;

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void A_request_is_a_system_record_that_keeps_a_store_without_pins_from_being_empty()
    {
        var entry = Request(1, 5).ToPin();
        Assert.True(Store.IsEmpty);
        _fixture.Put(entry);

        Assert.False(Store.IsEmpty);
        Assert.True(SystemRecordKinds.IsRecord(entry.Cid.Bytes));
        Assert.False(SystemRecordKinds.IsRecord(StoreFixture.Cid(5).Bytes));
        using var snapshot = Store.CreateSnapshot();
        using var records = snapshot.ListSystemRecords();
        Assert.True(records.MoveNext());
        Assert.Equal(entry.Cid, Records.PinRecord.Read(records.Record).Cid);
        Assert.False(records.MoveNext());
    }

    [Fact]
    public void Requests_are_not_listed_as_pins()
    {
        var request = Request(1, 5);
        var sequence = _fixture.Put(StoreFixture.Pin(5));
        _fixture.Put(request.ToPin());

        Assert.Equal(1UL, Store.Totals.Count);
        Assert.Equal(sequence, Store.Totals.Sequence);
        Assert.Equal(StoreFixture.Cid(5), Assert.Single(_fixture.List()).Cid);
        Assert.Null(Store.Find(request.Id.ToEntryCid()));
        _fixture.Reopen();
        using var snapshot = Store.CreateSnapshot();
        Assert.True(PinningRequest.TryFromPin(snapshot.Requests.Find(request.Id)!, out var found));
        Assert.Equal(request.Cid, found!.Cid);
        Assert.Equal(request.Meta, found.Meta);
        Assert.Equal(new RequestTotals(1, 1, 0), Store.Requests.Totals);
    }

    [Fact]
    public void Requests_are_listed_from_the_newest_to_the_oldest()
    {
        _fixture.Put([.. Enumerable.Range(1, 5).Select(i => Request(i, i % 2).ToPin())]);

        using var snapshot = Store.CreateSnapshot();
        Assert.Equal([5, 4, 3, 2, 1], Times(snapshot.Requests.List()));
        Assert.Equal([3, 2], Times(snapshot.Requests.List(2_000, 4_000)));
        Assert.Equal([5, 3, 1], Times(snapshot.Requests.ListFor(StoreFixture.Cid(1))));
        Assert.Equal(3, snapshot.Requests.CountFor(StoreFixture.Cid(1).Bytes));
    }

    [Fact]
    public void A_marked_pin_without_requests_is_unsettled_until_it_goes()
    {
        var content = RequestedContent.Mark(StoreFixture.Pin(5));
        var request = Request(1, 5);
        _fixture.Put(content, request.ToPin());
        Assert.False(Store.Requests.WaitForReviewsAsync(CancellationToken.None).IsCompleted);

        Remove(request);
        Assert.True(Store.Requests.WaitForReviewsAsync(CancellationToken.None).IsCompletedSuccessfully);
        using (var snapshot = Store.CreateSnapshot())
            Assert.Equal([content.Cid], snapshot.Requests.ListToReview(10));

        using (var transaction = Store.Begin())
        {
            Assert.True(transaction.Requests.TryReview(content.Cid, GoTime.FromUnix(0), out var rest));
            Assert.Null(rest);
            transaction.Remove(content.Cid);
            transaction.Requests.Touch(content.Cid);
            transaction.Commit(Durability.Buffered);
        }

        Store.Requests.ResetReviewSignal();
        Assert.False(Store.Requests.WaitForReviewsAsync(CancellationToken.None).IsCompleted);
        using var after = Store.CreateSnapshot();
        Assert.Empty(after.Requests.ListToReview(10));
    }

    [Fact]
    public void A_pin_of_an_administrator_outlives_the_requests()
    {
        var request = Request(1, 5);
        _fixture.Put(RequestedContent.Mark(StoreFixture.Pin(5)), request.ToPin());
        _fixture.Put(StoreFixture.Pin(5, "admin"));
        Remove(request);

        using var transaction = Store.Begin();
        Assert.False(transaction.Requests.TryReview(StoreFixture.Cid(5), GoTime.FromUnix(0), out _));
    }

    [Fact]
    public void Before_Raft_switches_to_claims_an_expiry_waits_until_the_last_request_is_gone()
    {
        var pin = StoreFixture.Pin(5);
        pin = pin with { Options = pin.Options with { ExpireAt = GoTime.FromUnix(2_000_000_000), Metadata = Metadata.From([new("k", "v")]) } };
        var request = Request(1, 5);
        Pin? kept;
        using (var transaction = Store.Begin())
        {
            transaction.ComputesPins = false;
            transaction.Put(pin);
            transaction.Put(request.ToPin());
            Assert.True(transaction.Requests.TryReview(pin.Cid, GoTime.FromUnix(0), out kept));
            Assert.False(kept!.Options.HasExpiry);
            transaction.Put(kept);
            transaction.Commit(Durability.Buffered);
        }

        using var last = Store.Begin();
        last.ComputesPins = false;
        last.Remove(request.Id.ToEntryCid());
        Assert.True(last.Requests.TryReview(pin.Cid, GoTime.FromUnix(1_999_999_999), out var before));
        Assert.Equal(pin.Options.ExpireAt, before!.Options.ExpireAt);
        Assert.Equal(pin.Options.Metadata, before.Options.Metadata);
        Assert.True(last.Requests.TryReview(pin.Cid, GoTime.FromUnix(2_000_000_000), out var after));
        Assert.Null(after);
    }

    [Fact]
    public void A_mark_that_was_copied_to_another_pin_marks_nothing()
    {
        var copy = RequestedContent.Mark(StoreFixture.Pin(5)) with { Cid = StoreFixture.Cid(6) };
        Assert.False(RequestedContent.IsMarked(copy));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Totals_agree_with_the_requests_and_pins_after_any_changes(int seed)
    {
        var random = new Random(seed);
        var requests = new Dictionary<int, int>();
        var pins = new HashSet<int>();
        for (var round = 0; round < 60; round++)
        {
            using (var transaction = Store.Begin())
            {
                for (var i = random.Next(1, 6); i > 0; i--)
                {
                    var (number, content) = (random.Next(1, 12), random.Next(5));
                    switch (random.Next(4))
                    {
                        case 0:
                            transaction.Put(Request(number, content).ToPin());
                            requests[number] = content;
                            break;
                        case 1:
                            Assert.Equal(requests.Remove(number), transaction.Remove(Request(number, 0).Id.ToEntryCid()));
                            break;
                        case 2:
                            transaction.Put(StoreFixture.Pin(content));
                            pins.Add(content);
                            break;
                        default:
                            Assert.Equal(pins.Remove(content), transaction.Remove(StoreFixture.Cid(content)));
                            break;
                    }
                }

                transaction.Commit(Durability.Buffered);
            }

            Assert.Equal(Expected(requests, pins), Store.Requests.Totals);
        }

        // The same state, created again in one piece.
        using (var snapshot = Store.CreateSnapshot())
        {
            var all = new List<Pin>();
            using (var cursor = snapshot.Requests.List())
            {
                while (cursor.MoveNext())
                    all.Add(Cluster.Pinset.Records.PinRecord.Read(cursor.Record));
            }

            using var replacement = Store.BeginReplacement();
            foreach (var pin in all.Concat(all).Concat(_fixture.List()))
                replacement.Add(pin);
            replacement.Finish();
        }

        Assert.Equal(Expected(requests, pins), Store.Requests.Totals);
        _fixture.Reopen();
        Assert.Equal(Expected(requests, pins), Store.Requests.Totals);
    }

    private static RequestTotals Expected(Dictionary<int, int> requests, HashSet<int> pins) => new(
        requests.Count, requests.Values.Distinct().Count(pins.Contains), requests.Values.Count(content => !pins.Contains(content)));

    private static PinningRequest Request(int time, int content) => new()
    {
        // The random part must be the same each time that the test names the request.
        Id = PinningRequestId.Lowest(time * 1000) with { Low = 1UL << 63 },
        Cid = StoreFixture.Cid(content),
        Name = "name",
        Meta = Metadata.From([new("a", "1"), new("cid", "2")]),
    };

    private static List<int> Times(RequestCursor cursor)
    {
        using (cursor)
        {
            var times = new List<int>();
            while (cursor.MoveNext())
                times.Add((int)(cursor.Id.Microseconds / 1000));
            return times;
        }
    }

    private void Remove(PinningRequest request)
    {
        using var transaction = Store.Begin();
        Assert.True(transaction.Remove(request.Id.ToEntryCid()));
        transaction.Commit(Durability.Buffered);
    }
}
