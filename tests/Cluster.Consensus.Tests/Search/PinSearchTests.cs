using System.Runtime.CompilerServices;
using Cluster.Consensus.Census;
using Cluster.Consensus.Search;
using Cluster.Consensus.Tests.Census;
using Cluster.Consensus.Tests.PeerRpc;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Model.PinningService;
using Google.Protobuf;
using Libp2p;
using PinOrder = Cluster.Contracts.Api.V1.PinOrder;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Search;

public sealed class PinSearchTests : IAsyncLifetime
{
    private static readonly Pin[] Pins = [.. Enumerable.Range(1, 60).Select(CreatePin)];

    private readonly TestPeer _peer = new(new ClusterOptions(), wrap: inner => new FakePeersetConsensus(inner, TestPeer.Self));
    private readonly FakeReportSource _reports = new();

    // A step of a scan ends after about ten pins.
    private readonly FakeTimeProvider _timeProvider = new() { AutoAdvanceAmount = TimeSpan.FromMilliseconds(25) };

    public async ValueTask InitializeAsync()
    {
        ((FakePeersetConsensus)_peer.Consensus).Members.UnionWith([TestPeer.Id(0), TestPeer.Id(1)]);
        _reports.Set(0, (2, CopyState.Failed), (58, CopyState.Failed));
        _reports.Set(1, (31, CopyState.Failed), (33, CopyState.Waiting), (35, CopyState.Waiting))[3].Copies[0].Fetch = new();
        await _peer.ForceAsync(Pins);
    }

    public ValueTask DisposeAsync() => _peer.DisposeAsync();

