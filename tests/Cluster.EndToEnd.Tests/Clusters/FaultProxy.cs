using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Cluster.EndToEnd.Tests.Modest;

namespace Cluster.EndToEnd.Tests.Clusters;

/// <summary>State of the link between two peers.</summary>
public enum LinkState
{
    /// <summary>They pass.</summary>
    Open,

    /// <summary>Connections break, and new ones are refused.</summary>
    Cut,

    /// <summary>Connections stay and nothing passes, as with a cable that is pulled.</summary>
    Silent,
}

/// <summary>A peer whose connections pass through a <see cref="FaultProxy"/>.</summary>
internal interface IProxiedPeer
{
    /// <summary>Loopback port on which it listens for other peers.</summary>
    int SwarmPort { get; }

    /// <summary>The process that connects to other peers; null if it does not run.</summary>
    int? NetworkProcess { get; }
}

/// <summary>
/// A TCP proxy between the peers of a cluster. Each peer announces only the address of its proxy port, so that all connections pass through it. The dialling
/// peer is determined from the process that owns the socket.
/// </summary>
internal sealed class FaultProxy : IAsyncDisposable
{
    private readonly ConcurrentDictionary<IProxiedPeer, ProxyListener> _doors = new();
    private readonly ConcurrentDictionary<ProxiedConnection, bool> _passings = new();
    private readonly ConcurrentDictionary<IProxiedPeer, SlowLink> _links = new();
    private readonly CancellationTokenSource _end = new();
    private volatile PartitionRule _rule = new([], LinkState.Open);

    /// <summary>Whether any peer will have a slow link.</summary>
    public bool HasSlowLinks { get; init; }

    /// <summary>Opens a proxy port for a peer; returns the address to announce, without <c>/p2p</c>.</summary>
    /// <param name="peer">The peer.</param>
    /// <param name="link">The link of its machine; null if it is fast.</param>
    public string AddDoor(IProxiedPeer peer, SlowLink? link = null)
    {
        if (link is not null)
            _links[peer] = link;
        var listener = new TcpListener(IPAddress.Loopback, 0);
        if (HasSlowLinks)
            SlowLink.UseSmallSegments(listener.Server);
        listener.Start();
        _doors[peer] = new ProxyListener(listener, AcceptAsync(peer, listener));
        return string.Create(CultureInfo.InvariantCulture, $"/ip4/127.0.0.1/tcp/{((IPEndPoint)listener.LocalEndpoint).Port}");
    }

    public async Task RemoveDoorAsync(IProxiedPeer peer)
    {
        if (!_doors.TryRemove(peer, out var door))
            return;
        door.Listener.Stop();
        await door.Accepting;
    }

    /// <summary>Separates a group of peers from all others.</summary>
    public void Separate(LinkState passage, params IProxiedPeer[] group)
    {
        _rule.Change();
        _rule = new PartitionRule([.. group], passage);
        // A connection that is being identified now either sees the new rule or is found here.
        Interlocked.MemoryBarrier();
        foreach (var passing in _passings.Keys)
        {
            if (_rule.Between(passing.From, passing.To) == LinkState.Cut)
                passing.Break();
        }
    }

