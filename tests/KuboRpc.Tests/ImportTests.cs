using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Cluster.Testing;
using Cluster.Testing.FakeIpfs;
using Ipld;
using Xunit;

namespace KuboRpc.Tests;

public sealed class ImportTests
{
    private static readonly Cid Root = BlockStreamTests.Blocks(1, "root")[0].Cid;

    [Fact]
    public async Task Blocks_go_out_as_one_CAR_and_the_root_as_another()
    {
        await using var daemon = new FakeIpfsDaemon(request => Step.Streamed([$"{{\"Root\":{{\"Cid\":{{\"/\":\"{Root}\"}},\"PinErrorMsg\":\"\"}}}}\n", Stats(100)]));
        var observer = new SentBytes();
        await using var client = Client(daemon, observer);
        var blocks = BlockStreamTests.Blocks(100);
        var result = await client.ImportAsync(blocks.ToAsyncEnumerable(), Pinning(Root));
        Assert.Equal(new KuboImportResult(100, blocks.Sum(block => block.Data.Length)), result);
        Assert.Equal(result.Bytes, observer.Sum);
        var request = Assert.Single(daemon.Received);
        Assert.Equal("dag/import?allow-big-block=true&fast-provide-wait=false&pin-roots=true&stats=true", request.Command);
        var (roots, received) = await ReadAsync(request, 0);
        Assert.Empty(roots);
        Assert.Equal(blocks.Select(block => (block.Cid, Convert.ToHexString(block.Data.Span))), received);
        (roots, received) = await ReadAsync(request, 1);
        Assert.Equal([Root], roots);
        Assert.Empty(received);
    }

    [Fact]
    public async Task Blocks_are_stored_by_an_import_except_those_that_are_too_large()
    {
        await using var daemon = new ImportingDaemon();
        await using var client = Client(daemon.Daemon);
        var large = new byte[9 << 20];
        KuboBlock[] blocks =
        [
            .. BlockStreamTests.Blocks(100),
            new(Cid.CreateV1(Multicodec.Raw, Multihash.Create(MultihashCode.Sha2_256, SHA256.HashData(large))), large),
            .. BlockStreamTests.Blocks(10, "more"),
        ];
        Assert.Equal([111], await client.StoreBlocksAsync(InReusedMemoryAsync(blocks), Pinning()).ToListAsync());
        AssertStored(blocks, daemon);
        // The check that it can, the import, and the large block.
        Assert.Equal(["block/put", "dag/import", "dag/import"], daemon.Daemon.Received.Select(static request => request.Command.Split('?')[0]).Order());
        await Assert.ThrowsAsync<EmptyBlockStreamException>(async () => await client.StoreBlocksAsync(AsyncEnumerable.Empty<KuboBlock>(), Pinning()).ToListAsync());
    }

    [Fact]
    public async Task Blocks_are_put_into_a_daemon_that_cannot_import()
    {
        await using var daemon = new ImportingDaemon { Imports = false };
        await using var client = Client(daemon.Daemon);
        var blocks = BlockStreamTests.Blocks(1000);
        Assert.Equal(1000, await client.StoreBlocksAsync(InReusedMemoryAsync(blocks), Pinning()).SumAsync());
        AssertStored(blocks, daemon);
    }

    private static async IAsyncEnumerable<KuboBlock> InReusedMemoryAsync(IReadOnlyList<KuboBlock> blocks)
    {
        var memory = new byte[blocks.Max(static block => block.Data.Length)];
        foreach (var block in blocks)
        {
            await Task.Yield();
            block.Data.CopyTo(memory);
            yield return block with { Data = memory.AsMemory(0, block.Data.Length) };
            Array.Clear(memory);
        }
    }

    private static void AssertStored(IReadOnlyList<KuboBlock> blocks, ImportingDaemon daemon)
    {
        Assert.Equal(blocks.Count, daemon.Blocks.Count);
        Assert.All(blocks, block => Assert.True(block.Data.Span.SequenceEqual(daemon.Blocks[block.Cid])));
    }

