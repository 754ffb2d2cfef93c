using Cluster.Gateway.Content.Reading;
using Ipld;

namespace Cluster.Gateway.Tests.Serving;

public sealed class CarCheckTests
{
    private readonly Dictionary<Cid, byte[]> _blocks = [];

    [Theory]
    [InlineData("", "", "All 0 *")]
    [InlineData("all", "0:9", "All 0 *")]
    [InlineData("entity", "", "Entity 0 *")]
    [InlineData("entity", "-5:*", "Entity -5 *")]
    [InlineData("", "3:-2", "Entity 3 -2")]
    [InlineData("block", "0:9", "Block 0 *")]
    [InlineData("entity", "0:x", "Block 0 *")]
    [InlineData("other", "", "Block 0 *")]
    public void The_parameters_select_a_scope_and_a_range(string scope, string bytes, string expected)
    {
        var (read, from, to) = CarSelection.Parse(scope, bytes);
        Assert.Equal(expected, $"{read} {from} {(to == long.MaxValue ? "*" : to)}");
    }

    [Fact]
    public async Task A_CAR_of_any_range_is_complete_with_its_last_block_and_no_earlier()
    {
        for (var seed = 0; seed < 300; seed++)
        {
            var random = new Random(seed);
            var (file, size) = AddFile(random, depth: 3);
            long from = random.Next(-size, size), to = random.Next(-size, size + 5);
            var first = from < 0 ? size + from : from;
            var length = (to < 0 ? size + to : to) - first + 1;
            List<Cid> car = length > 0 ? [] : [file];
            if (length > 0)
                await new DagReader(ReadAsync, readAhead: 1).WriteFileAsync(file, first, length, Stream.Null, default);

            AssertEndsWithLastBlock(file, CarSelection.Parse("entity", $"{from}:{to}"), car);

            Task<byte[]> ReadAsync(Cid cid, CancellationToken cancellationToken)
            {
                car.Add(cid);
                return Task.FromResult(_blocks[cid]);
            }
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_repeated_block_may_come_once_or_each_time(bool hasDuplicates)
    {
        Cid same = Add(Multicodec.Raw, [1]), other = Add(Multicodec.Raw, [2]);
        var inner = AddNode(UnixFsType.Directory, (same, "a"), (other, "b"));
        var last = AddNode(UnixFsType.Directory, (same, "a"));
        var root = AddNode(UnixFsType.Directory, (inner, "a"), (last, "b"), (inner, "c"));
        Cid[] car = hasDuplicates ? [root, inner, same, other, last, same, inner, same, other] : [root, inner, same, other, last];

        Assert.Null(Check(root, new(DagScope.All), car));
        Assert.Equal(last, Check(root, new(DagScope.All), car[..4]));
    }

    [Fact]
    public void The_blocks_of_the_path_select_nothing_and_an_inline_block_selects_those_below_it()
    {
        var leaf = Add(Multicodec.Raw, [1]);
        var node = _blocks[AddNode(UnixFsType.Directory, (leaf, "a"))];
        var top = AddNode(UnixFsType.Directory, (Cid.CreateV1(Multicodec.DagPb, Multihash.Create(MultihashCode.Identity, node)), "a"));
        var root = AddNode(UnixFsType.Directory, (top, "a"), (Add(Multicodec.Raw, [2]), "b"));

        AssertEndsWithLastBlock(top, new(DagScope.All), [root, top, leaf]);
    }

    [Fact]
    public void The_entity_of_a_directory_is_its_tables()
    {
        var table = AddNode(UnixFsType.HamtShard, (Add(Multicodec.Raw, [1]), "00a"));
        var large = AddNode(UnixFsType.HamtShard, (Add(Multicodec.Raw, [2]), "00b"), (table, "01"));
        var small = AddNode(UnixFsType.Directory, (large, "01"));

        AssertEndsWithLastBlock(large, new(DagScope.Entity), [large, table]);
        AssertEndsWithLastBlock(small, new(DagScope.Entity), [small]);
    }

    private void AssertEndsWithLastBlock(Cid top, CarSelection selection, List<Cid> car)
    {
        Assert.Null(Check(top, selection, car));
        Assert.All(Enumerable.Range(0, car.Count), count => Assert.NotNull(Check(top, selection, car.Take(count))));
    }

    private Cid? Check(Cid top, CarSelection selection, IEnumerable<Cid> car)
    {
        var check = new CarCheck([top], selection);
        foreach (var cid in car)
            check.Add(cid, _blocks[cid]);
        return check.FindMissing();
    }

    private (Cid Cid, int Size) AddFile(Random random, int depth)
    {
        if (depth == 0 || random.Next(5) == 0)
        {
            var bytes = new byte[random.Next(8, 12)];
            random.NextBytes(bytes);
            return (Add(Multicodec.Raw, bytes), bytes.Length);
        }

        var parts = Enumerable.Range(0, random.Next(1, 4)).Select(_ => AddFile(random, depth - 1)).ToList();
        var node = new UnixFsNode { Type = UnixFsType.File, BlockSizes = [.. parts.Select(static part => (ulong)part.Size)] };
        var block = DagPbNode.Encode([.. parts.Select(static part => new DagPbLink(part.Cid, "", 0))], node.Encode());
        return (Add(Multicodec.DagPb, block), parts.Sum(static part => part.Size));
    }

    private Cid AddNode(UnixFsType type, params (Cid Cid, string Name)[] links) => Add(
        Multicodec.DagPb,
        DagPbNode.Encode([.. links.Select(static link => new DagPbLink(link.Cid, link.Name, 0))], new UnixFsNode { Type = type }.Encode()));

    private Cid Add(ulong codec, byte[] block)
    {
        var cid = CidPrefix.V1.Sum(codec, block);
        _blocks[cid] = block;
        return cid;
    }
}
