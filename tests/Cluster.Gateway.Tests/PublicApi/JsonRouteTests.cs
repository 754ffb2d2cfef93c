using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Cluster.Contracts.Api.V1;
using Cluster.Fuzzing;
using Cluster.Gateway.PublicApi;
using Cluster.RestClient;
using Google.Protobuf;
using Grpc.Core;

namespace Cluster.Gateway.Tests.PublicApi;

public sealed class JsonRouteTests
{
    private const string Query = "page_size=5&namePrefix=a+b&metadata[x.y]=1&metadata[z]=&order=PIN_ORDER_NAME"
        + "&states=PIN_COPY_STATE_FAILED&states=PIN_COPY_STATE_QUEUED&startTime=1970-01-01T00:01:00Z";

    [Fact]
    public void A_query_sets_fields_of_each_kind()
    {
        var expected = new ListPinsRequest
        {
            PageSize = 5,
            NamePrefix = "a b",
            Metadata = { ["x.y"] = "1", ["z"] = "" },
            Order = PinOrder.Name,
            States = { PinCopyState.Failed, PinCopyState.Queued },
            StartTime = new() { Seconds = 60 },
        };

        Assert.Equal(expected, Parse<ListPinsRequest>(Query));
        Assert.Equal(new() { Direct = true, Name = "true" }, Parse<CreatePinRequest>("options.direct=true&options.name=true").Options);
    }

    [Theory]
    [InlineData("nmae=a", "nmae: unknown field; known are: pageSize")]
    [InlineData("pageSize=many", "page_size: ")]
    [InlineData("order=newest", "order: expected one of PIN_ORDER_NEWEST, ")]
    [InlineData("startTime=2026-01-01", "start_time: expected a time such as")]
    [InlineData("metadata=a", "metadata: expected metadata[key]=value")]
    [InlineData("name=100%", "name: a % must")]
    public void A_wrong_query_names_its_field(string query, string expected) =>
        Assert.StartsWith(expected, Assert.Throws<RpcException>(() => Parse<ListPinsRequest>(query)).Status.Detail);

    [Theory]
    [InlineData("""{"requests": [{}, {"name": "a"}]}""", "requests[1].name: unknown field; known are: cid, options, wait")]
    [InlineData("""{"requests": [{"options": {"metadata": {"a": 1}}}]}""", "requests[0].options.metadata: expected an object whose")]
    [InlineData("""{"requests": {}}""", "requests: expected a list")]
    [InlineData("""{"wait": {"timeout": "5m"}}""", "wait.timeout: expected seconds such as")]
    [InlineData("""{"wait": true}""", "wait: expected an object")]
    [InlineData("--boundary", "body: it is not JSON")]
    public void A_wrong_body_names_its_field_and_what_is_expected(string body, string expected) => Assert.StartsWith(
        expected,
        Assert.Throws<RpcException>(() => JsonRequestParser.ParseBody(BatchCreatePinsRequest.Descriptor, "*", Encoding.UTF8.GetBytes(body)))
            .Status.Detail);

    [Theory]
    [InlineData("""{"cid": "a"}""", "cid=b", "cid: ")]
    [InlineData("""{"options": {"direct": false}}""", "options.direct=true", "options.direct: ")]
    [InlineData("""{"options": {"minCopies": 3}}""", "options.min_copies=0", "options.min_copies: ")]
    [InlineData("""{"options": {"metadata": {"a": "1"}}}""", "options.metadata[a]=2", "options.metadata[a]: ")]
    [InlineData("""{"wait": {"timeout": "60s"}}""", "wait.timeout=5s", "wait.timeout: ")]
    [InlineData("""{"cid":"a","options":{"name":"b","metadata":{"a":"1"}}}""", "cid=a&options.direct=true&options.metadata[b]=2", null)]
    public void A_query_adds_to_the_body_but_replaces_none_of_its_values(string body, string query, string? conflict)
    {
        HashSet<string> fields = [];
        var request = JsonRequestParser.ParseBody(CreatePinRequest.Descriptor, "*", Encoding.UTF8.GetBytes(body), fields);
        var error = Record.Exception(() => JsonRequestParser.MergeQuery(request, query, fields));
        if (conflict is null)
            Assert.True(error is null && request is CreatePinRequest { Options: { Name: "b", Direct: true, Metadata.Count: 2 } });
        else
            Assert.StartsWith(conflict + "it takes one value", Assert.IsType<RpcException>(error).Status.Detail);
    }

