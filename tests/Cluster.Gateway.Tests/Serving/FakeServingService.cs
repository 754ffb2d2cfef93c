using System.Collections.Concurrent;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Google.Protobuf;
using Grpc.Core;
using Ipld;

namespace Cluster.Gateway.Tests.Serving;

/// <summary>The part of consensus that knows pins, sites, denials and holders.</summary>
internal sealed class FakeServingService : ServingService.ServingServiceBase
{
    public List<FakeHolder> Holders { get; } = [];

    public ConcurrentDictionary<Cid, ServingVerdict> Pins { get; } = [];

    /// <summary>The root of each host, site name or IPNS name.</summary>
    public ConcurrentDictionary<string, Cid> Sites { get; } = [];

    public HashSet<Cid> Denied { get; } = [];

    public ConcurrentDictionary<Cid, byte[]> Blocks { get; } = [];

    public List<Cid> EarlierRoots { get; } = [];

    public bool HasWebStyle { get; set; }

    public bool HasUntrustedHolders { get; set; }

    public int Lookups { get; private set; }

    public bool IsDown { get; set; }

    public override Task<ContentLocation> Locate(LocateRequest request, ServerCallContext context)
    {
        Lookups++;
        if (IsDown)
            throw new RpcException(new(StatusCode.Unavailable, "the peer is starting"));
        var root = request.Cid.IsEmpty
            ? ((string[])[request.IpnsName, request.Host, request.Site]).Select(Sites.GetValueOrDefault)
                .FirstOrDefault(cid => cid.IsDefined)
            : request.Cid.ToCid();
        var verdict = Denied.Contains(root) ? ServingVerdict.Denied : Pins.GetValueOrDefault(root, ServingVerdict.Unknown);
        return Task.FromResult(new ContentLocation
        {
            Verdict = verdict,
            Root = root.ToByteString(),
            Holders = { Holders.Select(holder => holder.Description) },
            HasUntrustedHolders = HasUntrustedHolders,
            HasDenials = Denied.Count > 0,
            DenialsRevision = (ulong)Denied.Count + 1,
            EarlierRoots = { EarlierRoots.Where(_ => request.Cid.IsEmpty).Select(cid => cid.ToByteString()) },
            WebStyle = HasWebStyle && request.Cid.IsEmpty,
            Site = root.IsDefined ? request.Site : "",
            VersionHost = request.Site.Contains("--"),
        });
    }

    public override Task<CheckHolderResponse> CheckHolder(CheckHolderRequest request, ServerCallContext context) =>
        Task.FromResult(new CheckHolderResponse { State = Find(request.Peer).Check(), Store = Find(request.Peer).Store });

    public override Task<ListDeniedResponse> ListDenied(Empty request, ServerCallContext context) =>
        Task.FromResult(new ListDeniedResponse { Revision = (ulong)Denied.Count + 1, Cids = { Denied.Select(cid => cid.ToByteString()) } });

    public override Task<SearchBlockResponse> SearchBlock(SearchBlockRequest request, ServerCallContext context) => Task.FromResult(
        Blocks.TryGetValue(request.Cid.ToCid(), out var data) ? new SearchBlockResponse { Data = ByteString.CopyFrom(data) } : new());

    public override async Task ReadFromHolder(HolderRead request, IServerStreamWriter<HolderPart> responseStream, ServerCallContext context)
    {
        var (holder, offset) = (Find(request.Peer), (int)request.Read.Offset);
        var length = request.Read.Length > 0 ? (int)request.Read.Length : FakeHolder.File.Length - offset;
        if (holder.IsFrozen || holder.Check() != HolderState.Whole)
            throw new RpcException(new(StatusCode.Unavailable, "it cannot be reached"));
        holder.Streams.Enqueue(($"{request.Read}", []));
        var sound = holder.GetSoundLength(offset, length);
        await SendAsync(offset, sound);
        if (sound == length)
            return;
        await holder.Break.WaitAsync(context.CancellationToken);
        if (offset + sound == holder.CorruptAt)
            throw new RpcException(new(StatusCode.Unknown, "block in storage has different hash than requested"));
        if (!holder.ContinuesAfterBreak)
            throw new RpcException(new(StatusCode.Unavailable, "the connection was lost"));
        await SendAsync(offset + sound, length - sound);

        async Task SendAsync(int start, int count)
        {
            foreach (var part in FakeHolder.File[start..(start + count)].Chunk(10_000))
                await responseStream.WriteAsync(new() { Read = new() { Data = ByteString.CopyFrom(part) } });
        }
    }

    private FakeHolder Find(ByteString peer) => Holders.Single(holder => holder.Description.Peer == peer);
}
