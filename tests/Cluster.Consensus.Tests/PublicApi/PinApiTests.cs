using Cluster.Consensus.Pins;
using Cluster.Consensus.Search;
using Cluster.Consensus.Tests.Users;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting;
using Cluster.Pinset.SystemRecords;
using Cluster.Testing.Services;
using Grpc.Core;
using Field = Cluster.Contracts.V1.EditPinRequest.Types.Field;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.PublicApi;

public sealed class PinApiTests : IAsyncLifetime
{
    private const string Old = "QmfDmsHTywy6L9Ne5RXsj5YumDedfBLMvCvmaxjBoe6w4d";
    private const string New = "bafybeih22o2lqjyoumhqtqjwjomq3mzvdmxxeaivw52aoh2mytrlujo7yi";

    private readonly TestPeer _peer = new();
    private GrpcTestServer _server = null!;
    private GrpcTestServer _tracker = null!;

    private PinService.PinServiceClient Pins => new(_server.Channel);

    private long PinCount => _peer.State.CountListedPins();

    public async ValueTask InitializeAsync()
    {
        _peer.HaveFreeSpace(0);
        var queries = new PinQueries(_peer.Consensus, _peer.Get<TimedCensus>(), counter: null!, reads: null!, unpins: null!, _peer.Clock);
        _tracker = await GrpcTestServer.StartAsync(new FirstPinMeasured());
        var sizes = new PinSizeReader(_peer.State, new(_tracker.Channel), _peer.Clock);
        _server = await GrpcTestServer.StartAsync(_peer.Create<PinApiService>(queries, sizes));
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        await _tracker.DisposeAsync();
        await _peer.DisposeAsync();
    }

    [Fact]
    public async Task A_listed_pin_has_the_size_of_the_local_copy_or_of_its_upload_and_only_for_those_who_keep_it()
    {
        await _peer.ForceAsync(UserActions.Alice.ToPin());
        await _peer.PinAsync(TestPeer.Request(1));
        await _peer.PinAsync(TestPeer.Request(2));
        await UserActions.Alice.UploadAsync(_peer, 3, 50);
        Pin[] pins = [new() { Cid = $"{TestPeer.Cid(1)}" }];

        await new PinSizeReader(_peer.State, new(_tracker.Channel), _peer.Clock).FillAsync(pins, UserActions.Alice.Name, default);

        Assert.Equal(0, pins[0].SizeBytes);
        var listed = (await Pins.ListPinsAsync(new())).Pins.ToDictionary(pin => pin.Cid, pin => pin.SizeBytes);
        Assert.Equal([700, 0, 50], Enumerable.Range(1, 3).Select(number => listed[$"{TestPeer.Cid(number)}"]));
    }

    [Fact]
    public async Task Each_item_of_a_batch_has_its_own_result()
    {
        CreatePinRequest[] requests =
            [new() { Cid = "x" }, new() { Cid = "bafkqaaa" }, new() { Cid = "bafkqaalb", Options = new() { MinCopies = 2 } }];

        var pinned = await Pins.BatchCreatePinsAsync(new() { Requests = { requests } });
        var unpinned = await Pins.BatchDeletePinsAsync(new() { Cids = { requests.Select(request => request.Cid) } });

        Assert.Equal(["INVALID_ARGUMENT", null, "RESOURCE_EXHAUSTED"], pinned.Results.Select(result => result.Error?.Status));
        Assert.Equal(["INVALID_ARGUMENT", null, "NOT_FOUND"], unpinned.Results.Select(result => result.Error?.Status));
        Assert.Equal(0, PinCount);
    }

    [Fact]
    public async Task A_write_returns_times_in_the_whole_seconds_that_are_stored()
    {
        var options = new PinOptions { ExpireTime = new() { Seconds = 9_000_000_000, Nanos = 500_000_000 } };

        var pin = await Pins.CreatePinAsync(new() { Cid = "bafkqaaa", Options = options });

        Assert.Equal(new() { Seconds = 9_000_000_000 }, pin.ExpireTime);
    }

    [Fact]
    public async Task Too_large_a_batch_and_a_hopeless_wait_pin_nothing()
    {
        var request = new CreatePinRequest { Cid = "bafkqaaa", Options = new() { MaxCopies = 1 } };

        var batch = Pins.BatchCreatePinsAsync(new() { Requests = { Enumerable.Repeat(request, 1001) } });
        await AssertRejectedAsync(batch.ResponseAsync, "at most 1000");
        await AssertRejectedAsync(Pins.CreatePinAsync(new(request) { Wait = new() { Copies = 2 } }).ResponseAsync, "max_copies");
    }

    [Fact]
    public async Task A_batch_of_several_commits_keeps_the_order_of_its_CIDs_and_paths()
    {
        var cids = Enumerable.Range(1, 600).Select(number => TestPeer.Cid(number).ToString()).ToList();
        var requests = cids.Select((cid, i) =>
            new CreatePinRequest { Cid = i % 100 == 1 ? $"/ipfs/{cid}" : cid, Options = new() { Metadata = { ["n"] = new('n', 1000) } } });

        var batch = await Pins.BatchCreatePinsAsync(new() { Requests = { requests } });

        Assert.Equal(cids.Select(cid => new PinResult { Cid = cid }), batch.Results);
        Assert.Equal(cids.Count, PinCount);
    }