    [Theory]
    [InlineData(PinOrder.Newest)]
    [InlineData(PinOrder.Oldest)]
    [InlineData(PinOrder.Name)]
    [InlineData(PinOrder.Expiry)]
    [InlineData(PinOrder.Cid)]
    public async Task Each_filter_gives_its_pins_once_in_both_directions(PinOrder order)
    {
        (V1.SearchPinsRequest, Func<int, bool>)[] filters =
        [
            (new(), _ => true),
            (new() { Name = "Report 1" }, i => i % 12 == 1),
            (new() { NamePrefix = "Report 1" }, i => i % 12 is 1 or 10 or 11),
            (new() { Query = "PORT 2" }, i => i % 12 == 2),
            (new() { Query = "rePORT 1*" }, i => i % 12 is 1 or 10 or 11),
            (new() { Query = "port*" }, _ => false),
            (new() { NamePrefix = "report" }, _ => false),
            (new() { Query = "team=3" }, i => i % 5 == 3),
            (new() { Query = TestPeer.Cid(7).ToString() }, i => i == 7),
            (new() { Metadata = { ["team"] = "3" }, Peer = TestPeer.Id(1).ToByteString() }, i => i % 10 == 3),
            (new() { Query = $"https://example.org/ipfs/{TestPeer.Cid(7)}/" }, i => i == 7),
            (new() { Author = "anna" }, i => i > 50),
            (new() { Types_ = { V1.PinType.Shard } }, _ => false),
            (new() { StartTime = new() { Seconds = 1002 }, EndTime = new() { Seconds = 1004 } }, i => i % 7 is 2 or 3),
            (new() { States = { CopyState.Failed } }, i => i is 2 or 31 or 58),
            (new() { States = { CopyState.Failed }, Peer = TestPeer.Id(1).ToByteString() }, i => i == 31),
            (new() { Fetching = true }, i => i == 35),
            (new() { Query = TestPeer.Cid(7).ToString()[..^2] }, i => HasStart(i, TestPeer.Cid(7).ToString()[..^2])),
        ];
        var owned = filters.Where(filter => filter.Item1.Author == "")
            .Select(filter => (new V1.SearchPinsRequest(filter.Item1) { Owner = "ben" }, filter.Item2)).ToList();
        foreach (var (request, matches) in filters.Concat(owned))
        {
            // The requests come only now, because they put off the expiries that an administrator sees.
            if (ReferenceEquals(request, owned[0].Item1))
                await RequestAllAsync();
            request.Order = (int)order;
            request.PageSize = 2;
            var expected = Sort(Pins.Where((_, index) => matches(index + 1)), order).Select(pin => pin.Cid);
            List<V1.SearchPinsResponse> pages = [await SearchAsync(request)];
            while (!pages[^1].NextPageToken.IsEmpty)
                pages.Add(await SearchAsync(request, pages[^1].NextPageToken));
            Assert.Equal(expected, pages.SelectMany(page => page.Pins).Select(found => found.Pin.Cid.ToCid()));
            Assert.All(pages, page => Assert.InRange(page.Pins.Count, 0, 2));

            for (pages = [pages[^1]]; !pages[0].PreviousPageToken.IsEmpty;)
                pages.Insert(0, await SearchAsync(request, pages[0].PreviousPageToken));
            Assert.Equal(expected, pages.SelectMany(page => page.Pins).Select(found => found.Pin.Cid.ToCid()));

            request.Reverse = true;
            for (pages = [await SearchAsync(request)]; !pages[^1].NextPageToken.IsEmpty;)
                pages.Add(await SearchAsync(request, pages[^1].NextPageToken));
            Assert.Equal(expected.Reverse(), pages.SelectMany(page => page.Pins).Select(found => found.Pin.Cid.ToCid()));
        }

        static bool HasStart(int number, string start) => TestPeer.Cid(number).ToString().StartsWith(start, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("M\u00fcller", 1, 2)]
    [InlineData("mu\u0308ller", 1, 2)]
    [InlineData("muller", 1, 2)]
    [InlineData("M\u00dc*", 3, 1, 2)]
    [InlineData("mulle*", 1, 2)]
    [InlineData("CITY=koln", 1, 2)]
    [InlineData("city=Kol")]
    [InlineData("Pho*", 4, 5)]
    [InlineData("city=K\u00f6ln", 1, 2)]
    [InlineData("city = Ko\u0308ln ", 1, 2)]
    [InlineData("city=*/*", 3)]
    [InlineData("*", 6, 3, 1, 2, 4, 5, 7)]
    public async Task A_search_finds_and_sorts_names_as_people_read_them(string query, params int[] expected)
    {
        (string Name, string City)[] entries =
        [
            ("Mu\u0308ller 1", "Ko\u0308ln"), ("m\u00fcller 2", "K\u00f6ln "), ("Mull", "*/*"), ("photo.png", ""), ("Photos", ""),
            ("\u00c4pfel", ""), ("Zebra", ""),
        ];
        await _peer.ForceAsync([.. entries.Select((entry, i) => Pins[i] with
        {
            Author = "carl",
            Options = Pins[i].Options with { Name = entry.Name, Metadata = Metadata.From([new("city", entry.City)]) },
        })]);
        _timeProvider.AutoAdvanceAmount = TimeSpan.Zero;

        var page = await SearchAsync(new() { Query = query, Author = "carl", Order = (int)PinOrder.Name });

        Assert.Equal(expected.Select(number => TestPeer.Cid(number)), page.Pins.Select(found => found.Pin.Cid.ToCid()));
    }

    [Fact]
    public async Task The_health_filter_finds_its_pins_in_the_scan_and_among_the_exceptions()
    {
        int[] failed = [2, 31, 58];
        foreach (var peer in (int[])[0, 1])
        {
            var held = Enumerable.Range(1, 60).Where(number => number % 2 == peer);
            _reports.Set(peer, [.. held.Select(number => (number, failed.Contains(number) ? CopyState.Failed : CopyState.Good))]);
        }

        PinHealth[] unhealthy = [PinHealth.Degraded, PinHealth.Unavailable, PinHealth.Pending];
        var faulty = await SearchAsync(new() { Health = { unhealthy }, Order = (int)PinOrder.Cid });
        var healthy = await SearchAsync(new() { Health = { PinHealth.Healthy }, Order = (int)PinOrder.Cid, PageSize = 2 });

        Assert.Equal(failed.Select(number => TestPeer.Cid(number)), faulty.Pins.Select(found => found.Pin.Cid.ToCid()));
        Assert.Equal([TestPeer.Cid(1), TestPeer.Cid(3)], healthy.Pins.Select(found => found.Pin.Cid.ToCid()));
    }

    [Fact]
    public async Task Either_version_of_a_CID_and_its_start_find_the_pin_without_a_scan()
    {
        var cid = Ipld.Cid.Parse("QmZLRFWaz9Kypt2ACNMDzA5uzACDRiCqwdkNSP1UZsu56D");
        await _peer.ForceAsync(Pins[0] with { Cid = cid });
        V1.SearchPinsRequest[] requests =
        [
            new() { Cid = cid.ToV1().ToByteString() },
            new() { Query = cid.ToV1().ToString() },
            new() { Query = cid.ToV1().ToString()[..14] },
            new() { Query = "QmZLRF" },
            new() { Query = "QmZLRFWa…Zsu56D" },
        ];

        foreach (var request in requests)
        {
            var page = await SearchAsync(request);
            Assert.Equal((cid, 1, true), (Assert.Single(page.Pins).Pin.Cid.ToCid(), page.SearchedCount, page.NextPageToken.IsEmpty));
        }
    }

    [Fact]
    public async Task An_index_examines_only_matches_and_a_scan_reports_its_progress()
    {
        var indexed = await SearchAsync(new() { Name = "Report 1" });
        var scanned = await SearchAsync(new() { Query = "nowhere" });

        Assert.Equal((5, 5, true), (indexed.Pins.Count, indexed.SearchedCount, indexed.NextPageToken.IsEmpty));
        Assert.Equal((0, 10, 60, false), (scanned.Pins.Count, scanned.SearchedCount, scanned.TotalCount, scanned.NextPageToken.IsEmpty));
        await Assert.ThrowsAsync<ClusterException>(() => SearchAsync(new() { Order = (int)PinOrder.Name }, scanned.NextPageToken));
    }

    [Fact]
    public async Task A_direct_copy_on_a_lagging_peer_does_not_count_for_a_recursive_pin()
    {
        await _peer.ForceAsync(Pins[1] with { MaxDepth = 0 }, Pins[3] with { MaxDepth = -1 });
        foreach (var copy in _reports.Set(0, (2, CopyState.Good), (4, CopyState.Good)).SelectMany(page => page.Copies))
            copy.Direct = true;

        var good = await SearchAsync(new() { States = { CopyState.Good }, Order = (int)PinOrder.Cid });

        Assert.Equal(TestPeer.Cid(2), Assert.Single(good.Pins).Pin.Cid.ToCid());
    }

    [Fact]
    public async Task Pages_of_large_pins_fit_the_default_limit_of_clients()
    {
        var options = new PinOptions { Name = new string('x', 1_000_000) };
        await _peer.ForceAsync([.. Pins[..5].Select(pin => pin with { Options = options })]);

        var first = await SearchAsync(new() { NamePrefix = "x" });
        var second = await SearchAsync(new() { NamePrefix = "x" }, first.NextPageToken);

        Assert.Equal((3, 2), (first.Pins.Count, second.Pins.Count));
    }

    [Fact]
    public async Task A_silent_peer_holds_up_a_report_for_only_two_seconds()
    {
        var timeProvider = new FakeTimeProvider();
        var request = new V1.ReportCopiesRequest { Cids = { Pins[0].Cid.ToByteString() } };
        var source = new TimedReportSource(new FakeSilentSource(), new(_ => null, timeProvider));
        var reading = source.ReadAsync(TestPeer.Id(1), request, default).ToListAsync();

        timeProvider.Advance(TimeSpan.FromSeconds(2));

        Assert.Equal(ClusterErrorKind.Unavailable, (await Assert.ThrowsAsync<ClusterException>(reading.AsTask)).Kind);
    }

    private static IEnumerable<Pin> Sort(IEnumerable<Pin> pins, PinOrder order) => order switch
    {
        PinOrder.Newest => Sort(pins, PinOrder.Oldest).Reverse(),
        PinOrder.Oldest => pins.OrderBy(pin => pin.Timestamp.UnixSeconds),
        PinOrder.Name => pins.Where(pin => pin.Options.Name != "").OrderBy(pin => pin.Options.Name, StringComparer.Ordinal),
        PinOrder.Expiry => pins.Where(pin => !pin.Options.ExpireAt.IsZero).OrderBy(pin => pin.Options.ExpireAt.UnixSeconds),
        _ => pins,
    };

    private static Pin CreatePin(int number) => new()
    {
        Cid = TestPeer.Cid(number),
        Type = PinType.Data,
        Allocations = [TestPeer.Id(number % 2)],
        Timestamp = GoTime.FromUnix(1000 + (number % 7), 0),
        Author = number > 50 ? "anna" : "",
        Options = new()
        {
            Replication = new(1, 1),
            Name = number % 12 == 0 ? "" : $"Report {number % 12}",
            Metadata = Metadata.From([new("team", $"{number % 5}")]),
            ExpireAt = number % 3 == 0 ? GoTime.Zero : GoTime.FromUnix(9_000_000_000 - number, 0),
        },
    };

    /// <summary>Gives ben a request for each pin that was renamed once, and an older one that it hides.</summary>
    private async Task RequestAllAsync()
    {
        var requests = Array.ConvertAll(Pins, pin => new PinningRequest
        {
            Id = PinningRequestId.Create(pin.Timestamp.UnixSeconds * 1_000_000),
            Cid = pin.Cid,
            Owner = "ben",
            Name = pin.Options.Name,
            Meta = pin.Options.Metadata!,
            Replication = pin.Options.Replication,
            ExpireAt = pin.Options.ExpireAt,
        });
        await _peer.ForceAsync([.. requests.Select(request => (request with { Id = PinningRequestId.Create(1), Name = "old" }).ToPin())]);
        await _peer.ForceAsync([.. requests.Select(request => (request with { Name = "draft" }).ToPin())]);
        await _peer.ForceAsync([.. requests.Select(request => request.ToPin())]);
    }

    private async Task<V1.SearchPinsResponse> SearchAsync(V1.SearchPinsRequest request, ByteString? token = null)
    {
        using var snapshot = _peer.Consensus.State.CreateSnapshot();
        var census = _peer.Create<CopyCensus>(_reports);
        request.PageToken = token ?? ByteString.Empty;
        return await new PinSearch(snapshot, _peer.State.Sites.Current, request, census, _timeProvider).RunAsync(default);
    }

    private sealed class FakeSilentSource : ICopyReportSource
    {
        public async IAsyncEnumerable<V1.ReportCopiesResponse> ReadAsync(
            PeerId peer, V1.ReportCopiesRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
        {
            await Task.Delay(Timeout.Infinite, cancellationToken);
            yield break;
        }
    }
}
