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
