namespace Libp2p.Hosting;

/// <summary>Waits for a direct connection to a peer.</summary>
internal sealed class DirectConnectionObserver(PeerId peer) : IHostObserver
{
    private readonly TaskCompletionSource _connected = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when the peer is connected.</summary>
    public Task Connected => _connected.Task;

    /// <inheritdoc/>
    public void OnConnected(PeerConnection connection)
    {
        if (connection.RemotePeer == peer) _connected.TrySetResult();
    }
}
