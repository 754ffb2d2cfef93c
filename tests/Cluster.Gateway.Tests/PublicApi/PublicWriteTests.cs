using System.Text.Json.Nodes;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.PublicApi.Content;
using Cluster.Gateway.Tests.Rest;
using Google.Protobuf;

namespace Cluster.Gateway.Tests.PublicApi;

public sealed class PublicWriteTests : IAsyncLifetime
{
    private FakePeer _peer = null!;
    private PublicApiFixture _api = null!;

    public async ValueTask InitializeAsync()
    {
        _peer = await FakePeer.StartAsync();
        var content = new ContentApi(_peer.Client, new(TimeProvider.System), _peer.Log.CreateLogger("adder"));
        _api = await PublicApiFixture.StartAsync([content.Service]);
    }

    public async ValueTask DisposeAsync()
    {
        await _api.DisposeAsync();
        await _peer.DisposeAsync();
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
            .Where(root => root.Path is "d" or "g")
            .Select(root => new AddedRoot(root) { Existed = true, Existing = new() { Cid = root.Cid } });
        AddRequest[] parts = [new() { Options = new() }, Part("d/a+b", "a"), Part("", ""), Part("", "bc"), Part("d/e/f"), Part("./g")];

        using var call = new ContentService.ContentServiceClient(_api.Channel).Add();
        foreach (var part in parts)
            await call.RequestStream.WriteAsync(part);
        await call.RequestStream.CompleteAsync();

        Assert.Equal(expected, (await call).Roots);
        Assert.Equal(expected, AddResponse.Parser.ParseJson(await PostAsync(parts)).Roots);
    }

    [Fact]
    public async Task Post_add_names_an_existing_pin_only_to_a_client_that_asks()
    {
        Assert.Empty(await AddAsync(asks: true));
        Assert.Empty(await AddAsync(asks: false));
        Assert.StartsWith("cid=Qm", Assert.Single(await AddAsync(asks: true)));

        async Task<IEnumerable<string>> AddAsync(bool asks)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, $"http://{_peer.Endpoint}/add?stream-channels=false");
            request.Content = new MultipartFormDataContent { { new StringContent("abc"), "file", "a" } };
            if (asks)
                request.Headers.Add(Contracts.ErrorCauses.RequestHeader, "1");
            using var response = (await _api.Http.SendAsync(request)).EnsureSuccessStatusCode();
            return response.Headers.TryGetValues(Contracts.ExistingPins.Header, out var values) ? values : [];
        }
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
}