    [Fact]
    public async Task Blocks_of_an_upload_that_pauses_are_pinned_by_an_anchor()
    {
        // Leaves, a pause in which the request ends, the node that links them, and another leaf.
        var leaves = BlockStreamTests.Blocks(3);
        var parent = Node(leaves);
        var last = BlockStreamTests.Blocks(1, "last")[0];
        var stored = new Queue<int>([4, 2]);
        await using var daemon = new FakeIpfsDaemon(_ => Step.Streamed([Stats(stored.Dequeue())]));
        var time = new RecordingTimeProvider();
        await using var client = new KuboClient(new KuboOptions { Address = KuboEndpoint.Tcp("127.0.0.1", daemon.Port) }, null, time);
        var pause = new TaskCompletionSource();
        var import = client.ImportAsync(BlocksAsync(), Pinning(Root));
        await Eventually.HoldsAsync(() => time.TimersIn(TimeSpan.FromSeconds(30)) > 0);
        time.Advance(TimeSpan.FromSeconds(30));
        await Eventually.HoldsAsync(() => daemon.Received.Count > 0);
        pause.SetResult();
        Assert.Equal(5, (await import).Blocks);

        var (roots, nodes) = await ReadAsync(daemon.Received.First(), 1);
        Assert.Equal(roots, nodes.Select(static node => node.Item1));
        var links = DagPbNode.Decode(Convert.FromHexString(Assert.Single(nodes).Item2)).Links.Select(static link => link.Cid);
        Assert.Equal(leaves.Select(static leaf => leaf.Cid).ToHashSet(), links.ToHashSet());
        Assert.Equal([Root], (await ReadAsync(daemon.Received.ElementAt(1), 1)).Roots);

        async IAsyncEnumerable<KuboBlock> BlocksAsync()
        {
            foreach (var leaf in leaves)
                yield return leaf;
            await pause.Task;
            yield return parent;
            yield return last;
        }
    }

    [Fact]
    public async Task Without_a_pin_the_roots_are_not_pinned()
    {
        await using var daemon = new FakeIpfsDaemon(_ => Step.Streamed([Stats(3)]));
        await using var client = Client(daemon);
        await client.ImportAsync(BlockStreamTests.Blocks(3).ToAsyncEnumerable(), Pinning());
        var request = Assert.Single(daemon.Received);
        Assert.Single(request.Parts);
    }

