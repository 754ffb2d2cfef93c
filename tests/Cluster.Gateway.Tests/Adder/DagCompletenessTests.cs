using Cluster.Gateway.Adder;
using Ipld;

namespace Cluster.Gateway.Tests.Adder;

public sealed class DagCompletenessTests
{
    [Fact]
    public void A_DAG_in_any_order_is_whole_exactly_with_its_last_block()
    {
        for (int seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            var blocks = new List<IpldBlock>();
            Cid root = CreateDag(random, blocks, depth: 3);
            var completeness = new DagCompleteness();
            foreach (IpldBlock block in blocks.OrderBy(_ => random.Next()))
            {
                Assert.False(completeness.IsWhole([root]), $"seed {seed}");
                completeness.Add(block);
            }

            Assert.True(completeness.IsWhole([root]), $"seed {seed}");
        }
    }

    [Theory]
    [InlineData(Multicodec.DagPb)]
    [InlineData(Multicodec.DagCbor)]
    [InlineData(0x129UL)]
    public void A_block_whose_links_cannot_be_read_is_a_part(ulong codec)
    {
        byte[] data = [0xFF, 0xFF];
        var block = new IpldBlock(CidPrefix.V1.Sum(codec, data), data, 0);
        var completeness = new DagCompleteness();
        completeness.Add(block);
        Assert.False(completeness.IsWhole([block.Cid]));
    }

    [Theory]
    [InlineData(1 << 20)]
    [InlineData(100)]
    public void The_sources_of_a_large_delta_are_found_in_memory_and_on_disk(int maxInMemory)
    {
        using var file = new BlockNoteFile(Path.GetTempPath());
        var completeness = new DagCompleteness(file, maxInMemory);
        Cid[] leaves = CreateLeaves(300_000);
        IpldBlock[] nodes = [.. leaves.Chunk(1000).Select(CreateNode)];
        IpldBlock root = CreateNode([.. nodes.Select(node => node.Cid)]);
        Array.ForEach([.. nodes, nodes[0], root], completeness.Add);

        Array.ForEach(leaves[1..], leaf => completeness.Supply(leaf, source: 0));
        Array.ForEach([leaves[1], nodes[0].Cid, CreateNode([root.Cid]).Cid], cid => completeness.Supply(cid, source: 1));
        Assert.False(completeness.IsWhole([root.Cid]));
        completeness.Supply(leaves[0], source: 2);

        Assert.True(completeness.IsWhole([root.Cid]));
        Assert.Equal([true, false, true], Enumerable.Range(0, 3).Select(completeness.HasSupplied));
        Assert.Equal(nodes[1..].Append(root).Sum(node => node.Data.Length), completeness.NewBytes);
        Assert.Equal(maxInMemory == 100, completeness.IsOnDisk);
        Assert.False(completeness.IsWhole([CreateNode([leaves[0]]).Cid]));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_DAG_that_fits_neither_into_memory_nor_into_a_file_is_never_whole(bool hasFile)
    {
        using var file = new BlockNoteFile(Path.Join(Path.GetTempPath(), $"absent-{Guid.NewGuid():N}"));
        var completeness = new DagCompleteness(hasFile ? file : null, maxInMemory: 100);
        Cid[] leaves = CreateLeaves(300_000);
        Array.ForEach(leaves, completeness.Require);
        Array.ForEach(leaves, leaf => completeness.Supply(leaf));

        Assert.False(completeness.IsWhole(leaves[..1]));
        Assert.Equal((true, hasFile), (completeness.IsUnknown, completeness.FileError is not null));
    }

    [Fact, Trait("Category", "Long")]
    public void A_delta_of_twenty_million_blocks_is_checked_in_little_memory()
    {
        using var file = new BlockNoteFile(Path.GetTempPath());
        var completeness = new DagCompleteness(file);
        var leaves = Enumerable.Range(0, Contracts.DeltaFormat.MaxBlocks).Select(CreateLeaf);
        IpldBlock root = CreateNode([.. leaves.Chunk(1000).Select(CreateNode).Select(node =>
        {
            completeness.Add(node);
            return node.Cid;
        })]);
        completeness.Add(root);
        foreach (Cid leaf in leaves)
            completeness.Supply(leaf);
        Assert.True(completeness.IsWhole([root.Cid]));

        long withNotes = GC.GetTotalMemory(forceFullCollection: true);
        GC.KeepAlive(completeness);
        Assert.InRange(withNotes, 0, 200 << 20);
    }

    private static Cid CreateLeaf(int number) => CidPrefix.V1.Sum(Multicodec.Raw, BitConverter.GetBytes(number));

    private static Cid[] CreateLeaves(int count) => [.. Enumerable.Range(0, count).Select(CreateLeaf)];

    private static IpldBlock CreateNode(Cid[] links)
    {
        byte[] data = DagPbNode.Encode([.. links.Select(link => new DagPbLink(link, "", 0))], null);
        return new(CidPrefix.V1.Sum(Multicodec.DagPb, data), data, 0);
    }

    private static Cid CreateDag(Random random, List<IpldBlock> blocks, int depth)
    {
        Cid[] links = [.. Enumerable.Range(0, random.Next(depth + 1)).Select(_ => CreateDag(random, blocks, depth - 1))];
        byte[] unique = BitConverter.GetBytes(blocks.Count);
        (ulong codec, byte[] data) = random.Next(2) == 0
            ? (Multicodec.DagPb, DagPbNode.Encode([.. links.Select(link => new DagPbLink(link, "", 0))], unique))
            : links.Length > 0 ? (Multicodec.DagCbor, DagCbor.EncodeIndexedLinks(links)) : (Multicodec.Raw, unique);
        blocks.Add(new IpldBlock(CidPrefix.V1.Sum(codec, data), data, 0));
        return blocks[^1].Cid;
    }
}
