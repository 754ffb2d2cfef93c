using System.Text.Json.Nodes;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.PublicApi.Content;
using Cluster.Gateway.PublicApi.Pins;
using Cluster.Gateway.Tests.Rest;
using Google.Protobuf;
using Grpc.Core;

namespace Cluster.Gateway.Tests.PublicApi;

public sealed class PublicWriteTests : IAsyncLifetime
{
    private FakePeer _peer = null!;
    private PublicApiFixture _api = null!;

    private PinService.PinServiceClient Pins => new(_api.Channel);

    public async Task InitializeAsync()
    {
        _peer = await FakePeer.StartAsync();
        var content = new ContentApi(_peer.Client, new(TimeProvider.System), _peer.Log.CreateLogger("adder"));
        _api = await PublicApiFixture.StartAsync([new PinApi(_peer.Client).Service, content.Service]);
    }

    public async Task DisposeAsync()
    {
        await _api.DisposeAsync();
        await _peer.DisposeAsync();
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
        Assert.Empty(_peer.Cluster.Pins);
    }

    [Fact]
    public async Task A_batch_of_several_messages_outlasts_a_restart_of_the_services()
    {
        string[] cids = ["bafkqaalb", "bafkqaalc", "bafkqaald"];
        var requests = cids.Select(cid => new CreatePinRequest { Cid = cid, Options = new() { Name = new('n', 200_000) } });
        await _peer.StopServicesAsync();

        using var call = Pins.BatchCreatePinsAsync(new() { Requests = { requests } });
        await _peer.StartServicesAsync();

        Assert.Equal(cids.Select(cid => new PinResult { Cid = cid }), (await call).Results);
        Assert.Equal(3, _peer.Cluster.Pins.Count);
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
    public async Task An_add_gives_the_roots_of_post_add_however_its_data_is_cut()
    {
        using var form = new MultipartFormDataContent();
        foreach (var path in new[] { "d/a%2Bb", "d/e/f", "g" })
            form.Add(new StringContent("abc"), "file", path);
        var rest = await _api.Http.PostAsync($"http://{_peer.Endpoint}/add?stream-channels=false", form);
        var expected = JsonNode.Parse(await rest.Content.ReadAsStringAsync())!.AsArray()
            .Select(item => new AddedRoot { Path = (string)item!["name"]!, Cid = (string)item["cid"]!, SizeBytes = (long)item["size"]! })
            .Where(root => root.Path is "d" or "g");
        AddRequest[] parts = [new() { Options = new() }, Part("d/a+b", "a"), Part("", ""), Part("", "bc"), Part("d/e/f"), Part("./g")];

        using var call = new ContentService.ContentServiceClient(_api.Channel).Add();
        foreach (var part in parts)
            await call.RequestStream.WriteAsync(part);
        await call.RequestStream.CompleteAsync();

        Assert.Equal(expected, (await call).Roots);
        Assert.Equal(expected, AddResponse.Parser.ParseJson(await PostAsync(parts)).Roots);
    }

    [Fact]
    public async Task An_add_tells_a_full_disk_from_a_bad_option()
    {
        _peer.Connector.MaxMessages = 0;

        Assert.Contains("INVALID_ADD_OPTION", await PostAsync([new() { Options = new() { Chunker = "wrong" } }, Part("a")]));
        Assert.Contains("DISK_FULL", await PostAsync([new() { Options = new() }, Part("a")]));
    }

    [Theory]
    [InlineData("d/a/1 d/b d/a/2", "\"d/a\" came before")]
    [InlineData("d/a d/a/b", "\"d/a\" came before")]
    [InlineData("a a", "\"a\" came before")]
    [InlineData("a ../b", "must not contain")]
    [InlineData("", "belongs to no file")]
    public async Task An_add_that_would_lose_a_file_pins_nothing(string paths, string expected)
    {
        var response = JsonNode.Parse(await PostAsync(paths.Split(' ').Select(path => Part(path))))!;

        Assert.Contains(expected, (string?)response["message"]);
        Assert.Empty(_peer.Cluster.Pins);
    }

    private static AddRequest Part(string path, string data = "abc") => new() { Path = path, Data = ByteString.CopyFromUtf8(data) };

    private async Task<string> PostAsync(IEnumerable<AddRequest> parts) =>
        await (await _api.Http.PostAsync("/api/v1/content", new StringContent(string.Join("\r\n", parts)))).Content.ReadAsStringAsync();

    private async Task AssertRejectedAsync(Task call, string expected)
    {
        var error = await Assert.ThrowsAsync<RpcException>(() => call);
        Assert.Equal(StatusCode.InvalidArgument, error.StatusCode);
        Assert.Contains(expected, error.Status.Detail);
        Assert.Empty(_peer.Cluster.Pins);
    }
}