    [Theory]
    [InlineData("{\"Stats\":{\"BlockCount\":2,\"BlockBytesCount\":9}}\n", null, "the daemon imported 2 of 3 blocks")]
    [InlineData("", null, "the daemon did not tell how many blocks it has imported")]
    [InlineData("{\"Stats\":{\"BlockCount\":3}}\n", "disk full", "disk full")]
    [InlineData("{\"Root\":{\"Cid\":{\"/\":\"bafkqaaa\"},\"PinErrorMsg\":\"ipld: could not find x\"}}\n", null, "the daemon could not pin the root of the blocks: ipld: could not find x")]
    [InlineData("{\"Message\":\"broken\",\"Code\":0,\"Type\":\"error\"}\n", null, "in the stream. Message: broken")]
    public async Task An_error_inside_a_successful_response_fails_the_import(string line, string? trailer, string message)
    {
        await using var daemon = new FakeIpfsDaemon(_ => Step.Streamed(line.Length == 0 ? [] : [line], trailer));
        await using var client = Client(daemon);
        var failure = await Assert.ThrowsAsync<InvalidKuboResponseException>(() => client.ImportAsync(BlockStreamTests.Blocks(3).ToAsyncEnumerable(), Pinning(Root)));
        Assert.Contains(message, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_refusal_in_the_middle_of_a_long_upload_is_reported()
    {
        const string full = "import failed at block \\\"x\\\": write /blocks/y: no space left on device";
        await using var daemon = new FakeIpfsDaemon(
            _ => [.. Step.Answer(500, $"{{\"Message\":\"{full}\",\"Code\":0,\"Type\":\"error\"}}"), new Step.Close()], early: true);
        await using var client = Client(daemon);
        var sent = 0;
        var failure = await Assert.ThrowsAsync<KuboResponseException>(() => client.ImportAsync(Endless(() => sent++), Pinning())).WaitAsync(TimeSpan.FromSeconds(60));
        Assert.EndsWith("no space left on device", failure.DaemonMessage, StringComparison.Ordinal);
        Assert.True(sent > 0);
    }

    [Theory]
    [InlineData("{\"Stats\":{\"BlockCount\":0,\"BlockBytesCount\":0}}\n", 200, true)]
    [InlineData("", 200, false)]
    [InlineData("404 page not found", 404, false)]
    [InlineData("{\"Message\":\"empty car, no roots\",\"Code\":0,\"Type\":\"error\"}", 500, false)]
    public async Task Whether_a_daemon_can_import_is_asked_with_an_empty_CAR(string answer, int status, bool expected)
    {
        await using var daemon = new FakeIpfsDaemon(_ => Step.Answer(status, answer));
        await using var client = Client(daemon);
        Assert.Equal(expected, await client.CanImportAsync());
    }

    [Theory]
    [InlineData("bearer:token", "Bearer token")]
    [InlineData("token", "Bearer token")]
    [InlineData("basic:user:pass:word", "Basic dXNlcjpwYXNzOndvcmQ=")]
    [InlineData("basic:dXNlcg==", "Basic dXNlcg==")]
    public async Task Credentials_are_sent_with_every_request(string secret, string header)
    {
        await using var daemon = new FakeIpfsDaemon(request => request.Command.StartsWith("dag", StringComparison.Ordinal) ? Step.Streamed([Stats(1)]) : Step.Answer(200, "{}"));
        await using var client = new KuboClient(new KuboOptions { Address = KuboEndpoint.Tcp("127.0.0.1", daemon.Port), Credentials = KuboCredentials.Parse(secret) });
        await client.ImportAsync(BlockStreamTests.Blocks(1).ToAsyncEnumerable(), Pinning());
        await client.RepoStatAsync();
        Assert.Equal([header, header], daemon.Received.Select(request => request.Header("Authorization")));
    }

    [Theory]
    [InlineData("digest:x")]
    [InlineData("bearer:a\nb")]
    public void Invalid_credentials_are_refused_without_repeating_them(string secret) =>
        Assert.DoesNotContain(secret, Assert.Throws<FormatException>(() => KuboCredentials.Parse(secret)).Message, StringComparison.Ordinal);

    /// <summary>Pins the anchors, and at the end the roots.</summary>
    internal static PinSelector Pinning(params Cid[] roots) => (anchor, isLast, _) => Task.FromResult<IReadOnlyList<Cid>>(isLast ? roots : [anchor]);

    private static KuboClient Client(FakeIpfsDaemon daemon, KuboObserver? observer = null) =>
        new(new KuboOptions { Address = KuboEndpoint.Tcp("127.0.0.1", daemon.Port) }, observer);

    internal static KuboBlock Node(IEnumerable<KuboBlock> children)
    {
        var data = DagPbNode.Encode([.. children.Select(static child => new DagPbLink(child.Cid, "", 1))], null);
        return new KuboBlock(Cid.CreateV1(Multicodec.DagPb, Multihash.Create(MultihashCode.Sha2_256, SHA256.HashData(data))), data);
    }

    private static string Stats(int blocks) => string.Create(CultureInfo.InvariantCulture, $"{{\"Stats\":{{\"BlockCount\":{blocks},\"BlockBytesCount\":1}}}}\n");

    private static async Task<(IReadOnlyList<Cid> Roots, List<(Cid, string)> Blocks)> ReadAsync(ReceivedRequest request, int part)
    {
        using var car = await CarReader.OpenAsync(new MemoryStream(Encoding.Latin1.GetBytes(request.Parts[part].Content)), acceptVersion2: false, CancellationToken.None);
        var blocks = new List<(Cid, string)>();
        while (await car.ReadBlockAsync(CancellationToken.None) is var (cid, data))
            blocks.Add((cid, Convert.ToHexString(data.Span)));
        return (car.Roots, blocks);
    }

    private static async IAsyncEnumerable<KuboBlock> Endless(Action sending)
    {
        var block = new KuboBlock(Root, new byte[256 * 1024]);
        while (true)
        {
            await Task.Yield();
            sending();
            yield return block;
        }
    }

    private sealed class SentBytes : KuboObserver
    {
        public long Sum { get; private set; }

        public override void Completed(int status, TimeSpan duration, long sent, long received) => Sum += sent;
    }
}
