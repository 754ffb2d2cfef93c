using System.Text;
using Cluster.Gateway.Tests.Http;
using Cluster.Testing.FakeIpfs;
using Ipld;
using KuboRpc;

namespace Cluster.Gateway.Tests.IpfsProxy;

public sealed class VerifiedReadTests
{
    private readonly Dictionary<Cid, byte[]> _blocks = [];
    private readonly Cid _leaf;
    private readonly Cid _file;
    private readonly Cid _directory;

    public VerifiedReadTests()
    {
        _leaf = Store(Multicodec.Raw, "def"u8.ToArray());
        _file = StoreFile(3, 3);
        var fields = new UnixFsNode { Type = UnixFsType.Directory };
        _directory = Store(Multicodec.DagPb, DagPbNode.Encode([new(_file, "f", 6)], fields.Encode()));
    }

    [Theory]
    [InlineData("", "abcdef")]
    [InlineData("&offset=2&length=3", "cde")]
    [InlineData("&o=4&l=100", "ef")]
    [InlineData("&offset=9", "")]
    [InlineData("&length=0", "")]
    [InlineData("&offset=0x3", "def")]
    public async Task A_sound_file_arrives_as_Kubo_sends_it(string options, string output)
    {
        var response = await ReadAsync($"cat?arg=/ipfs/{_directory}/f{options}", output);
        Assert.Equal((200, output, "X-Stream-Error"), (response.Status, response.Body, response["Trailer"]));
        Assert.Empty(response.Trailers);
    }

    [Theory]
    [InlineData("dXf", "abcdXf")]
    [InlineData("", "abc")]
    [InlineData("def", "abcdXf")]
    public async Task A_file_ends_with_an_error_before_damaged_bytes_even_if_they_were_just_healed(string stored, string output)
    {
        _blocks[_leaf] = Encoding.ASCII.GetBytes(stored);
        var response = await ReadAsync($"cat?arg={_directory}/f", output);
        Assert.Equal("abc", response.Body);
        Assert.Equal(KuboErrorCause.HashMismatch, KuboErrorClassifier.Classify(Assert.Single(response.Trailers).Value));
    }

    [Fact]
    public async Task A_file_ends_with_an_error_at_a_block_that_cannot_be_verified()
    {
        _blocks.Remove(_leaf);
        var response = await ReadAsync($"cat?arg={_file}", "abcdef");
        Assert.Equal(("abc", $"could not read the block {_leaf}: it is gone"), (response.Body, Assert.Single(response.Trailers).Value));
    }

    [Theory]
    [InlineData("")]
    [InlineData("ipfs://")]
    [InlineData("IPFS:")]
    public async Task A_damaged_directory_on_the_path_fails_the_read(string prefix)
    {
        _blocks[_directory][^1]++;
        AssertDamaged(await ReadAsync($"cat?arg={prefix}{_directory}/f", "abcdef"));
    }

    [Theory]
    [InlineData("context deadline exceeded", "context deadline exceeded")]
    [InlineData(null, "the IPFS daemon sent only a part of the file")]
    public async Task A_file_that_ends_early_is_an_error(string? lateError, string reported)
    {
        var response = await ReadAsync($"cat?arg={_file}", Step.Streamed(["abc"], lateError));
        Assert.Equal(("abc", reported), (response.Body, Assert.Single(response.Trailers).Value));
    }

    [Fact]
    public async Task A_file_that_states_wrong_sizes_is_left_to_Kubo()
    {
        var response = await ReadAsync($"cat?arg={StoreFile(3, 4)}", "abcdef");
        Assert.Equal("abcdef", response.Body);
        Assert.Empty(response.Trailers);
    }

    [Fact]
    public async Task A_refusal_by_Kubo_is_passed_on()
    {
        var response = await ReadAsync($"cat?arg={_file}", Step.Answer(403, "no"));
        Assert.Equal((403, "no"), (response.Status, response.Body));
    }

    [Fact]
    public async Task A_block_is_sent_only_if_it_matches_its_CID()
    {
        var text = string.Join(' ', Enumerable.Range(0, 50_000));
        var cid = Store(Multicodec.Raw, Encoding.ASCII.GetBytes(text));
        Assert.Equal(text, (await ReadAsync($"block/get?arg={cid}", text)).Body);
        AssertDamaged(await ReadAsync($"block/get?arg={cid}", text[..^1]));
        AssertDamaged(await ReadAsync($"block/get?arg=/ipfs/{cid}", ""));
    }

    [Theory]
    [InlineData("")]
    [InlineData("/f")]
    public async Task An_archive_is_sent_only_if_all_its_blocks_match_their_CIDs(string path)
    {
        Assert.Equal("archive", (await ReadAsync($"get?arg={_directory}{path}", "archive")).Body);
        foreach (var block in _blocks.Values)
        {
            block[^1]++;
            AssertDamaged(await ReadAsync($"get?arg={_directory}{path}", "archive"));
            block[^1]--;
        }
    }