    [Theory]
    [InlineData("ContentService/ListDirectory?cid=b", """{"cid": ""}""")]
    [InlineData("content/a/links", """{"cid": "b"}""")]
    public async Task A_route_rejects_two_values_for_a_field(string target, string body)
    {
        await using var api = await StartAsync();

        var response = await api.Http.PostAsync("/api/v1/" + target, new StringContent(body));

        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        Assert.Contains("cid: it takes one value", await response.Content.ReadAsStringAsync());
    }

    [Fact]
    public void Random_text_in_a_query_stays_text()
    {
        var random = new Random(31);
        for (var i = 0; i < 200; i++)
        {
            var text = random.GetString("a\"\\{}[].,:&=+% \n\0é中", i % 12);
            var request = Parse<ListPinsRequest>(string.Format("name={0}&metadata[{0}]={0}", Uri.EscapeDataString(text)));
            Assert.Equal(new() { Name = text, Metadata = { [text] = text } }, request);
        }
    }

    [Fact]
    public void Fuzzed_queries_and_bodies_are_parsed_or_invalid_arguments()
    {
        var body = """{"options":{"pin":{"metadata":{"a":"\u00e9"},"minCopies":1e0},"wait":{"timeout":"1.5s"}},"data":"YQ=="}"""u8;
        FuzzRunner.Run(Target, [Encoding.UTF8.GetBytes(Query), body.ToArray()], 3000, 31);

        static void Target(ReadOnlySpan<byte> data)
        {
            try
            {
                _ = data is [(byte)'{', ..]
                    ? JsonRequestParser.ParseBody(AddRequest.Descriptor, "*", data, [])
                    : Parse<ListPinsRequest>(Encoding.UTF8.GetString(data));
            }
            catch (RpcException error)
            {
                Assert.Equal(StatusCode.InvalidArgument, error.StatusCode);
            }
        }
    }

    [Fact]
    public async Task A_stream_that_fails_does_not_look_whole_in_any_form()
    {
        await using var api = await StartAsync();

        var lines = (await api.Http.GetStringAsync("/api/v1/content/x/entries")).Split('\n');
        Assert.Equal("x", (string?)JsonNode.Parse(lines[0])!["result"]!["name"]);
        Assert.Equal("DATA_LOSS", (string?)JsonNode.Parse(lines[1])!["error"]!["status"]);
        var entries = api.Client.CallStreamAsync<ContentEntry>(new ListDirectoryRequest(), default);
        Assert.Equal("lost", (await Assert.ThrowsAsync<ClusterApiException>(() => entries.ToListAsync().AsTask())).Message);
        await Assert.ThrowsAsync<HttpRequestException>(() => api.Http.GetAsync("/api/v1/content/x"));
        api.Http.DefaultRequestHeaders.Accept.ParseAdd("text/event-stream");
        Assert.Matches("data: {.*}\n\nevent: error\ndata: {.*lost.*}\n\n$", await api.Http.GetStringAsync("/api/v1/content/x/entries"));
    }

    [Fact]
    public async Task A_request_above_4_MiB_is_rejected()
    {
        await using var api = await StartAsync();
        var text = new string(' ', ApiMethod.MaxMessageSize + 1);

        var response = await api.Http.PostAsync("/api/v1/ContentService/ListDirectory", new StringContent(text));

        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        Assert.Contains("at most 4 MiB", await response.Content.ReadAsStringAsync());
    }

    private static T Parse<T>(string query)
        where T : IMessage, new()
    {
        var request = new T();
        JsonRequestParser.MergeQuery(request, query);
        return request;
    }

    private static Task<PublicApiFixture> StartAsync() =>
        PublicApiFixture.StartAsync([new(ContentService.Descriptor, binder => ContentService.BindService(binder, new FakeContent()))]);

    private sealed class FakeContent : ContentService.ContentServiceBase
    {
        public override Task ListDirectory(
            ListDirectoryRequest request, IServerStreamWriter<ContentEntry> responseStream, ServerCallContext context) =>
            FailAsync(responseStream.WriteAsync(new() { Name = request.Cid }));

        public override Task ReadContent(
            ReadContentRequest request, IServerStreamWriter<ReadContentResponse> responseStream, ServerCallContext context) =>
            FailAsync(responseStream.WriteAsync(new() { Data = ByteString.CopyFromUtf8("part") }));

        private static async Task FailAsync(Task writing)
        {
            await writing;
            throw new RpcException(new Status(StatusCode.DataLoss, "lost"));
        }
    }
}
