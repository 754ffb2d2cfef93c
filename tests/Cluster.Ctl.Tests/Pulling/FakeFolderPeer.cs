using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using Cluster.Contracts.Api.V1;
using Cluster.RestClient;
using Google.Protobuf;
using Ipld;

namespace Cluster.Ctl.Tests.Pulling;

/// <summary>Makes the blocks of folders, and serves them as <c>ReadNodes</c> does, but in the reverse order.</summary>
internal sealed class FakeFolderPeer : IBlockSink
{
    public Dictionary<Cid, byte[]> Blocks { get; } = [];

    /// <summary>The forms of the blocks that have been sent.</summary>
    public List<NodeForm> Sent { get; } = [];

    /// <summary>Runs before each whole block is sent, and may throw.</summary>
    public Action BeforeBlock { get; set; } = static () => { };

    public ImportOptions Options { get; set; } = new() { Chunker = "size-100" };

    public static ClusterApiException CreateRefusal() => new(new Model.ApiError(403, "the key has been revoked"));

    public ValueTask WriteAsync(IpldBlock block, CancellationToken cancellationToken)
    {
        Blocks[block.Cid] = block.Data.ToArray();
        return ValueTask.CompletedTask;
    }

    public FolderEntry File(string text, uint? mode = 0b110_100_100, long seconds = 1_000_000) =>
        File(Encoding.UTF8.GetBytes(text), mode, seconds);

    public FolderEntry File(byte[] bytes, uint? mode = 0b110_100_100, long seconds = 1_000_000) => new EntryImporter(Options, this)
        .AddFileAsync(new MemoryStream(bytes), mode is null ? default : new(mode, (seconds, 123_456_789)), default).AsTask().Result;

    public FolderEntry Link(string target) => Add(new() { Type = UnixFsType.Symlink, Data = Encoding.UTF8.GetBytes(target) }, []);

    /// <summary>Accepts any names, also the same one twice.</summary>
    public FolderEntry Directory(params (string Name, FolderEntry Entry)[] entries) => Directory(0b111_101_101, entries);

    public FolderEntry Directory(uint mode, params (string Name, FolderEntry Entry)[] entries) => Add(
        new() { Type = UnixFsType.Directory, Mode = mode, Mtime = (2_000_000, 7) },
        [.. entries.Select(static each => new DagPbLink(each.Entry.Cid, each.Name, each.Entry.Size))]);

    public FolderEntry LargeDirectory(IEnumerable<(string Name, FolderEntry Entry)> entries)
    {
        var blocks = new EntryImporter(Options, this).EncodeDirectory(entries, default);
        foreach (var block in blocks)
            Blocks[block.Cid] = block.Data.ToArray();
        return new(blocks[^1].Cid, blocks[^1].CumulativeSize);
    }

    public async IAsyncEnumerable<ReadNodesResponse> ReadAsync(
        ReadNodesRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await Task.Yield();
        Assert.InRange(request.Nodes.Count, 1, 8192);
        HashSet<Cid> linked = [Cid.Parse(request.Cid)];
        foreach (var cid in request.Nodes.Select(static node => Cid.FromBytes(node.Cid.Span)))
        {
            Assert.True(linked.Contains(cid), $"no earlier block links {cid}");
            linked.UnionWith(Blocks.TryGetValue(cid, out var block) ? BlockLinks.Read(cid.Codec, block) ?? [] : []);
        }

        foreach (var (index, wanted) in request.Nodes.Index().Where(static each => each.Item.Form != NodeForm.Passed).Reverse())
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (wanted.Form != NodeForm.Outline)
                BeforeBlock();
            Sent.Add(wanted.Form);
            yield return new() { Nodes = { new ContentNode(Read(Cid.FromBytes(wanted.Cid.Span), wanted.Form)) { Index = index } } };
        }
    }

    private ContentNode Read(Cid cid, NodeForm form)
    {
        if (!Blocks.TryGetValue(cid, out var block))
            return new() { Missing = true };
        if (form != NodeForm.Outline || FileNode.Parse(cid, block) is not { IsFile: true } file)
            return new() { Block = ByteString.CopyFrom(block) };
        var rest = cid.Codec == Multicodec.Raw ? [] : DagPbNode.Encode(file.Links, (file.Fields with { Data = null }).Encode());
        return new()
        {
            Block = ByteString.CopyFrom(rest),
            OmittedBytes = file.Data.Length,
            OmittedSha256 = ByteString.CopyFrom(SHA256.HashData(file.Data.Span)),
        };
    }

    private FolderEntry Add(UnixFsNode node, DagPbLink[] links)
    {
        var block = DagPbNode.Encode(links, node.Encode());
        var cid = CidPrefix.V0.Sum(Multicodec.DagPb, block);
        Blocks[cid] = block;
        return new(cid, (ulong)block.Length);
    }
}
