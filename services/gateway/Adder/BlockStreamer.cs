using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Cluster.Hosting.Lifetime;
using Cluster.Hosting.Workers;
using Cluster.Model;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Adder;

/// <summary>The peers of an upload.</summary>
/// <param name="LocalPeer">The ID of the local peer.</param>
/// <param name="Pinset">The mark that came with the allocation.</param>
/// <param name="Peers">The peers that receive the blocks.</param>
/// <param name="Required">The number of them that the upload waits for, however slow they are.</param>
internal sealed record UploadRoute(ByteString LocalPeer, PinsetMark? Pinset, IReadOnlyList<ByteString> Peers, int Required)
{
    /// <summary>The ID by which the sender asks for the progress; empty if it does not.</summary>
    public string ProgressId { get; init; } = "";

    /// <summary>The peers of which two get a copy if they can, whatever <see cref="Required"/> is; null without that promise.</summary>
    public IReadOnlyList<ByteString>? Candidates { get; init; }

    /// <summary>Bounds the queued blocks, if they share that bound with another upload; null for a bound of their own.</summary>
    public ByteWindow? Window { get; init; }
}

/// <summary>
/// Sends the blocks of an add to the IPFS daemons of several peers: to the local one directly, to the others through consensus. The slowest peer
/// limits the speed. Peers that fail, or that <see cref="UploadPacer"/> drops, are skipped. The add continues until all have failed.
/// </summary>
internal sealed class BlockStreamer : IAsyncDisposable
{
    /// <summary>Error text of v1.1.6 if all peers have failed.</summary>
    public const string AllFailed = "failed to put block on all destinations";

    // A small add reports the failure of all peers at its end, a larger one immediately.
    private const long EarlyFailureBytes = 4 * 1024 * 1024;

    private static readonly TimeSpan AbortTimeout = TimeSpan.FromSeconds(15);

    private readonly List<BlockDestination> _destinations;
    private readonly ByteWindow _window;
    private readonly ByteString _uploadId;
    private readonly ServiceClients _client;
    private readonly ByteString _localPeer;
    private readonly PinsetMark? _pinset;
    private readonly ILogger _logger;
    private bool _isCommitted;

    private BlockStreamer(ServiceClients client, UploadRoute route, ByteString uploadId, List<BlockDestination> destinations, ILogger logger)
    {
        (_client, _localPeer, _pinset, _uploadId, _destinations, _logger) = (client, route.LocalPeer, route.Pinset, uploadId, destinations, logger);
        _window = route.Window ?? new(MemoryBudget.UploadWindowBytes);
        Peers = [.. route.Peers.Distinct()];
        Pacer = new UploadPacer(destinations, route, client.RunningUploads, client.Time);
        if (route.ProgressId.Length > 0) client.RunningUploads.Add(Pacer, CurrentCaller.Owner, route.ProgressId);
    }

    /// <summary>Follows the progress of the peers.</summary>
    public UploadPacer Pacer { get; }

    /// <summary>Peers to which the blocks are sent.</summary>
    public IReadOnlyList<ByteString> Peers { get; }

    /// <summary>The kind of record that will follow the blocks.</summary>
    public UploadKind Kind { get; set; }

    /// <summary>Peers that have pinned the blocks.</summary>
    public IReadOnlyList<ByteString> PinnedPeers => [.. _destinations.SelectMany(stream => stream.PinnedPeers).Except(Failures.Select(failure => failure.Peer))];

    /// <summary>Peers that have failed or were dropped, with the reason.</summary>
    public IReadOnlyList<(ByteString Peer, DestinationError Error)> Failures => [.. _destinations.SelectMany(stream => stream.Failures)];

    /// <summary>Opens one stream to the local IPFS daemon and one for all other peers.</summary>
    /// <param name="peer">Clients of the services.</param>
    /// <param name="route">The peers that receive the blocks.</param>
    /// <param name="logger">Logger of the facility <c>adder</c>.</param>
    /// <param name="cancellationToken">Cancels the streams when the client disconnects.</param>
    public static async ValueTask<BlockStreamer> OpenAsync(ServiceClients peer, UploadRoute route, ILogger logger, CancellationToken cancellationToken)
    {
        List<BlockDestination> destinations = [];
        ByteString uploadId = ByteString.CopyFrom(Guid.NewGuid().ToByteArray());
        if (route.Peers.Contains(route.LocalPeer))
        {
            destinations.Add(peer.LocalIpfs is { } daemon && await daemon.CanImportAsync(cancellationToken)
                ? new ImportStream(daemon, route.LocalPeer, peer.Time)
                : new LocalBlockStream(peer, route.LocalPeer));
        }

        ByteString[] others = [.. route.Peers.Where(id => id != route.LocalPeer).Distinct()];
        if (others.Length > 0) destinations.Add(new RemoteBlockStream(peer, others, uploadId, logger));
        foreach (BlockDestination destination in destinations) destination.Start(cancellationToken);
        return new BlockStreamer(peer, route, uploadId, destinations, logger);
    }

