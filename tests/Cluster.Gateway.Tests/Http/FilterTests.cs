using Cluster.Contracts.Api.V1;
using Cluster.Gateway.PinningService;
using Cluster.Gateway.PublicApi;
using Cluster.Gateway.Tests.Rest;
using Cluster.Hosting.PublicApi;
using Cluster.Model;
using Grpc.Core;

namespace Cluster.Gateway.Tests.Http;

public sealed class FilterTests
{
    [Fact]
    public void The_pinning_service_reads_the_filters_as_its_clients_send_them()
    {
        var query = "meta%5Bapp%5D=shop&meta[a]b]=&meta={\"c\":\"d\"}&status=queued&status=failed&cid=bafkqaalb&cid=bafkqaalc";

        var request = PinListQuery.Parse(GoQuery.Parse(query));

        Assert.Equal(new Dictionary<string, string> { ["app"] = "shop", ["a]b"] = "", ["c"] = "d" }, request.Meta);
        Assert.Equal((2, 2), (request.States.Count, request.Cids.Count));
    }

    [Fact]
    public void The_pinning_service_reads_a_map_as_Go_prints_it()
    {
        var random = new Random(7);
        for (var run = 0; run < 500; run++)
        {
            var meta = new SortedDictionary<string, string>(StringComparer.Ordinal);
            var count = random.Next(4);
            while (meta.Count < count)
                meta["k" + random.GetString("ab[]é", 2)] = random.GetString(count == 1 ? "xy[]& " : "xy[]&", random.Next(4));
            var printed = $"map[{string.Join(' ', meta.Select(entry => $"{entry.Key}:{entry.Value}"))}]";

            Assert.Equal(meta.ToDictionary(), PinListQuery.Parse(GoQuery.Parse("meta=" + Uri.EscapeDataString(printed))).Meta);
        }
    }

    [Theory]
    [InlineData("meta=map[url:http://example.org]")]
    [InlineData("meta=map[a:b+c+d:e]")]
    [InlineData("meta=map[b:1+a:2]")]
    [InlineData("meta=map[a]")]
    [InlineData("meta.app=shop")]
    [InlineData("meta[app=shop")]
    [InlineData("meta[app]=a&meta[app]=b")]
    [InlineData("name=a&name=b")]
    [InlineData("name=%zz")]
    [InlineData("name=a;limit=1")]
    [InlineData("name=a&match=fuzzy")]
    [InlineData("status=pinned,faild")]
    public void The_pinning_service_rejects_a_filter_that_it_cannot_apply(string query) =>
        Assert.Throws<FormatException>(() => PinListQuery.Parse(GoQuery.Parse(query)));

    [Fact]
    public async Task The_rest_api_applies_or_rejects_each_filter()
    {
        await using var peer = await FakePeer.StartAsync();
        peer.Request("POST", "/pins/bafkqaalb");
        (string Path, int Status)[] cases =
        [
            ("/pins?local=false&filter=&cids=&stream-channels=true", 200),
            ("/pins?cids=bafkqaalb&filter=pinned", 200),
            ("/pins?cids=bafkqaalb&filter=error", 204),
            ("/pins?name=mine", 400),
            ("/pins?filter=%zz", 400),
            ("/pins?filter=pinned&filter=error", 400),
            ("/allocations?meta-app=shop", 400),
        ];

        Assert.Equal(cases, cases.Select(each => (each.Path, peer.Get(each.Path).Status)));
        Assert.Equal(400, peer.Request("POST", "/pins/recover?cids=bafkqaalb").Status);
    }

    [Fact]
    public void The_json_api_takes_enums_as_numbers_and_one_value_for_a_field()
    {
        var request = new ListPinsRequest();
        JsonRequestParser.MergeQuery(request, "order=2&states=4&states=PIN_COPY_STATE_QUEUED");

        Assert.Equal(PinOrder.Oldest, request.Order);
        Assert.Equal([PinCopyState.Failed, PinCopyState.Queued], request.States);
        Assert.Equal(request, JsonRequestParser.ParseBody(ListPinsRequest.Descriptor, "*", """{"order":2,"states":[4,3]}"""u8));
        Assert.Throws<RpcException>(() => JsonRequestParser.MergeQuery(request, "namePrefix=a&name_prefix=b"));
        Assert.Throws<RpcException>(() => ApiPinMapper.ToMessage(new ListPinsRequest { Types_ = { (Contracts.Api.V1.PinType)9 } }));
    }
}
