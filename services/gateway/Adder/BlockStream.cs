using System.Collections.Concurrent;
using System.Threading.Channels;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Cluster.Hosting.Clients;
using Cluster.Hosting.Workers;
using Cluster.IpfsUploads;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Adder;

/// <summary>Sends blocks to a service, which passes them to one or several IPFS daemons.</summary>
internal abstract class BlockStream(ServiceClients client, IReadOnlyList<ByteString> peers) : BlockDestination(peers)
{
    // Maximum number of queued messages; they use a few MiB.
    private const int MaxQueuedMessages = 4;

    // Limits of a message: small enough for gRPC, and large enough that its overhead does not matter.
    private const int MessageBytes = 1024 * 1024;
    private const int MessageBlocks = 256;

    private readonly Channel<Message> _messages = Channel.CreateBounded<Message>(
        new BoundedChannelOptions(MaxQueuedMessages) { FullMode = BoundedChannelFullMode.Wait, SingleReader = false, SingleWriter = true });

    private readonly ConcurrentDictionary<ByteString, long> _stored = new();
    private List<SharedBlock> _pending = [];
    private int _pendingBytes;
    private long _sent;

    protected ServiceClients Client => client;

    /// <summary>Measures the service, which stands for the destination if there is only one.</summary>
    protected DestinationMeter Meter { get; } = new(client.Time);

    /// <inheritdoc/>
    public override ValueTask PutAsync(SharedBlock block, CancellationToken cancellationToken)
    {
        _pending.Add(block);
        _pendingBytes += block.Data.Length;
        return _pendingBytes >= MessageBytes || _pending.Count >= MessageBlocks
            ? QueueAsync(null, cancellationToken)
            : ValueTask.CompletedTask;
    }

    /// <inheritdoc/>
    protected override async ValueTask CompleteAsync(UploadEnd end, CancellationToken cancellationToken)
    {
        // The end travels with the last blocks, so a small upload is one message.
        await QueueAsync(end, cancellationToken);
        _messages.Writer.TryComplete();
    }

    /// <inheritdoc/>
    protected override bool HasStoredAll(ByteString peer) =>
        _messages.Reader.Completion.IsCompleted && _sent > 0 && _stored.GetValueOrDefault(peer) >= _sent;

    /// <inheritdoc/>
    protected override void Close()
    {
        Meter.End();
        _messages.Writer.TryComplete();
        while (_messages.Reader.TryRead(out Message message)) Release(message.Blocks);
    }

    /// <inheritdoc/>
    public override async ValueTask DisposeAsync()
    {
        // The queue is not completed: the peers would take a part of the blocks for all, and pin it.
        await base.DisposeAsync();
        Release(_pending);
        _pending = [];
    }

    /// <summary>Sends all queued messages in a call.</summary>
    protected abstract Task CallAsync(CancellationTokenSource ending);

    /// <summary>Runs the call for as long as its service answers. That service judges the progress of the IPFS daemons.</summary>
    protected abstract Task WatchAsync(Func<CancellationToken, Task<bool>> call, CancellationToken cancellationToken);

    /// <summary>Records the number of blocks that a peer has stored.</summary>
    protected void AddStored(ByteString peer, uint count) => _stored.AddOrUpdate(peer, count, (_, before) => before + count);

    /// <inheritdoc/>
    protected override async Task<DestinationError?> SendAllAsync(CancellationToken cancellationToken)
    {
        try
        {
            await WatchAsync(RunCallAsync, cancellationToken);
            foreach (ByteString peer in Peers)
            {
                long count = _stored.GetValueOrDefault(peer);
                if (count < _sent) Failed(peer, new($"{count} of {_sent} blocks stored"));
            }

            return null;
        }
        catch (Exception error) when (error is RpcException or InvalidOperationException)
        {
            return DestinationError.FromException(error);
        }

        async Task<bool> RunCallAsync(CancellationToken watched)
        {
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(watched);
            await CallAsync(ending);
            return true;
        }
    }

    protected async Task DuplexAsync<TRequest, TResponse>(
        AsyncDuplexStreamingCall<TRequest, TResponse> call, Func<IEnumerable<Block>, UploadEnd?, TRequest> request, Action<TResponse> onResponse, CancellationTokenSource ending)
    {
        Task reading = ReadAsync();
        try
        {
            Meter.Rest();
            await foreach ((List<SharedBlock> blocks, UploadEnd? end) in _messages.Reader.ReadAllAsync(ending.Token))
            {
                _sent += blocks.Count;
                try
                {
                    Meter.Begin();
                    Task writing = call.RequestStream.WriteAsync(request(blocks.Select(ToMessage), end), ending.Token);

                    // A write that waits for its window can outlive the call's response.
                    if (await Task.WhenAny(writing, reading) != writing) throw new InvalidOperationException("the call has ended");
                    await writing;
                    Meter.Rest(blocks.Sum(static block => block.Data.Length));
                }
                finally
                {
                    Release(blocks);
                }
            }

            Meter.Begin();
            await call.RequestStream.CompleteAsync();
            await reading;
        }
        catch (Exception error) when (error is RpcException or InvalidOperationException)
        {
            // The response contains the reason. If it is not an error, no peer accepts blocks any more.
            ending.CancelAfter(ServiceChannels.ResponseTimeout);
            await reading;
        }

        async Task ReadAsync()
        {
            while (await call.ResponseStream.MoveNext(ending.Token)) onResponse(call.ResponseStream.Current);
        }
    }

