using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Cluster.Model;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using KuboRpc;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Adder;

/// <summary>
/// Sends the blocks of an add to the IPFS daemons of several peers: to the local one directly, to the others through consensus. The slowest peer
/// limits the speed. Failed peers, and those that stop while others go on, are skipped. The add continues until all have failed.
/// </summary>
internal sealed class BlockStreamer : IAsyncDisposable
{
    /// <summary>Error text of v1.1.6 if all peers have failed.</summary>
    public const string AllFailed = "failed to put block on all destinations";

    /// <summary>Time that a peer without progress can hold up the others. Consensus gives up single peers of its stream earlier.</summary>
    public static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The same at the end, after another peer has stored everything. Consensus gives up single peers earlier here, too.</summary>
    public static readonly TimeSpan LagTimeout = TimeSpan.FromSeconds(15);

    // A small add reports the failure of all peers at its end, a larger one immediately.
    private const long EarlyFailureBytes = 4 * 1024 * 1024;

    private const int MaxNamedPeers = 3;

    private static readonly TimeSpan AbortTimeout = TimeSpan.FromSeconds(15);

    private readonly List<BlockDestination> _destinations = [];
    private readonly ByteString _uploadId = ByteString.CopyFrom(Guid.NewGuid().ToByteArray());
    private readonly ServiceClients _client;
    private readonly ByteString _localPeer;
    private readonly PinsetMark? _pinset;
    private readonly ILogger _logger;
    private long _sentBytes;
    private bool _isCommitted;

    private BlockStreamer(ServiceClients client, ByteString localPeer, PinsetMark? pinset, IReadOnlyList<ByteString> peers, ILogger logger)
    {
        _client = client;
        _localPeer = localPeer;
        _pinset = pinset;
        _logger = logger;
        Peers = peers;
    }

    /// <summary>Peers to which the blocks are sent.</summary>
    public IReadOnlyList<ByteString> Peers { get; }

    /// <summary>Peers that have pinned the blocks.</summary>
    public IReadOnlyList<ByteString> PinnedPeers => [.. _destinations.SelectMany(stream => stream.PinnedPeers).Except(Failures.Select(failure => failure.Peer))];

    /// <summary>Peers that have failed, with the reason.</summary>
    public IReadOnlyList<(ByteString Peer, DestinationError Error)> Failures => [.. _destinations.SelectMany(stream => stream.Failures)];

    /// <summary>The cause of an add that fails for these failures.</summary>
    public ErrorCause FailureCause => DestinationError.ChooseCause(Failures.Select(failure => failure.Error));

    /// <summary>Opens one stream to the local IPFS daemon and one for all other peers.</summary>
    /// <param name="peer">Clients of the services.</param>
    /// <param name="localPeer">ID of the local peer.</param>
    /// <param name="pinset">The mark that came with the allocation; null if consensus is of an earlier release.</param>
    /// <param name="peers">Peers that receive the blocks.</param>
    /// <param name="logger">Logger of the facility <c>adder</c>.</param>
    /// <param name="cancellationToken">Cancels the streams when the client disconnects.</param>
    public static async ValueTask<BlockStreamer> OpenAsync(
        ServiceClients peer, ByteString localPeer, PinsetMark? pinset, IReadOnlyList<ByteString> peers, ILogger logger,
        CancellationToken cancellationToken)
    {
        var streamer = new BlockStreamer(peer, localPeer, pinset, [.. peers.Distinct()], logger);
        if (peers.Contains(localPeer))
        {
            streamer._destinations.Add(peer.LocalIpfs is { } daemon && await daemon.CanImportAsync(cancellationToken).ConfigureAwait(false)
                ? new ImportStream(daemon, localPeer)
                : new LocalBlockStream(peer, localPeer));
        }

        ByteString[] others = [.. peers.Where(id => id != localPeer).Distinct()];
        if (others.Length > 0) streamer._destinations.Add(new RemoteBlockStream(peer, others));
        foreach (BlockDestination destination in streamer._destinations) destination.Start(cancellationToken);
        return streamer;
    }

    /// <summary>Queues a block, and releases it when it is sent. Waits while the peers are busy.</summary>
    public async ValueTask PutAsync(SharedBlock block, CancellationToken cancellationToken)
    {
        try
        {
            foreach (BlockDestination destination in _destinations)
            {
                if (!destination.HasActivePeer) continue;
                block.Retain();
                ValueTask putting = destination.PutAsync(block, cancellationToken);
                if (putting.IsCompletedSuccessfully) continue;
                // A long upload pins its blocks every few minutes.
                await WaitAsync(destination, putting.AsTask(), StallTimeout + KuboClient.GetPinningTime(_sentBytes), IsActive, cancellationToken).ConfigureAwait(false);
            }

            _sentBytes += block.Data.Length;
        }
        finally
        {
            block.Release();
        }

        if (_sentBytes > EarlyFailureBytes) ThrowIfAllFailed();
    }

