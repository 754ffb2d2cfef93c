using System.Collections.Concurrent;
using Cluster.Consensus.Clients;
using Google.Protobuf;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests;

/// <summary>A tracker with prepared statuses.</summary>
internal sealed class FakePinTracker : IPinTracker
{
    public ConcurrentDictionary<Cid, V1.PinInfo> Known { get; } = new();

    public ConcurrentQueue<(Cid Cid, ulong Sequence)> Asked { get; } = new();

    /// <summary>The number of statuses that lists have returned.</summary>
    public int Listed { get; private set; }

    public Exception? Failure { get; set; }

    /// <summary>Awaited before each response.</summary>
    public Func<CancellationToken, Task> BeforeEach { get; set; } = static _ => Task.CompletedTask;

    public async ValueTask<V1.PinInfo> StatusAsync(Cid cid, ulong atLeastSequence, CancellationToken cancellationToken)
    {
        Asked.Enqueue((cid, atLeastSequence));
        await BeforeEach(cancellationToken);
        if (Failure is not null)
            throw Failure;
        return (Known.TryGetValue(cid, out var info) ? info.Clone() : Report(cid, V1.TrackerStatus.Unpinned));
    }

    public async ValueTask<V1.PinInfo> RecoverAsync(Cid cid, ulong atLeastSequence, CancellationToken cancellationToken)
    {
        var info = await StatusAsync(cid, atLeastSequence, cancellationToken);
        info.Status = info.Status switch
        {
            V1.TrackerStatus.PinError or V1.TrackerStatus.UnexpectedlyUnpinned => V1.TrackerStatus.PinQueued,
            V1.TrackerStatus.UnpinError => V1.TrackerStatus.UnpinQueued,
            var other => other,
        };
        return info;
    }

    public async IAsyncEnumerable<PinInfoPage> StatusAllAsync(
        int statusMask, ulong atLeastSequence, [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await Task.Yield();
        if (Failure is not null)
            throw Failure;
        foreach (var chunk in Known.OrderBy(k => k.Key).Select(k => k.Value).Where(i => statusMask == 0 || ((int)i.Status & statusMask) != 0).Chunk(3))
        {
            Listed += chunk.Length;
            yield return Page(chunk);
        }
    }

    public IAsyncEnumerable<PinInfoPage> RecoverAllAsync(ulong atLeastSequence, CancellationToken cancellationToken) =>
        StatusAllAsync((int)V1.TrackerStatus.PinError, atLeastSequence, cancellationToken);

    public static PinInfoPage Page(IEnumerable<V1.PinInfo> items)
    {
        var message = new V1.TrackerStatusAllResponse();
        message.Items.Add(items);
        return PinInfoPage.From(message);
    }

    public static V1.PinInfo Report(Cid cid, V1.TrackerStatus status, string error = "") => new()
    {
        Cid = UnsafeByteOperations.UnsafeWrap(cid.Memory),
        Status = status,
        Error = error,
        Timestamp = new V1.Time { Seconds = 1 },
    };
}

/// <summary>An IPFS daemon with prepared responses.</summary>
internal sealed class FakeIpfsConnector : IIpfsConnector, IClusterDagReader
{
    public string Error { get; set; } = string.Empty;

    public string Id { get; set; } = "12D3KooWDaemon";

    public IReadOnlyList<string> Addresses { get; set; } = ["/ip4/10.0.0.1/tcp/4001"];

    public IReadOnlyList<string> Swarm { get; set; } = ["12D3KooWOther"];

    public List<V1.RepoGcKey> Garbage { get; } = [new V1.RepoGcKey { Key = ByteString.CopyFrom(1, 2) }];

    public Dictionary<string, Cid> Paths { get; } = [];

    public Dictionary<Cid, IReadOnlyList<Cid>> Dags { get; } = [];

    /// <summary>Awaited before the response with the id.</summary>
    public Func<CancellationToken, Task> BeforeId { get; set; } = static _ => Task.CompletedTask;

    public async ValueTask<V1.IpfsId> IdAsync(CancellationToken cancellationToken)
    {
        await BeforeId(cancellationToken);
        return Error.Length > 0 ? new V1.IpfsId { Error = Error } : new V1.IpfsId { Id = Id, Addresses = { Addresses } };
    }

    public ValueTask<Cid> ResolveAsync(string path, CancellationToken cancellationToken) =>
        Paths.TryGetValue(path, out var cid) ? new(cid) : throw new ClusterException(ClusterErrorKind.Internal, $"no link named {path}");

    public Func<Cid, Task<ReadOnlyMemory<byte>>> GetBlock { get; set; } =
        static _ => throw new ClusterException(ClusterErrorKind.Internal, "block not found");