    /// <summary>Queues a block, and releases it when it is sent. Waits while the peers are busy.</summary>
    public async ValueTask PutAsync(SharedBlock block, CancellationToken cancellationToken)
    {
        block.CountIn(_window);
        try
        {
            foreach (BlockDestination destination in _destinations)
            {
                if (!destination.HasActivePeer) continue;
                block.Retain();
                await RestDuringAsync(destination.PutAsync(block, cancellationToken));
            }

            Pacer.CountBlock(block.Data.Length);
        }
        finally
        {
            block.Release();
        }

        await RestDuringAsync(_window.WaitForRoomAsync(cancellationToken));
        if (Pacer.Bytes > EarlyFailureBytes) await ThrowIfAllFailedAsync(cancellationToken);
    }

    /// <summary>Waits until all blocks are stored and pinned. Failed peers are logged.</summary>
    /// <param name="roots">The roots of the blocks.</param>
    /// <param name="pinning">The way in which the peers keep them.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="AddException">All peers have failed.</exception>
    public async ValueTask FinishAsync(IReadOnlyList<Cid> roots, UploadPinning pinning, CancellationToken cancellationToken)
    {
        _client.OpenUploads.Add(_uploadId);
        var end = new UploadEnd { UploadId = _uploadId, Sender = _localPeer, SenderPinset = _pinset, Pinning = pinning, Kind = Kind, Roots = { roots.Select(root => root.ToByteString()) } };
        Pacer.Complete(roots.Count);
        await Task.WhenAll(_destinations.Select(destination => destination.FinishAsync(end, cancellationToken)));
        foreach ((ByteString failed, DestinationError error) in Failures)
        {
            string name = System.Text.Encoding.ASCII.GetString(PeerIdTextCache.GetText(failed.Span));
            if (error == DestinationError.Dropped) GatewayLog.DestinationDropped(_logger, name);
            else GatewayLog.DestinationFailed(_logger, name, error.Reason);
        }

        await ThrowIfAllFailedAsync(cancellationToken);
    }

    /// <summary>Lets the peers keep their pins.</summary>
    public void MarkCommitted() => _isCommitted = true;

    /// <summary>Ends the streams, and has the peers remove their pins unless the upload was committed.</summary>
    public async ValueTask DisposeAsync()
    {
        _client.OpenUploads.Remove(_uploadId);
        await Pacer.DisposeAsync();
        foreach (BlockDestination destination in _destinations) await destination.DisposeAsync();
        if (!_isCommitted) await Task.WhenAll(_destinations.SelectMany(stream => stream.PinnedPeers).Select(AbortAsync));
    }

    /// <summary>Awaits the destinations. That time does not count as the sender's.</summary>
    private async ValueTask RestDuringAsync(ValueTask waiting)
    {
        if (waiting.IsCompletedSuccessfully) return;
        Pacer.Source.Rest();
        await waiting;
        Pacer.Source.Begin();
    }

    private async Task AbortAsync(ByteString destination)
    {
        // Without the client's token: its leaving may be the reason.
        var options = new CallOptions(deadline: _client.Time.GetUtcNow().UtcDateTime + AbortTimeout);
        try
        {
            await (destination == _localPeer
                ? _client.Connector.AbortUploadAsync(new AbortUploadRequest { UploadId = _uploadId }, options)
                : _client.Network.AbortUploadAsync(new PeerAbortUploadRequest { Peer = destination, UploadId = _uploadId }, options));
        }
        catch (RpcException error)
        {
            GatewayLog.AbortFailed(_logger, destination.ToPeerId().ToString(), error.Status.Detail);
        }
    }

    private async ValueTask ThrowIfAllFailedAsync(CancellationToken cancellationToken)
    {
        if (_destinations.Exists(destination => destination.HasActivePeer)) return;
        throw await FailureList.CreateErrorAsync(_client, AllFailed, ": ", Failures, cancellationToken);
    }
}
