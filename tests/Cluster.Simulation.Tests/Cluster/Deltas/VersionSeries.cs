using Google.Protobuf;
using Ipld;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Versions of a folder of four files. Each replaces one or two files of the version before it.</summary>
internal sealed class VersionSeries
{
    private const int Count = 6;
    private const int PiecesPerLeaf = 3;

    private readonly List<Content> _unusedPieces = [];

    public VersionSeries(Random random)
    {
        var leaves = new SimBlock[4];
        for (var number = 0; number < Count; number++)
        {
            foreach (var index in random.Sample([0, 1, 2, 3], number == 0 ? leaves.Length : random.Next(1, 3)))
            {
                var leaf = leaves[index] = new($"leaf {number}.{index}");
                var names = Enumerable.Range(0, PiecesPerLeaf).Select(copy => $"piece{number}.{index}.{copy}");
                _unusedPieces.AddRange(names.Select(name => new Content(name, new(name) { Size = 1 }, leaf)));
            }

            Versions.Add(new($"version{number}", CreateRoot(leaves), leaves[0], leaves[1..]));
        }

        Contents = [.. Versions, .. _unusedPieces];
    }

    public List<Content> Versions { get; } = [];

    /// <summary>The versions and all pieces.</summary>
    public IReadOnlyList<Content> Contents { get; }

    /// <summary>Returns a piece with one leaf and, as from the gateway, with a root that was never used. Null if none is left.</summary>
    public Content? TakePiece(SimBlock leaf) =>
        _unusedPieces.Find(each => each.Leaf == leaf) is { } piece && _unusedPieces.Remove(piece) ? piece : null;

    private static SimBlock CreateRoot(SimBlock[] leaves)
    {
        DagPbLink[] links = [.. leaves.Select((leaf, index) => new DagPbLink(leaf.Cid, index == 0 ? "index.html" : $"file{index}", 0))];
        var bytes = DagPbNode.Encode(links, new UnixFsNode { Type = UnixFsType.Directory }.Encode());
        return new(CidPrefix.V1.Sum(Multicodec.DagPb, bytes), ByteString.CopyFrom(bytes)) { Size = 1000 };
    }
}
