using Cluster.Consensus.PeerCalls;
using Cluster.Contracts;
using Google.Protobuf;
using Ipld;
using Libp2p;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Copies;

/// <summary>A peer that confirms every copy and reports it as <see cref="Reported"/>, whichever blocks it has.</summary>
internal sealed class FakeFollower : FakePeerCalls
{
    public Dictionary<Cid, byte[]> Blocks { get; } = [];

    public V1.CopyState Reported { get; set; } = V1.CopyState.Good;

    /// <summary>The failure of all requests for blocks; null if it answers them.</summary>
    public PeerFailure? BlockFailure { get; set; }

    public List<Cid> Requested { get; } = [];

    public HashSet<Cid> Scrubbed { get; } = [];

    /// <summary>Stores a node with so many new leaves, and returns its CID.</summary>
    public Cid AddFile(int leaves)
    {
        var cids = Enumerable.Range(0, leaves).Select(_ => Add(Multicodec.Raw, BitConverter.GetBytes(Blocks.Count)));
        DagPbLink[] links = [.. cids.Select(cid => new DagPbLink(cid, "", 0))];
        return Add(Multicodec.DagPb, DagPbNode.Encode(links, new UnixFsNode { Type = UnixFsType.File }.Encode()));
    }

    public override Task<PeerResult<TResponse>> CallAsync<TRequest, TResponse>(
        PeerId peer, PeerMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken) =>
        Task.FromResult(Respond<TResponse>(request));

    public override IAsyncEnumerable<PeerResult<TResponse>> StreamAsync<TRequest, TResponse>(
        PeerId peer, PeerMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken) =>
        new[] { Respond<TResponse>(request) }.ToAsyncEnumerable();

    private PeerResult<T> Respond<T>(object request)
        where T : class
    {
        if (request is V1.ReadBlockRequest or V1.StoredBlocksRequest && BlockFailure is { } failure)
            return new(new PeerError(failure, $"{failure}"));
        if (request is V1.ScrubRequest scrub)
            Scrubbed.Add(scrub.Cid.ToOptionalCid());
        object response = request switch
        {
            V1.StoredBlocksRequest read => new V1.StoredBlocks { Blocks = { read.Cids.Select(Read) } },
            V1.ReportCopiesRequest report => new V1.ReportCopiesResponse
            {
                Header = new() { Presence = V1.PeerPresence.Present },
                Copies = { report.Cids.Select(cid => new V1.ReportedCopy { Cid = cid, State = Reported }) },
                Complete = true,
            },
            V1.ConfirmCopiesRequest confirm =>
                new V1.ConfirmCopiesResponse { Confirmations = { confirm.Copies.Select(_ => new V1.Confirmation { Confirmed = true }) } },
            _ => Activator.CreateInstance<T>(),
        };
        return new((T)response);
    }

    private Api.BlockResult Read(ByteString cid, int index)
    {
        Requested.Add(cid.ToCid());
        return Blocks.TryGetValue(cid.ToCid(), out var bytes)
            ? new() { Index = index, Data = ByteString.CopyFrom(bytes) }
            : new() { Index = index, Failure = Api.BlockFailure.Unavailable };
    }

    private Cid Add(ulong codec, byte[] block)
    {
        var cid = CidPrefix.V1.Sum(codec, block);
        Blocks[cid] = block;
        return cid;
    }
}
