using System.Text;
using Cluster.Gateway.Tests.Http;
using Cluster.Gateway.Tests.IpfsProxy;
using Cluster.Gateway.Tests.Rest;
using Cluster.Model;
using Ipld;

namespace Cluster.Gateway.Tests.Adder;

public sealed class InputLimitTests
{
    private const string Multipart = "Content-Type: multipart/form-data; boundary=b";

    [Theory]
    [InlineData(ImportPath.MaxDepth, 200, "\"name\":\"d\"")]
    [InlineData(ImportPath.MaxDepth + 1, 400, "is more than 512 levels deep")]
    [InlineData(8000, 400, "is more than 512 levels deep")]
    public async Task Paths_have_a_maximum_depth(int depth, int status, string text)
    {
        await using var peer = await FakePeer.StartAsync();
        string body = CreateBody([string.Join('/', Enumerable.Repeat("d", depth))]);
        RawAnswer response = peer.Request("POST", "/add?stream-channels=false", body, Multipart);
        Assert.Equal(status, response.Status);
        Assert.Contains(text, response.Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("max-file-links", 1)]
    [InlineData("max-hamt-fanout", 12)]
    [InlineData("max-directory-links", -1)]
    public async Task An_impossible_width_is_named(string option, int value)
    {
        await using var proxy = await ProxyFixture.StartAsync();
        RawAnswer response = proxy.Post($"add?{option}={value}", CreateBody(["a"]), Multipart);
        Assert.StartsWith(option, Assert.Single(response.Trailers).Value, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Many_top_level_files_do_not_each_store_a_directory_of_all()
    {
        await using var peer = await FakePeer.StartAsync();
        peer.Request("POST", "/add?stream-channels=false", CreateBody(Enumerable.Range(0, 500).Select(i => $"{i}")), Multipart);
        Assert.Equal(500, peer.Cluster.Pins.Count);
        Assert.InRange(peer.Connector.Blocks.Values.Sum(block => block.Length), 0, 1 << 20);
    }

    [Fact]
    public async Task Concurrent_large_pins_do_not_share_a_message()
    {
        await using var peer = await FakePeer.StartAsync();
        var options = new Contracts.V1.PinOptions { Name = new string('a', 900_000) };
        await Task.WhenAll(Enumerable.Range(0, 48).Select(i =>
            peer.Client.CallAsync(new() { Pin = new() { Cid = FakeConnector.Resolve($"{i}"), Options = options } }, default).AsTask()));
        Assert.Equal(48, peer.Cluster.Pins.Count);
    }

    [Fact]
    public void Deep_JSON_is_an_error_even_on_a_small_stack()
    {
        string? error = null;
        var thread = new Thread(() => error = GoJsonSyntax.GetError(Encoding.ASCII.GetBytes(new string('[', 100_000))), 256 * 1024);
        thread.Start();
        thread.Join();
        Assert.Equal("exceeded max depth", error);
    }

    private static string CreateBody(IEnumerable<string> paths) =>
        string.Concat(paths.Select(path => $"--b\r\nContent-Disposition: form-data; filename=\"{path}\"\r\n\r\n{path}\r\n")) + "--b--";
}
