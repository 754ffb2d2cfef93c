using Cluster.Hosting.Workers;
using Libp2p;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.Peering;

/// <summary>
/// Client and server of <c>/cluster-micro/shared-identity/1.0.0</c>: informs two machines that use the same identity of each other. They may never meet, but
/// a third peer is connected to both. The message is the address of the other machine, length-prefixed; there is no response. v1.1.6 does not support the
/// protocol, so its log stays silent.
/// </summary>
internal sealed class SharedIdentityProtocol : IHostObserver, IAsyncDisposable
{
    /// <summary>Name of the protocol, spoken by peers of this program.</summary>
    internal const string Protocol = "/cluster-micro/shared-identity/1.0.0";

    private const int MaxAddressBytes = 1024;
    private const int MaxStreamsPerPeer = 4;
    private const int MaxNotices = 16;

    private static readonly TimeSpan NoticeTimeout = TimeSpan.FromSeconds(10);

    private readonly Libp2pHost _host;
    private readonly Action<Multiaddr> _onNotice;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stopping = new();
    private readonly IDisposable _observing;
    private readonly Lock _lock = new();
    private readonly HashSet<Task> _notices = [];

    /// <param name="host">The host.</param>
    /// <param name="onNotice">Called with the address of another machine that uses this peer's identity.</param>
    /// <param name="logger">Facility <c>cluster</c>.</param>
    internal SharedIdentityProtocol(Libp2pHost host, Action<Multiaddr> onNotice, ILogger logger)
    {
        _host = host;
        _onNotice = onNotice;
        _logger = logger;
        host.Handle(Protocol, ReceiveAsync, MaxStreamsPerPeer);
        _observing = host.Observe(this);
    }

    /// <inheritdoc/>
    public void OnIdentityShared(PeerId peer, IReadOnlyList<Multiaddr> addresses)
    {
        if (peer == _host.Id)
            return;
        foreach (var connection in _host.ConnectionsTo(peer))
        {
            if (!addresses.Contains(connection.RemoteAddress) || addresses.FirstOrDefault(address => address != connection.RemoteAddress) is not { } other)
                continue;
            lock (_lock)
            {
                _notices.RemoveWhere(static notice => notice.IsCompletedSuccessfully);
                if (!_stopping.IsCancellationRequested && _notices.Count < MaxNotices)
                    _notices.Add(Task.Run(() => SendAsync(connection, other)));
            }
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _observing.Dispose();
        _host.RemoveHandler(Protocol);
        await _stopping.CancelAsync();
        Task[] notices;
        lock (_lock)
            notices = [.. _notices];
        await Task.WhenAll(notices);
    }

    private async Task SendAsync(PeerConnection connection, Multiaddr other)
    {
        using var deadline = new Deadline(NoticeTimeout, _host.Options.Time, _stopping.Token);
        try
        {
            await using var stream = await connection.NewStreamAsync(Protocol, deadline.Token);
            stream.Output.WriteFrame(other.Bytes);
            await stream.Output.FlushAsync(deadline.Token);
            await stream.CloseWriteAsync();
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or TimeoutException)
        {
            // This peer's log names both machines in any case.
            PeeringLog.SharedIdentityNotSent(_logger, connection.RemotePeer, connection.RemoteAddress, e.Message);
        }
    }

    private async Task ReceiveAsync(PeerStream stream, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(NoticeTimeout, _host.Options.Time, cancellationToken);
        if (await stream.Input.ReadFrameBytesAsync(MaxAddressBytes, deadline.Token) is { } bytes && Multiaddr.TryFromBytes(bytes, out var other, out _))
            _onNotice(other);
        else
            stream.Reset();
    }
}
