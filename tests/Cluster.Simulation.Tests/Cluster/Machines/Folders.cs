using Google.Protobuf;
using Ipld;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Creates the contents of a run. Each is a real UnixFS folder, so that the product can follow its links.</summary>
internal static class Folders
{
    /// <summary>The size of each leaf of a version.</summary>
    public const int LeafBytes = 500;

    private const int Count = 10;

    /// <summary>Creates folders of one leaf, whose blocks pretend to be large. The last two share the leaves of the first two.</summary>
    public static Content[] CreateSimple(int seed, Func<long> chooseLeafSize)
    {
        var texts = Enumerable.Range(0, Count - 2).Select(number => $"leaf {seed} {number}");
        SimBlock[] leaves = [.. texts.Select(text => new SimBlock(text) { Size = chooseLeafSize() })];
        return [.. Enumerable.Range(0, Count).Select(number => Create(number, [leaves[number % leaves.Length]], Content.BlockBytes))];
    }

    /// <summary>Creates versions of a folder of three leaves, with their true sizes. Each replaces one or two of the leaves.</summary>
    public static Content[] CreateVersions(int seed, Random random)
    {
        var (versions, leaves) = (new Content[Count], new SimBlock[3]);
        for (var number = 0; number < Count; number++)
        {
            foreach (var index in random.Sample([0, 1, 2], number == 0 ? leaves.Length : random.Next(1, 3)))
                leaves[index] = new($"leaf {seed} {number}.{index}".PadRight(LeafBytes, '.')) { Size = LeafBytes };
            versions[number] = Create(number, leaves, rootSize: null);
        }

        return versions;
    }

    /// <summary>Creates a folder that shares no block with the others, and that fits on any disk.</summary>
    public static Content CreateSeparate(int seed) => Create(Count, [new($"separate leaf {seed}") { Size = LeafBytes }], rootSize: null);

    /// <summary>Creates one of any number of further such folders.</summary>
    public static Content CreateExtra(int number) =>
        Create(Count + 1 + number, [new($"extra leaf {number}") { Size = LeafBytes }], rootSize: null);

    /// <summary>Every third folder has its first leaf as <c>_redirects</c>, where that text is no rule.</summary>
    private static Content Create(int number, SimBlock[] leaves, long? rootSize)
    {
        DagPbLink[] links =
        [
            new(leaves[0].Cid, number % 3 == 0 ? "_redirects" : "index.html", 0),
            .. leaves.Select((leaf, index) => new DagPbLink(leaf.Cid, $"part{number}.{index}", 0)),
        ];
        var bytes = DagPbNode.Encode(links, new UnixFsNode { Type = UnixFsType.Directory }.Encode());
        var root = new SimBlock(CidPrefix.V1.Sum(Multicodec.DagPb, bytes), ByteString.CopyFrom(bytes)) { Size = rootSize ?? bytes.Length };
        return new($"file{number}", root, leaves[0], leaves[1..]);
    }
}