    [Fact]
    public async Task A_decoded_node_is_sent_only_if_its_block_matches_its_CID()
    {
        Assert.Equal("{}", (await ReadAsync($"dag/get?arg={_file}", "{}")).Body);
        _blocks[_file][^1]++;
        AssertDamaged(await ReadAsync($"dag/get?arg={_file}", "{}"));
    }

    [Fact]
    public async Task An_export_is_sent_only_if_its_root_matches_its_CID()
    {
        Assert.EndsWith("def", (await ExportAsync()).Body, StringComparison.Ordinal);
        _blocks[_file][^1]++;
        AssertDamaged(await ExportAsync());

        async Task<RawAnswer> ExportAsync()
        {
            using var car = new MemoryStream();
            await CarWriter.WriteHeaderAsync(car, [_file], default);
            await CarWriter.WriteBlockAsync(car, _file, _blocks[_file], default);
            await CarWriter.WriteBlockAsync(car, _leaf, _blocks[_leaf], default);
            return await ReadAsync($"dag/export?arg={_file}", Send(car.ToArray()));
        }
    }

    [Theory]
    [InlineData("def", true)]
    [InlineData("dXf", false)]
    public async Task A_partial_export_may_lack_blocks_but_ends_before_a_damaged_one(string leaf, bool isSound)
    {
        using var car = new MemoryStream();
        await CarWriter.WriteHeaderAsync(car, [_file], default);
        await CarWriter.WriteBlockAsync(car, _file, _blocks[_file], default);
        await CarWriter.WriteBlockAsync(car, _leaf, Encoding.ASCII.GetBytes(leaf), default);
        var head = Step.Text($"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n{car.Length:x}\r\n");

        var response = await ReadAsync(
            $"dag/export?arg={_file}&local-only=true", [head, new Step.Send(car.ToArray()), Step.Text("\r\n0\r\n\r\n")]);

        Assert.Equal((200, isSound, isSound), (response.Status, response.Body.EndsWith(leaf), response.Trailers.Count == 0));
    }

    [Fact]
    public async Task An_archive_is_verified_by_its_distinct_blocks_up_to_a_limit()
    {
        var first = _file;
        var second = _leaf;
        for (var depth = 0; depth < 60; depth++)
            (first, second) = (Link([first, second]), first);
        Assert.Equal("archive", (await ReadAsync($"get?arg={first}", "archive")).Body);

        var leaves = Enumerable.Range(0, 250_000).Select(static i => CidPrefix.V1.Sum(Multicodec.Raw, BitConverter.GetBytes(i)));
        var wide = Link(leaves.Chunk(50_000).Select(Link));
        Assert.Contains("more than 250000 blocks", (await ReadAsync($"get?arg={wide}", "archive")).Body);

        Cid Link(IEnumerable<Cid> targets) => Store(
            Multicodec.DagPb, DagPbNode.Encode([.. targets.Select(static cid => new DagPbLink(cid, "", 1))], new byte[] { 8, 1 }));
    }

    private static void AssertDamaged(RawAnswer response) =>
        Assert.Equal((500, KuboErrorCause.HashMismatch), (response.Status, KuboErrorClassifier.Classify(response.Body)));

    private static Step[] Send(byte[] body) =>
        [Step.Text($"HTTP/1.1 200 OK\r\nContent-Length: {body.Length}\r\n\r\n"), new Step.Send(body)];

    private Task<RawAnswer> ReadAsync(string command, string output) => ReadAsync(command, Step.Streamed(output == "" ? [] : [output]));

    private async Task<RawAnswer> ReadAsync(string command, IEnumerable<Step> answer)
    {
        await using var proxy = await ProxyFixture.StartAsync(request =>
            request.Header("X-Forwarded-For") is not null ? answer
            : request.Command.StartsWith("refs?", StringComparison.Ordinal) ? Step.Streamed([])
            : _blocks.TryGetValue(Cid.Parse(request.Command.Split('=')[1]), out var block) ? Send(block)
            : Step.Answer(500, """{"Message":"it is gone"}"""));
        return proxy.Post(command);
    }

    private Cid StoreFile(ulong firstSize, ulong secondSize)
    {
        var fields = new UnixFsNode { Type = UnixFsType.File, FileSize = firstSize + secondSize, BlockSizes = [firstSize, secondSize] };
        var first = Store(Multicodec.Raw, "abc"u8.ToArray());
        return Store(Multicodec.DagPb, DagPbNode.Encode([new(first, "", 3), new(_leaf, "", 3)], fields.Encode()));
    }

    private Cid Store(ulong codec, byte[] block)
    {
        var cid = new CidPrefix(1, MultihashCode.Sha2_256).Sum(codec, block);
        _blocks[cid] = block;
        return cid;
    }
}
