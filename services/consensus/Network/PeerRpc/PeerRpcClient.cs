using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Cluster.Hosting.Workers;
using GoRpc;
using GoRpc.Msgpack;
using Libp2p;
using Libp2p.Transfers;

namespace Cluster.Consensus.PeerRpc;

/// <summary>Limits of the calls that this peer makes on others.</summary>
public sealed record PeerRpcClientOptions
{
    /// <summary>Timeout of a single call, including the dial and the wait for a free slot.</summary>
    public TimeSpan Call { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>Longest silence within a list, the dial included; the whole has no limit.</summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>
    /// The same for lists that the peer collects before it sends the first item, as v1.1.6 does: that takes minutes with a million pins. The keep-alive of the
    /// connection notices a dead peer much sooner.
    /// </summary>
    public TimeSpan CollectTimeout { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>Maximum number of concurrent single calls to one peer; further ones wait until their deadline.</summary>
    public int CallsPerPeer { get; init; } = 64;

    /// <summary>Maximum number of concurrent lists to one peer, and of block streams unless it announces more; further ones wait.</summary>
    public int StreamsPerPeer { get; init; } = 64;
}

/// <summary>Calls methods of other peers: one stream per call, with deadlines, limited concurrency, and errors in v1.1.6's wording.</summary>
internal sealed class PeerRpcClient(Libp2pHost host, TimeProvider clock, PeerRpcClientOptions limits)
{
    /// <summary>The protocol of all calls.</summary>
    internal const string Protocol = "/ipfscluster/1.0/rpc";

    /// <summary>The same calls, at a peer that takes the roots at the end of a block stream and pins them.</summary>
    internal const string UploadProtocol = "/cluster-micro/uploads/1.0.0";

    private static readonly string[] Protocols = [Protocol];
    private static readonly string[] UploadProtocols = [UploadProtocol, Protocol];

    private readonly ConcurrentDictionary<PeerId, PeerConcurrency> _gates = new();

    /// <summary>A peer that announces another number after a restart gets another gate.</summary>
    private readonly ConcurrentDictionary<(PeerId Peer, int Limit), SemaphoreSlim> _uploadGates = new();

    internal Libp2pHost Host => host;

    internal PeerRpcClientOptions Limits => limits;

    /// <summary>Calls a method with one argument and one reply.</summary>
    /// <param name="peer">The peer.</param>
    /// <param name="id">The method.</param>
    /// <param name="argument">Writes the argument.</param>
    /// <param name="decode">Reads the reply.</param>
    /// <param name="deadline">Timeout; null for the default.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="ClusterException">The peer cannot be reached, does not respond in time, or responds with an error.</exception>
    internal async ValueTask<TReply> CallAsync<TReply>(
        PeerId peer, ServiceId id, Action<MsgpackWriter> argument, Decode<TReply> decode, TimeSpan? deadline, CancellationToken cancellationToken)
    {
        using var either = new Deadline(deadline ?? limits.Call, clock, cancellationToken);
        var gate = GateOf(peer).Calls;
        var entered = false;
        try
        {
            await gate.WaitAsync(either.Token);
            entered = true;
            await using var stream = await host.NewStreamAsync(peer, Protocols, either.Token);
            stream.Class = TrafficClass.Control;
            return await RpcClient.CallAsync(stream, id, argument, decode, either.Token);
        }
        catch (Exception e)
        {
            // Cancellation by the caller takes precedence over errors caused by it.
            cancellationToken.ThrowIfCancellationRequested();
            throw PeerRpcErrors.ToClusterException(e);
        }
        finally
        {
            if (entered)
                gate.Release();
        }
    }

    /// <summary>Calls a method that waits for a transfer at the other peer. It has a <see cref="TransferWatch"/> in place of a deadline.</summary>
    /// <exception cref="ClusterException">The peer cannot be reached, is silent or stuck, or responds with an error.</exception>
    internal async ValueTask<TReply> CallWatchedAsync<TReply>(
        PeerId peer, ServiceId id, Action<MsgpackWriter> argument, Decode<TReply> decode, CancellationToken cancellationToken)
    {
        try
        {
            await using var stream = await host.NewStreamAsync(peer, Protocols, cancellationToken);
            using var watch = stream.Watch(cancellationToken);
            return await RpcClient.CallAsync(stream, id, argument, decode, watch.Token);
        }
        catch (Exception e)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw PeerRpcErrors.ToClusterException(e);
        }
    }

    /// <summary>Calls a method with a list of replies, in batches.</summary>
    /// <param name="peer">The peer.</param>
    /// <param name="id">The method.</param>
    /// <param name="argument">Writes the argument; null for none.</param>
    /// <param name="collector">Receives the replies.</param>
    /// <param name="silence">Timeout between replies; null for the default.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="ClusterException">The peer cannot be reached, sends nothing for too long, or ends with an error.</exception>
    internal async IAsyncEnumerable<TBatch> ListAsync<TBatch>(
        PeerId peer, ServiceId id, Action<MsgpackWriter>? argument, IReplyCollector<TBatch> collector, TimeSpan? silence,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var gate = GateOf(peer).Streams;
        var stream = await OpenAsync(peer, Protocols, gate, limits.IdleTimeout, cancellationToken);
        var ended = false;
        try
        {
            await using var batches = ServerStreamingCall.CallAsync(stream, id, argument, collector, silence ?? limits.IdleTimeout, clock, cancellationToken)
                .GetAsyncEnumerator(cancellationToken);
            while (await NextAsync(batches, cancellationToken))
                yield return batches.Current;
            ended = true;
        }
        finally
        {
            if (!ended)
                stream.Reset();
            try
            {
                await stream.DisposeAsync();
            }
            finally
            {
                gate.Release();
            }
        }
    }

    /// <summary>Opens a stream for blocks; disposing it frees the slot. The wait for a slot has no limit: its holders move, or fail by their watches.</summary>
    /// <exception cref="ClusterException">The peer cannot be reached.</exception>
    internal async ValueTask<LeasedStream> OpenUploadAsync(PeerId peer, CancellationToken cancellationToken)
    {
        var limit = UploadStreams.Find(host.Peerstore.Protocols(peer)) ?? limits.StreamsPerPeer;
        var gate = _uploadGates.GetOrAdd((peer, limit), static key => new(key.Limit));
        return new LeasedStream(await OpenAsync(peer, UploadProtocols, gate, Timeout.InfiniteTimeSpan, cancellationToken), gate);
    }

    private async ValueTask<PeerStream> OpenAsync(PeerId peer, string[] protocols, SemaphoreSlim gate, TimeSpan deadline, CancellationToken cancellationToken)
    {
        using var either = new Deadline(deadline, clock, cancellationToken);
        var entered = false;
        try
        {
            await gate.WaitAsync(either.Token);
            entered = true;
            return await host.NewStreamAsync(peer, protocols, either.Token);
        }
        catch (Exception e)
        {
            if (entered)
                gate.Release();
            cancellationToken.ThrowIfCancellationRequested();
            throw PeerRpcErrors.ToClusterException(e);
        }
    }

    private static async ValueTask<bool> NextAsync<TBatch>(IAsyncEnumerator<TBatch> batches, CancellationToken cancellationToken)
    {
        try
        {
            return await batches.MoveNextAsync();
        }
        catch (Exception e)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw PeerRpcErrors.ToClusterException(e);
        }
    }

    private PeerConcurrency GateOf(PeerId peer) =>
        _gates.GetOrAdd(peer, static (_, l) => new PeerConcurrency(new(l.CallsPerPeer), new(l.StreamsPerPeer)), limits);

    private sealed record PeerConcurrency(SemaphoreSlim Calls, SemaphoreSlim Streams);

    /// <summary>A stream and its place among those to its peer.</summary>
    internal sealed class LeasedStream(PeerStream stream, SemaphoreSlim gate) : IAsyncDisposable
    {
        public PeerStream Stream => stream;

        public async ValueTask DisposeAsync()
        {
            try
            {
                await stream.DisposeAsync();
            }
            finally
            {
                gate.Release();
            }
        }
    }
}