    private static Block ToMessage(SharedBlock block) =>
        new() { Cid = UnsafeByteOperations.UnsafeWrap(block.Cid.Memory), Data = UnsafeByteOperations.UnsafeWrap(block.Data) };

    private static void Release(List<SharedBlock> blocks)
    {
        foreach (SharedBlock block in blocks) block.Release();
    }

    private async ValueTask QueueAsync(UploadEnd? end, CancellationToken cancellationToken)
    {
        List<SharedBlock> message = _pending;
        _pending = new List<SharedBlock>(message.Count);
        _pendingBytes = 0;
        bool queued = false;
        try
        {
            await _messages.Writer.WriteAsync(new Message(message, end), cancellationToken);
            queued = true;
        }
        catch (ChannelClosedException)
        {
            // The stream has failed, and the reason is recorded.
        }
        finally
        {
            if (!queued) Release(message);
        }
    }

    private readonly record struct Message(List<SharedBlock> Blocks, UploadEnd? End);
}

/// <summary>Sends blocks to the local IPFS daemon through the connector.</summary>
internal sealed class LocalBlockStream(ServiceClients client, ByteString localPeer) : BlockStream(client, [localPeer])
{
    protected override DestinationProgress GetProgress(ByteString peer) => Meter.Read();

    protected override Task WatchAsync(Func<CancellationToken, Task<bool>> call, CancellationToken cancellationToken) =>
        Client.ConnectorLiveness.WatchAsync("connector", call, Client.Time, cancellationToken);

    protected override async Task CallAsync(CancellationTokenSource ending)
    {
        using AsyncDuplexStreamingCall<PutBlocksRequest, PutBlocksResponse> call = Client.Connector.PutBlocks(cancellationToken: ending.Token);
        await DuplexAsync(
            call,
            static (blocks, end) =>
            {
                var request = new PutBlocksRequest { End = end };
                request.Blocks.Add(blocks);
                return request;
            },
            response =>
            {
                AddStored(Peers[0], response.Written);
                if (response.Pinned) MarkPinned(Peers[0]);
            },
            ending);
    }
}

/// <summary>Sends blocks to the IPFS daemons of other peers through consensus, which distributes them.</summary>
internal sealed class RemoteBlockStream(ServiceClients client, IReadOnlyList<ByteString> peers, ByteString uploadId, ILogger logger)
    : BlockStream(client, peers)
{
    private readonly ConcurrentDictionary<ByteString, DestinationProgress> _progress = new();

    protected override DestinationProgress? GetProgress(ByteString peer) => _progress.GetValueOrDefault(peer);

    protected override Task WatchAsync(Func<CancellationToken, Task<bool>> call, CancellationToken cancellationToken) =>
        Client.ConsensusLiveness.WatchAsync("consensus", call, Client.Time, cancellationToken);

    protected override async Task DropOneAsync(ByteString peer)
    {
        try
        {
            var request = new DropDestinationRequest { UploadId = uploadId, Peer = peer };
            await Client.ConsensusLiveness.WatchAsync(
                "consensus", token => Client.Network.DropDestinationAsync(request, null, null, token).ResponseAsync, Client.Time,
                CancellationToken.None);
        }
        catch (RpcException error)
        {
            // The stream has the same service, so it fails as well.
            GatewayLog.DestinationFailed(logger, peer.ToPeerId().ToString(), error.Status.Detail);
        }
    }

    protected override async Task CallAsync(CancellationTokenSource ending)
    {
        using AsyncDuplexStreamingCall<NetworkPutBlocksRequest, NetworkPutBlocksResponse> call =
            Client.Network.PutBlocks(cancellationToken: ending.Token);
        bool first = true;
        await DuplexAsync(
            call,
            (blocks, end) =>
            {
                var request = new NetworkPutBlocksRequest { End = end };
                if (first) request.Peers.Add(Peers);
                if (first) request.UploadId = uploadId;
                first = false;
                request.Blocks.Add(blocks);
                return request;
            },
            response =>
            {
                foreach (NetworkPutBlocksResponse.Types.Destination destination in response.Destinations)
                {
                    AddStored(destination.Peer, destination.Written);
                    if (destination.Pinned) MarkPinned(destination.Peer);
                    if (destination.Error is { } error) Failed(destination.Peer, DestinationError.FromMessage(error));
                    if (destination.Progress is { } progress) _progress[destination.Peer] = progress;
                }
            },
            ending);
    }
}
