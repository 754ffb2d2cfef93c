using Cluster.Consensus.Users;
using Ipld;

namespace Cluster.Consensus.Tests.Users;

public sealed class DagDifferenceTests
{
    private const int NodeBytes = 10;
    private const int LeafBytes = 1000;

    private readonly Dictionary<Cid, Cid[]> _links = [];
    private int _described;

    [Fact]
    public void One_changed_file_costs_itself_and_its_directories_however_many_stay()
    {
        var unchanged = Node([.. Enumerable.Range(0, 1000).Select(number => Node(Leaf(number)))]);

        var counted = Compare(Node(unchanged, Node(Leaf(-1))), Node(unchanged, Node(Leaf(-2))));

        Assert.Equal((LeafBytes + (2 * NodeBytes), true), counted);
        Assert.InRange(_described, 1, 5);
    }

    [Fact]
    public void A_directory_that_has_moved_up_or_down_costs_nothing()
    {
        var moved = Node(Node(Leaf(1)), Leaf(2));

        Assert.Equal((NodeBytes, true), Compare(Node(moved, Leaf(3)), Node(Node(Node(moved), Leaf(3)))));
        Assert.Equal((3 * NodeBytes, true), Compare(Node(Node(Node(moved))), Node(moved, Leaf(3))));
    }

    [Fact]
    public void The_count_lies_between_the_new_blocks_and_all_blocks()
    {
        var random = new Random(1);
        for (var round = 0; round < 500; round++)
        {
            List<Cid> blocks = [.. Enumerable.Range(0, 6).Select(Leaf)];
            for (var node = 0; node < 10; node++)
                blocks.Add(Node(random.GetItems(blocks.ToArray(), random.Next(1, 4))));
            var root = blocks[^1];
            var ancestor = blocks[^random.Next(1, 5)];

            var (bytes, isComplete) = Compare(root, ancestor);

            Assert.True(isComplete);
            Assert.InRange(bytes, Walk(root).Except(Walk(ancestor)).Sum(GetSize), Walk(root).Distinct().Sum(GetSize));
        }
    }

    [Fact]
    public void A_missing_block_leaves_the_count_open_and_hidden_links_end_it()
    {
        var root = Node(Leaf(1));
        var difference = new DagDifference(root, Leaf(2));
        difference.DescribeLater(root, NodeBytes, _links[root]);
        Assert.Equal((NodeBytes, false), difference.Count());

        difference.DescribeLater(Leaf(1), LeafBytes, links: null);
        Assert.True(difference.IsGivenUp);
    }

    private static Cid Leaf(int number) => CidPrefix.V1.Sum(Multicodec.Raw, BitConverter.GetBytes(number));

    private static int GetSize(Cid cid) => cid.Codec == Multicodec.Raw ? LeafBytes : NodeBytes;

    private Cid Node(params Cid[] links)
    {
        var cid = CidPrefix.V1.Sum(Multicodec.DagPb, links.SelectMany(static link => link.Bytes.ToArray()).ToArray());
        _links[cid] = links;
        return cid;
    }

    private IEnumerable<Cid> Walk(Cid cid) => _links.GetValueOrDefault(cid, []).SelectMany(Walk).Append(cid);

    private (long Bytes, bool IsComplete) Compare(Cid root, Cid ancestor)
    {
        var difference = new DagDifference(root, ancestor);
        while (difference.TakeLevel() is var (later, earlier) && later.Length + earlier.Length > 0)
        {
            _described += later.Length + earlier.Length;
            Array.ForEach(later, cid => difference.DescribeLater(cid, GetSize(cid), _links.GetValueOrDefault(cid, [])));
            Array.ForEach(earlier, cid => difference.DescribeEarlier(_links[cid]));
        }

        return difference.Count();
    }
}
