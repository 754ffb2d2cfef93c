using Cluster.Testing.FakeIpfs;
using Ipld;

namespace KuboRpc.Tests;

public sealed class ProviderTests
{
    [Fact]
    public async Task Only_the_events_of_providers_count_and_at_most_the_requested_number()
    {
        const string Events = """
            {"Extra":"","ID":"asked","Responses":null,"Type":0}
            {"Extra":"","ID":"asked","Responses":[{"Addrs":[],"ID":"closer"}],"Type":1}
            {"Extra":"","ID":"","Responses":[{"Addrs":["/ip4/127.0.0.1/tcp/4001"],"ID":"first"}],"Type":4}
            {"Extra":"","ID":"","Responses":[{"Addrs":null,"ID":"second"},{"ID":"third"}],"Type":4}
            """;
        var providers = await FindAsync(Step.Answer(200, Events), TimeSpan.FromMinutes(1));
        Assert.Equal([("first", 1), ("second", 0)], providers.Select(provider => (provider.Key, provider.Value.Length)));
    }

    [Theory]
    [InlineData("")]
    [InlineData("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n")]
    public async Task The_timeout_ends_a_search_without_an_error(string start) =>
        Assert.Empty(await FindAsync([Step.Text(start), new Step.Hang()], TimeSpan.FromMilliseconds(300)));

    private static async Task<IReadOnlyDictionary<string, string[]>> FindAsync(IEnumerable<Step> response, TimeSpan timeout)
    {
        await using var daemon = new FakeIpfsDaemon(_ => response);
        await using var client = new KuboClient(new KuboOptions { Address = KuboEndpoint.Tcp("127.0.0.1", daemon.Port) });
        return await client.FindProvidersAsync(Cid.Parse("bafkqaaa"), 2, timeout);
    }
}