    [Fact]
    public async Task A_batch_merges_an_item_only_after_it_has_committed_the_large_ones_before()
    {
        await Pins.CreatePinAsync(new() { Cid = Old, Options = new() { Metadata = { ["large"] = new('n', 200_000) } } });
        var requests = Enumerable.Range(1, 3).Select(number =>
            new CreatePinRequest { Cid = Old, Merge = new(), Options = new() { Metadata = { [$"key{number}"] = "value" } } });

        await Pins.BatchCreatePinsAsync(new() { Requests = { requests } });

        var pin = await Pins.CreatePinAsync(new() { Cid = $"/ipfs/{Old}", Merge = new() });
        Assert.Equal(["key1", "key2", "key3", "large"], pin.Metadata.Keys.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_cancelled_batch_plans_no_further_items()
    {
        using var call = new CancellationTokenSource();
        var planned = 0;
        var write = new PinBatchRunner.Write(Old, 1, async token =>
        {
            planned++;
            call.Cancel();
            return await _peer.Get<PinWritePlanner>().PlanPinAsync(PinScope.All, new() { Cid = Old }, null, token);
        }, _ => new());

        await Assert.ThrowsAsync<RpcException>(() => _peer.Get<PinBatchRunner>().WriteAsync(PinScope.All, [write, write], call.Token));

        Assert.Equal(1, planned);
    }

    [Fact]
    public async Task A_batch_records_its_author_and_a_user_cannot_unpin_it()
    {
        await _peer.ForceAsync(UserActions.Alice.ToPin());
        Metadata admin = [CallerHeader.Create(new() { User = "root", Role = Contracts.V1.Role.Admin })];
        Metadata alice = [CallerHeader.Create(new() { User = "alice", Role = Contracts.V1.Role.Pin })];
        var request = new CreatePinRequest { Cid = Old, Options = new() { Name = "name", MinCopies = 1 } };
        await Pins.BatchCreatePinsAsync(new() { Requests = { request } }, admin);

        var refused = await Pins.BatchDeletePinsAsync(new() { Cids = { Old, New } }, alice);
        var removed = (await Pins.BatchDeletePinsAsync(new() { Cids = { Old }, ReturnPins = true }, admin)).Results[0].Pin;

        Assert.All(refused.Results, result => Assert.Equal("pin is not part of the pinset", result.Error.Message));
        Assert.Equal(("root", "", TestPeer.Self.ToString()), (removed.Author, removed.Name, removed.Allocations.Single()));
    }

    [Theory]
    [InlineData(Old, New)]
    [InlineData(New, Old)]
    public async Task An_unpin_names_the_version_of_the_CID_that_is_pinned(string pinned, string other)
    {
        await Pins.CreatePinAsync(new() { Cid = pinned });

        var error = await Assert.ThrowsAsync<RpcException>(() => Pins.DeletePinAsync(new() { Cid = other }).ResponseAsync);
        var batch = await Pins.BatchDeletePinsAsync(new() { Cids = { other, $"/ipfs/{other}" } });

        Assert.Equal(StatusCode.NotFound, error.StatusCode);
        Assert.Contains($"pin is not part of the pinset: the same content is pinned as {pinned}", error.Status.Detail);
        Assert.All(batch.Results, result => Assert.Contains(pinned, result.Error.Message));
        Assert.Equal(1, PinCount);
    }

    [Theory]
    [InlineData("""{"options":{"name":"a","minCopies":2}}""", Field.Name, Field.ReplicationFactorMin)]
    [InlineData("""{"options":{"name":"a"},"updateMask":"expireTime,options.metadata"}""", Field.ExpireAt, Field.Metadata)]
    [InlineData("""{"options":{}}""")]
    [InlineData("""{"options":{"name":"a","direct":true}}""")]
    [InlineData("""{"updateMask":"name,cid"}""")]
    public void An_update_changes_the_options_of_its_mask_or_those_that_are_set(string json, params Field[] fields)
    {
        var request = UpdatePinRequest.Parser.ParseJson(json);
        request.Cid = "bafkqaalb";

        if (fields.Length > 0)
            Assert.Equal(fields, PinEdits.Parse(request).Fields);
        else
            Assert.Equal(StatusCode.InvalidArgument, Assert.Throws<RpcException>(() => PinEdits.Parse(request)).StatusCode);
    }

    private async Task AssertRejectedAsync(Task call, string expected)
    {
        var error = await Assert.ThrowsAsync<RpcException>(() => call);
        Assert.Equal(StatusCode.InvalidArgument, error.StatusCode);
        Assert.Contains(expected, error.Status.Detail);
        Assert.Equal(0, PinCount);
    }

    private sealed class FirstPinMeasured : V1.SizeService.SizeServiceBase
    {
        public override Task<V1.GetSizesResponse> GetSizes(V1.GetSizesRequest request, ServerCallContext context) => Task.FromResult(
            new V1.GetSizesResponse { Sizes = { request.Cids.Select(cid => cid.Span.SequenceEqual(TestPeer.Cid(1).Bytes) ? 700UL : 0) } });
    }
}
