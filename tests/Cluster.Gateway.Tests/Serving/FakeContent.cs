using System.Collections.Concurrent;
using System.Text;
using Ipld;

namespace Cluster.Gateway.Tests.Serving;

/// <summary>The blocks that the holders of a test have.</summary>
internal sealed class FakeContent
{
    private const int ChunkBytes = 20_000;

    public ConcurrentDictionary<Cid, byte[]> Blocks { get; } = [];

    /// <summary>The CID of each path that <see cref="AddDirectory"/> has stored.</summary>
    public Dictionary<string, Cid> Paths { get; } = [];

    public Cid AddFile(byte[] bytes)
    {
        if (bytes.Length <= ChunkBytes)
            return Add(Multicodec.Raw, bytes);
        var chunks = bytes.Chunk(ChunkBytes).ToList();
        var node = new UnixFsNode { Type = UnixFsType.File, BlockSizes = [.. chunks.Select(chunk => (ulong)chunk.Length)] };
        return Add(Multicodec.DagPb, DagPbNode.Encode([.. chunks.Select(chunk => new DagPbLink(AddFile(chunk), "", 0))], node.Encode()));
    }

    /// <summary>Stores files that are given as "PATH=TEXT".</summary>
    public Cid AddDirectory(IEnumerable<string> files, string path = "")
    {
        var links = new List<DagPbLink>();
        foreach (var group in files.GroupBy(file => file.Split('/', '=')[0]))
        {
            var rests = group.Select(file => file[(group.Key.Length + 1)..]).ToList();
            var cid = Paths[path + group.Key] = group.First()[group.Key.Length] == '/'
                ? AddDirectory(rests, $"{path}{group.Key}/")
                : AddFile(Encoding.UTF8.GetBytes(rests[0]));
            links.Add(new(cid, group.Key, 0));
        }

        return Add(Multicodec.DagPb, DagPbNode.Encode(links, new UnixFsNode { Type = UnixFsType.Directory }.Encode()));
    }

    /// <summary>Returns a block and all below it in depth-first order.</summary>
    public IEnumerable<Cid> Walk(Cid cid) => FileNode.Parse(cid, Blocks[cid])!.Links.SelectMany(link => Walk(link.Cid)).Prepend(cid);

    private Cid Add(ulong codec, byte[] block)
    {
        var cid = CidPrefix.V1.Sum(codec, block);
        Blocks[cid] = block;
        return cid;
    }
}