    /// <summary>Everything passes again.</summary>
    public void Heal() => Separate(LinkState.Open);

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        foreach (var peer in _doors.Keys)
            await RemoveDoorAsync(peer);
        foreach (var passing in _passings.Keys)
            passing.Break();
        await Task.WhenAll(_passings.Keys.Select(passing => passing.Done));
        _end.Dispose();
    }

    private async Task AcceptAsync(IProxiedPeer to, TcpListener listener)
    {
        while (true)
        {
            Socket dialer;
            try
            {
                dialer = await listener.AcceptSocketAsync(_end.Token);
            }
            catch (Exception e) when (e is OperationCanceledException or SocketException or InvalidOperationException)
            {
                return; // the proxy port was removed
            }

            var passing = new ProxiedConnection(to, dialer);
            _passings[passing] = true;
            passing.Done = PassAsync(passing);
        }
    }

    private async Task PassAsync(ProxiedConnection passing)
    {
        await Task.Yield();
        using var target = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            passing.Dialer.NoDelay = true;
            passing.Target = target;
            passing.From = Owner(passing.Dialer);
            Interlocked.MemoryBarrier();
            if (passing.From is null || _rule.Between(passing.From, passing.To) == LinkState.Cut)
                return;
            var (near, far) = (_links.GetValueOrDefault(passing.From), _links.GetValueOrDefault(passing.To));
            if ((near ?? far) is { } link)
            {
                SlowLink.UseSmallSegments(target);
                passing.Dialer.ReceiveBufferSize = target.ReceiveBufferSize = link.QueueBytes;
            }

            await target.ConnectAsync(IPAddress.Loopback, passing.To.SwarmPort, _end.Token);
            await Task.WhenAll(
                PumpAsync(passing, passing.Dialer, target, [near?.Up, far?.Down]),
                PumpAsync(passing, target, passing.Dialer, [far?.Up, near?.Down]));
        }
        catch (Exception e) when (e is OperationCanceledException or SocketException or InvalidOperationException)
        {
            // One of the connections, or the proxy, was closed.
        }
        finally
        {
            passing.Break();
            _passings.TryRemove(passing, out _);
        }
    }

    private async Task PumpAsync(ProxiedConnection passing, Socket from, Socket to, SlowLink.Direction?[] links)
    {
        await using var slow = links.OfType<SlowLink.Direction>().ToArray() is [_, ..] path ? new SlowStream(from, path) : null;
        var buffer = new byte[64 << 10];
        try
        {
            while (true)
            {
                var read = await (slow?.ReceiveAsync(buffer, _end.Token) ?? from.ReceiveAsync(buffer, _end.Token));
                for (var rule = _rule; rule.Between(passing.From!, passing.To) == LinkState.Silent; rule = _rule)
                    await rule.Changed.WaitAsync(_end.Token);
                if (read == 0)
                {
                    to.Shutdown(SocketShutdown.Send);
                    return;
                }

                for (var sent = 0; sent < read;)
                    sent += await to.SendAsync(buffer.AsMemory(sent, read - sent), _end.Token);
            }
        }
        catch
        {
            passing.Break();
            throw;
        }
    }

    /// <summary>Returns the peer whose process owns the other end of an accepted connection, or null.</summary>
    private IProxiedPeer? Owner(Socket accepted)
    {
        // Kubo dials from the port on which it listens, so that port alone names no socket.
        if (SocketTable.InodeOf((IPEndPoint)accepted.RemoteEndPoint!, ((IPEndPoint)accepted.LocalEndPoint!).Port) is not { } inode)
            return null;
        foreach (var peer in _doors.Keys)
        {
            if (peer.NetworkProcess is { } pid && SocketTable.IsHeldBy(pid, inode))
                return peer;
        }

        return null;
    }

    private sealed record ProxyListener(TcpListener Listener, Task Accepting);

    /// <summary>Which peers stand apart from the others.</summary>
    private sealed class PartitionRule(HashSet<IProxiedPeer> group, LinkState passage)
    {
        private readonly TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Changed => _changed.Task;

        public LinkState Between(IProxiedPeer? from, IProxiedPeer to) =>
            from is not null && group.Contains(from) != group.Contains(to) ? passage : LinkState.Open;

        /// <summary>Signals that the rule was replaced.</summary>
        public void Change() => _changed.TrySetResult();
    }

    /// <summary>A connection through the proxy.</summary>
    private sealed class ProxiedConnection(IProxiedPeer to, Socket dialer)
    {
        public IProxiedPeer? From { get; set; }

        public IProxiedPeer To { get; } = to;

        public Socket Dialer { get; } = dialer;

        public Socket? Target { get; set; }

        public Task Done { get; set; } = Task.CompletedTask;

        public void Break()
        {
            Dialer.Dispose();
            Target?.Dispose();
        }
    }
}
