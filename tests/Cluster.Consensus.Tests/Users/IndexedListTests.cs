using Cluster.Consensus.PinningService;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Records;
using Cluster.Pinset.SystemRecords;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Users;

public sealed class IndexedListTests : IAsyncLifetime
{
    private const int Contents = 30;
    private const long Start = 1_700_000_000_000_000;

    private static readonly string[] Owners = ["", "al", "alice"];

    private readonly TestPeer _peer = new();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _peer.DisposeAsync();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Lists_equal_a_scan_after_random_changes_during_and_after_the_build(int seed)
    {
        var random = new Random(seed);
        var ids = Enumerable.Range(0, 60).Select(i => PinningRequestId.Create(GetTime(random) + i)).ToArray();
        for (var i = 0; i < Contents; i++)
        {
            var status = i % 4 == 0 ? V1.TrackerStatus.Pinning : V1.TrackerStatus.Pinned;
            _peer.Tracker.Known[TestPeer.Cid(i)] = FakePinTracker.Report(TestPeer.Cid(i), status);
        }

        for (var round = 0; round < 60; round++)
        {
            await _peer.Consensus.CommitAsync([.. Enumerable.Range(0, 12).Select(_ => CreateChange(random, ids))], default);
            if (round > 5)
                _peer.State.Lists.BuildPage(maxRows: 3);
            if (round <= 20)
                continue;
            var scanned = Scan();
            for (var i = 0; i < 10; i++)
                await CompareAsync(scanned, Owners[random.Next(3)], CreateFilter(random));
        }
    }

    [Fact]
    public async Task A_page_of_large_entries_is_cut_and_keeps_its_count()
    {
        var options = new PinOptions { Metadata = Metadata.From([new("a", new('x', 900_000))]) };
        await _peer.ForceAsync([.. Enumerable.Range(0, 5).Select(i => TestPeer.Request(i, options))]);
        var (count, items) = await CreateList().ListAsync(PinScope.All, new PinningFilter(), 10, default);
        Assert.Equal((5UL, 1), (count, items.Count));
    }

    private static long GetTime(Random random) => Start + random.NextInt64(1L << random.Next(14, 44));

    private static Metadata CreateMeta(Random random) => Metadata.From([new("k", $"{random.Next(2)}")]);

    private static StateOperation CreateChange(Random random, PinningRequestId[] ids)
    {
        var request = new PinningRequest
        {
            Id = ids[random.Next(ids.Length)],
            Cid = TestPeer.Cid(random.Next(Contents)),
            Name = $"n{random.Next(3)}",
            Meta = CreateMeta(random),
            Owner = Owners[random.Next(3)],
            Replication = ReplicationFactors.AllPeers,
            Size = random.Next(100),
        };
        return random.Next(8) switch
        {
            0 => StateOperation.Remove(request.Cid),
            1 or 2 => StateOperation.Remove(request.Id.ToEntryCid()),
            3 or 4 => StateOperation.Put(request.ToOwnedPin(null)),
            5 => StateOperation.Put((request with { Owner = "alice", Failure = "given up" }).ToPin()),
            _ => StateOperation.Put(request.ToPin()),
        };
    }

    private static PinningFilter CreateFilter(Random random) => new()
    {
        Cids = random.Next(5) == 0 ? [TestPeer.Cid(random.Next(Contents)), TestPeer.Cid(random.Next(Contents))] : [],
        Name = random.Next(3) == 0 ? "n1" : "",
        Match = (V1.NameMatch)random.Next(2),
        Meta = random.Next(3) == 0 ? CreateMeta(random) : Metadata.Empty,
        States = Enumerable.Range(1, 4).Where(_ => random.Next(2) == 0).Select(state => (V1.PinningState)state).ToHashSet(),
        From = random.Next(3) == 0 ? GetTime(random) : 0,
        To = random.Next(2) == 0 ? GetTime(random) : long.MaxValue,
    };

    private PinningRequestList CreateList() => _peer.Create<PinningRequestList>();

    private List<PinningEntry> Scan()
    {
        var requests = new List<PinningEntry>();
        using var snapshot = _peer.State.CreateSnapshot();
        using var rows = snapshot.Requests.List();
        while (rows.MoveNext() && PinningRequest.TryFromPin(PinRecord.Read(rows.Record), out var request))
            requests.Add(new(request!));
        var pins = Enumerable.Range(0, Contents).Select(TestPeer.Cid).Except(requests.Select(entry => entry.Request!.HeldCid));
        var owned = requests.Select(entry => entry.Request!).Where(request => request.Owner == "al").ToArray();
        var cids = owned.Select(request => request.Cid).Distinct().Order().ToArray();
        Assert.Equal(new(owned.Length, cids.Sum(cid => snapshot.Owned.GetCharge("al", cid).Bytes)), snapshot.Owned.GetUsage("al"));
        var byTime = Pinset.Search.PinIndex.ByCreation.ScanOwned(snapshot, Pinset.Search.IndexRange.All, "al");
        Assert.Equal(cids, byTime.Select(pin => pin.Cid).Order());
        return [.. requests, .. pins.Select(snapshot.Find).OfType<Pin>().Select(pin => new PinningEntry(pin))];
    }

    private async Task CompareAsync(List<PinningEntry> scanned, string owner, PinningFilter filter)
    {
        var list = CreateList();
        var matching = scanned.Where(entry => (owner == "" || entry.Request?.Owner == owner) && filter.Matches(entry)
            && entry.Microseconds >= filter.From && entry.Microseconds < filter.To
            && (filter.Cids.Count == 0 || filter.Cids.Contains(entry.Cid)));
        var expected = (await Task.WhenAll(matching.Select(entry => list.DescribeAsync(entry, default))))
            .Where(item => filter.Wants(item.State)).Select(item => item.Entry.Microseconds).OrderDescending().ToArray();

        var scope = PinScope.FromCaller(owner == "" ? null : new V1.Caller { User = owner, Role = V1.Role.Pin });
        Assert.Equal(expected, (await list.ListAsync(scope, filter, 1000, default)).Items.Select(item => item.Entry.Microseconds));
        Assert.Equal((ulong)expected.Length, (await list.ListAsync(scope, filter, 0, default)).Count);
    }
}
