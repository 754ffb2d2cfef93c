using System.Text;
using Cluster.Consensus.PeerCalls;
using Cluster.Contracts;
using Google.Protobuf;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Sites;

/// <summary>Peers that all have the same blocks. They answer any other call with an empty message.</summary>
internal sealed class FakeHolders : FakePeerCalls
{
    public Dictionary<Cid, byte[]> Blocks { get; } = [];

    /// <summary>The peers that lack every protocol.</summary>
    public HashSet<PeerId> Older { get; } = [];

    /// <summary>The peers whose blocks have other bytes than their CIDs say.</summary>
    public HashSet<PeerId> Rotten { get; } = [];

    /// <summary>Stores a site with a front page and a file <c>_redirects</c>, and returns its root.</summary>
    public Cid AddSite(string redirects)
    {
        DagPbLink[] links =
        [
            new(Add(Multicodec.Raw, Encoding.UTF8.GetBytes(redirects)), "_redirects", 0),
            new(Add(Multicodec.Raw, "front"u8.ToArray()), "index.html", 0),
        ];
        return Add(Multicodec.DagPb, DagPbNode.Encode(links, new UnixFsNode { Type = UnixFsType.Directory }.Encode()));
    }

    public override Task<PeerResult<TResponse>> CallAsync<TRequest, TResponse>(
        PeerId peer, PeerMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken)
    {
        if (Older.Contains(peer))
            return Task.FromResult(new PeerResult<TResponse>(new PeerError(PeerFailure.Unsupported, "protocols not supported")));
        var response = Activator.CreateInstance<TResponse>();
        if ((request, response) is (V1.ReadBlockRequest read, V1.ReadBlockResponse block)
            && Blocks.TryGetValue(read.Cid.ToCid(), out var bytes))
            block.Data = ByteString.CopyFrom(Rotten.Contains(peer) ? "rot"u8 : bytes);
        return Task.FromResult(new PeerResult<TResponse>(response));
    }

    public override IAsyncEnumerable<PeerResult<TResponse>> StreamAsync<TRequest, TResponse>(
        PeerId peer, PeerMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken) =>
        new[] { new PeerResult<TResponse>(new PeerError(PeerFailure.Unsupported, "it sends only single blocks")) }.ToAsyncEnumerable();

    private Cid Add(ulong codec, byte[] block)
    {
        var cid = CidPrefix.V1.Sum(codec, block);
        Blocks[cid] = block;
        return cid;
    }
}