    /// <summary>Waits until all blocks are stored and pinned. Failed peers are logged.</summary>
    /// <param name="roots">The roots of the blocks.</param>
    /// <param name="pinning">The way in which the peers keep them.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="AddException">All peers have failed.</exception>
    public async ValueTask FinishAsync(IReadOnlyList<Cid> roots, UploadPinning pinning, CancellationToken cancellationToken)
    {
        _client.OpenUploads.Add(_uploadId);
        var end = new UploadEnd { UploadId = _uploadId, Sender = _localPeer, SenderPinset = _pinset, Pinning = pinning, Roots = { roots.Select(root => root.ToByteString()) } };
        (BlockDestination Destination, Task Task)[] finishing = [.. _destinations.Select(destination => (destination, destination.FinishAsync(end, cancellationToken)))];
        TimeSpan limit = LagTimeout + KuboClient.GetPinningTime(_sentBytes, roots.Count);
        foreach ((BlockDestination destination, Task task) in finishing)
            await WaitAsync(destination, task, limit, other => finishing.Any(f => f.Destination == other && f.Task.IsCompletedSuccessfully) && other.HasActivePeer, cancellationToken).ConfigureAwait(false);
        foreach ((ByteString failed, DestinationError error) in Failures)
            GatewayLog.DestinationFailed(_logger, System.Text.Encoding.ASCII.GetString(PeerIdTextCache.GetText(failed.Span)), error.Reason);
        ThrowIfAllFailed();
    }

    /// <summary>Lets the peers keep their pins.</summary>
    public void MarkCommitted() => _isCommitted = true;

    /// <summary>Ends the streams, and has the peers remove their pins unless the upload was committed.</summary>
    public async ValueTask DisposeAsync()
    {
        _client.OpenUploads.Remove(_uploadId);
        foreach (BlockDestination destination in _destinations) await destination.DisposeAsync().ConfigureAwait(false);
        if (!_isCommitted) await Task.WhenAll(_destinations.SelectMany(stream => stream.PinnedPeers).Select(AbortAsync)).ConfigureAwait(false);
    }

    private async Task AbortAsync(ByteString destination)
    {
        // Without the client's token: its leaving may be the reason.
        var options = new CallOptions(deadline: _client.Time.GetUtcNow().UtcDateTime + AbortTimeout);
        try
        {
            await (destination == _localPeer
                ? _client.Connector.AbortUploadAsync(new AbortUploadRequest { UploadId = _uploadId }, options)
                : _client.Network.AbortUploadAsync(new PeerAbortUploadRequest { Peer = destination, UploadId = _uploadId }, options)).ConfigureAwait(false);
        }
        catch (RpcException error)
        {
            GatewayLog.AbortFailed(_logger, destination.ToPeerId().ToString(), error.Status.Detail);
        }
    }

    private static bool IsActive(BlockDestination destination) => destination.HasActivePeer;

    /// <summary>Waits for a destination. Gives it up after a time without progress, if there is another one that does not need it.</summary>
    private async Task WaitAsync(BlockDestination destination, Task task, TimeSpan limit, Func<BlockDestination, bool> goesOn, CancellationToken cancellationToken)
    {
        while (!task.IsCompleted)
        {
            try
            {
                await task.WaitAsync(limit, _client.Time, cancellationToken).ConfigureAwait(false);
            }
            catch (TimeoutException)
            {
                // The task can complete between the timeout and this line.
                if (!task.IsCompleted && _destinations.Exists(other => other != destination && goesOn(other)))
                    await destination.AbandonAsync($"no progress for {limit.TotalSeconds:0} s").ConfigureAwait(false);
            }
        }

        await task.ConfigureAwait(false);
    }

    private void ThrowIfAllFailed()
    {
        if (_destinations.Exists(destination => destination.HasActivePeer)) return;
        ErrorCause cause = FailureCause;
        string[] reasons = [.. Failures.Where(failure => failure.Error.Cause == cause).Select(failure => failure.Error.Reason)];
        string text = cause switch
        {
            ErrorCause.CopyNotHealed => $"{AllFailed}: {reasons[0]}",
            ErrorCause.PeerFull => $"{AllFailed}: {string.Join("; ", reasons.Take(MaxNamedPeers))}",
            ErrorCause.DiskFull => $"{AllFailed}: the disk of the IPFS daemon is full: {reasons[0]}",
            _ => AllFailed,
        };
        throw new AddException(text) { Cause = cause };
    }
}
