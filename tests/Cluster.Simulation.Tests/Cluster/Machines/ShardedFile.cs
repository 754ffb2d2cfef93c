using Google.Protobuf;
using Ipld;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>A file that is stored in shards. Each of its pins is a <see cref="Content"/> with real links.</summary>
internal sealed class ShardedFile
{
    private ShardedFile(string name, int seed, Content[] shards)
    {
        var (root, list) = (new SimBlock($"{name} {seed}"), Link(shards.Select(shard => shard.Root)));
        (Root, List, Shards) = (new Content(name, root, root), new Content($"list-of-{name}", list, list), shards);
    }

    /// <summary>The meta pin, which no IPFS daemon holds. Its ledger has the administrator's wishes for the file.</summary>
    public Content Root { get; }

    public Content List { get; }

    public IReadOnlyList<Content> Shards { get; }

    /// <summary>The pins that hold blocks. In their ledgers each file is a party of its own.</summary>
    public IEnumerable<Content> Parts => Shards.Append(List);

    public bool WasPurged { get; set; }

    /// <summary>Whether something has happened after which the manual says that shards can stay without a root.</summary>
    public bool MayLeaveShards { get; set; }

    /// <summary>Creates two versions of a file, which share their first shard, and a file of one shard.</summary>
    public static ShardedFile[] Create(int seed)
    {
        var data = Enumerable.Range(0, 4).Select(number => new SimBlock($"data {seed} {number}"));
        Content[] shards = [.. data.Select((leaf, number) => new Content($"shard{number}", Link([leaf]), leaf))];
        return [new("big0", seed, [shards[0], shards[1]]), new("big1", seed, [shards[0], shards[2]]), new("big2", seed, [shards[3]])];
    }

    public override string ToString() => Root.ToString();

    private static SimBlock Link(IEnumerable<SimBlock> blocks)
    {
        var node = ShardingSink.EncodeList(blocks.Select(block => block.Cid)).Single();
        return new(node.Cid, ByteString.CopyFrom(node.Data.Span));
    }
}
