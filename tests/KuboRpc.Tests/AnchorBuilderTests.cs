using Ipld;

namespace KuboRpc.Tests;

public sealed class AnchorBuilderTests
{
    [Theory]
    [InlineData(3)]
    [InlineData(8191)]
    [InlineData(20_000)]
    public void An_anchor_links_every_block_as_raw_data(int count)
    {
        var leaves = BlockStreamTests.Blocks(count);
        KuboBlock[] blocks = [leaves[0], ImportTests.Node(leaves.Take(3)), .. leaves.Skip(1)];
        var builder = new AnchorBuilder();
        var nodes = blocks.Select(block => builder.Add(block.Cid)).OfType<KuboBlock>().ToDictionary(static node => node.Cid);

        Assert.Equal(blocks.Select(static block => Cid.CreateV1(Multicodec.Raw, block.Cid.Multihash)), GetLeaves(builder.Build()));

        IEnumerable<Cid> GetLeaves(KuboBlock node) => DagPbNode.Decode(node.Data.Span).Links
            .SelectMany(link => nodes.TryGetValue(link.Cid, out var child) ? GetLeaves(child) : [link.Cid]);
    }

    [Fact]
    public void Anchors_of_the_same_blocks_differ() => Assert.NotEqual(new AnchorBuilder().Build().Cid, new AnchorBuilder().Build().Cid);
}
