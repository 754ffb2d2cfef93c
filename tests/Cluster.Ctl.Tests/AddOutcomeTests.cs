namespace Cluster.Ctl.Tests;

/// <summary>What <c>add</c> says about content that is less safe than its CID suggests.</summary>
public sealed class AddOutcomeTests : IDisposable
{
    private const string Added = """{"name":"a","cid":"Qmbvkmk9LFsGneteXk3G7YLqtLVME566ho6ibaQZZVHaC9","size":10}""";

    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Theory]
    [InlineData("Transfer-Encoding: chunked\r\n\r\n", "Transfer-Encoding: chunked\r\nX-Single-Copy: true\r\n\r\n")]
    [InlineData("\r\n0\r\n", "\r\n0\r\nX-Single-Copy: true\r\n")]
    public async Task An_add_with_one_copy_succeeds_with_a_warning(string plain, string marked)
    {
        var response = StubPeer.Stream([Added]);
        await using var peer = new StubPeer(response.Replace(plain, marked, StringComparison.Ordinal), response);

        var single = await CtlResult.OfAsync("--host", peer.Host, "add", "-Q", _file);
        var usual = await CtlResult.OfAsync("--host", peer.Host, "add", "-Q", _file);

        Assert.Equal((0, usual.Output, string.Empty), (single.Exit, single.Output, usual.Error));
        Assert.Contains("only one copy", single.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_CAR_file_must_be_whole_unless_it_is_called_partial()
    {
        await using var peer = new StubPeer(StubPeer.Stream([Added], "the CAR file lacks blocks"), StubPeer.Stream([Added]));

        var whole = await CtlResult.OfAsync("--host", peer.Host, "add", "--format", "car", _file);
        var partial = await CtlResult.OfAsync("--host", peer.Host, "add", "--format", "car", "--partial", _file);

        Assert.Equal((2, 0), (whole.Exit, partial.Exit));
        Assert.DoesNotContain("added", whole.Output, StringComparison.Ordinal);
        Assert.StartsWith("added ", partial.Output, StringComparison.Ordinal);
        Assert.Equal([true, false], peer.Requests.Select(request => request.Contains("whole=true", StringComparison.Ordinal)));
    }
}