    public ValueTask<ReadOnlyMemory<byte>> GetBlockAsync(Cid cid, CancellationToken cancellationToken) => new(GetBlock(cid));

    /// <summary>Thrown by a collection of garbage.</summary>
    public Exception? GarbageFailure { get; set; }

    /// <summary>Awaited during a collection of garbage.</summary>
    public Func<Task> DuringGarbage { get; set; } = static () => Task.CompletedTask;

    public async ValueTask<IReadOnlyList<V1.RepoGcKey>> RepoGcAsync(CancellationToken cancellationToken)
    {
        await DuringGarbage();
        if (GarbageFailure is not null)
            throw GarbageFailure;
        return Error.Length > 0 ? throw new ClusterException(ClusterErrorKind.Unavailable, Error) : [.. Garbage];
    }

    public ValueTask<IReadOnlyList<string>> SwarmPeersAsync(CancellationToken cancellationToken) => Error.Length > 0
        ? throw new ClusterException(ClusterErrorKind.Unavailable, Error)
        : new(Swarm);

    public ValueTask<V1.RepoStatResponse> RepoStatAsync(CancellationToken cancellationToken) => Error.Length > 0
        ? throw new ClusterException(ClusterErrorKind.Unavailable, Error)
        : new(new V1.RepoStatResponse { RepoSize = 1000, StorageMax = 5000 });

    /// <summary>Blocks stored so far.</summary>
    public ConcurrentQueue<V1.Block> Stored { get; } = new();

    /// <summary>Held until a test lets blocks through; open at first.</summary>
    public Func<CancellationToken, Task> BeforeEachBlock { get; set; } = static _ => Task.CompletedTask;

    /// <summary>The end of the last upload.</summary>
    public V1.UploadEnd? End { get; private set; }

    public Task AbortUploadAsync(Google.Protobuf.ByteString uploadId, CancellationToken cancellationToken)
    {
        if (End?.UploadId == uploadId)
            End = null;
        return Task.CompletedTask;
    }

    public async Task<bool> PutBlocksAsync(
        IAsyncEnumerable<IReadOnlyList<V1.Block>> blocks, Func<V1.UploadEnd?> getEnd, Action<long> written, CancellationToken cancellationToken)
    {
        if (Error.Length > 0)
            throw new ClusterException(ClusterErrorKind.Unavailable, Error);
        await foreach (var bunch in blocks.WithCancellation(cancellationToken))
        {
            foreach (var block in bunch)
            {
                await BeforeEachBlock(cancellationToken);

                // Their memory is used again for the next ones.
                Stored.Enqueue(new V1.Block { Cid = block.Cid, Data = Google.Protobuf.ByteString.CopyFrom(block.Data.Span) });
            }

            written(bunch.Count);
        }

        End = getEnd();
        return End is not null;
    }

    /// <summary>Runs while links are being read.</summary>
    public Func<Task> BeforeLinks { get; set; } = static () => Task.CompletedTask;

    public async Task<IReadOnlyList<Cid>> ReadLinksAsync(Cid clusterDag, CancellationToken cancellationToken)
    {
        await BeforeLinks();
        return Dags.TryGetValue(clusterDag, out var links)
            ? links
            : throw new ClusterException(ClusterErrorKind.Internal, "error reading clusterDAG block from ipfs: not found");
    }
}

/// <summary>Remote peers without a network: every call fails.</summary>
internal sealed class UnreachableRemotePeers : IRemotePeers
{
    /// <summary>If set, every peer does answer the request for its ID with this.</summary>
    public V1.PeerInfo? Info { get; init; }

    public IReadOnlyList<Multiaddr> AddressesOf(PeerId peer) => [];

    public ValueTask<V1.PeerInfo> IdAsync(PeerId peer, CancellationToken cancellationToken) => new(Info ?? throw Unreachable(peer));

    public ValueTask<V1.PeerInfo> CallBackAsync(PeerId joining, CancellationToken cancellationToken) => throw Unreachable(joining);

    public ValueTask<V1.PeerInfo> JoinAsync(PeerId peer, CancellationToken cancellationToken) => throw Unreachable(peer);

    public IAsyncEnumerable<V1.PeerInfo> MembersOfAsync(PeerId peer, CancellationToken cancellationToken) => throw Unreachable(peer);

    public Task RemoveAsync(PeerId peer, PeerId removed, CancellationToken cancellationToken) => throw Unreachable(peer);

    public IPinTracker TrackerOf(PeerId peer) => throw Unreachable(peer);

    public IIpfsConnector DaemonOf(PeerId peer) => throw Unreachable(peer);

    private static ClusterException Unreachable(PeerId peer) =>
        new(ClusterErrorKind.Unavailable, $"failed to dial {peer}: no addresses");
}
