using Libp2p.Resolving;

namespace Libp2p.Tests;

public sealed class DnsResolverTests
{
    private const string Name = "_dnsaddr.cluster.test";

    [Theory]
    [InlineData(1)]
    [InlineData(30)]
    public async Task Texts_arrive_whole_whether_or_not_they_fit_a_datagram(int count)
    {
        string[] texts = [.. Enumerable.Range(0, count).Select(i => $"{i} \"quoted\" {new string('x', 300)}")];
        await using var server = new FakeNameServer(_ => (0, texts));
        Assert.Equal(texts, await ResolveAsync(server));
    }

    [Theory]
    [InlineData(FakeNameServer.ServerFailure)]
    [InlineData(FakeNameServer.Refused)]
    public async Task A_failing_server_is_an_error_unless_the_next_one_responds(byte code)
    {
        await using var failing = new FakeNameServer(_ => (code, []));
        await using var next = new FakeNameServer(_ => (0, ["found"]));
        var error = await Assert.ThrowsAsync<IOException>(() => ResolveAsync(failing));
        Assert.Contains($"{Name}: {(System.Net.DnsResponseCode)code}", error.Message, StringComparison.Ordinal);
        Assert.Equal(["found"], await ResolveAsync(failing, next));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(FakeNameServer.NoSuchName)]
    public async Task A_name_without_records_is_a_final_result(byte code)
    {
        await using var first = new FakeNameServer(_ => (code, []));
        await using var next = new FakeNameServer(_ => (0, ["found"]));
        Assert.Empty(await ResolveAsync(first, next));
    }

    [Fact]
    public async Task A_response_to_another_query_is_not_taken()
    {
        await using var server = new FakeNameServer(_ => (0, ["other"])) { Damage = response => response[0] ^= 0xff };
        await Assert.ThrowsAsync<IOException>(() => ResolveAsync(server));
    }

    [Fact]
    public async Task A_name_that_dns_cannot_hold_is_a_failed_lookup()
    {
        await using var server = new FakeNameServer(_ => (0, ["found"]));
        var resolver = new SystemDnsResolver([server.EndPoint]);
        await Assert.ThrowsAsync<IOException>(() => resolver.ResolveTextAsync(new string('a', 64) + ".test", TestHosts.Deadline()));
    }

    [Fact]
    public async Task A_cancelled_lookup_is_no_failure_of_the_server()
    {
        await using var server = new FakeNameServer(_ => (0, []));
        var resolver = new SystemDnsResolver([server.EndPoint]);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => resolver.ResolveTextAsync(Name, new CancellationToken(true)));
    }

    [Fact]
    public async Task A_failed_lookup_is_reported_and_hides_no_other_address()
    {
        await using var remote = await TestHosts.StartAsync();
        var broken = Multiaddr.Parse("/dnsaddr/broken.test");
        await using var server = new FakeNameServer(
            name => name == Name ? (0, [$"dnsaddr={broken}", $"dnsaddr={remote.Address()}"]) : (FakeNameServer.ServerFailure, []));
        await using var host = await TestHosts.StartAsync(options => options with { Dns = new SystemDnsResolver([server.EndPoint]) });

        await Assert.ThrowsAsync<IOException>(() => host.ResolveAsync(broken, TestHosts.Deadline()));
        Assert.Equal([remote.Address()], await host.ResolveAsync(Multiaddr.Parse("/dnsaddr/cluster.test"), TestHosts.Deadline()));
        var error = await Assert.ThrowsAsync<DialException>(async () => await host.DialAsync(remote.Id, [broken], TestHosts.Deadline()));
        Assert.Contains("ServerFailure", error.Message, StringComparison.Ordinal);
        Assert.NotNull(await host.DialAsync(remote.Id, [broken, remote.ListenAddresses[0]], TestHosts.Deadline()));
    }

    private static Task<IReadOnlyList<string>> ResolveAsync(params FakeNameServer[] servers) =>
        new SystemDnsResolver([.. servers.Select(server => server.EndPoint)]).ResolveTextAsync(Name, TestHosts.Deadline());
}
