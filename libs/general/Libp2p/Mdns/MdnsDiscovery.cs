using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Libp2p.Mdns;

/// <summary>
/// Finds peers of the same service in the local network by multicast DNS and connects to them, and lets itself
/// be found.
/// </summary>
public sealed class MdnsDiscovery : IAsyncDisposable
{
    private readonly Libp2pHost _host;
    private readonly MdnsOptions _options;
    private readonly MdnsLog _log;
    private readonly MdnsResponder _responder;
    private readonly Lock _lock = new();
    private readonly Dictionary<IMulticastChannel, Task> _channels = [];
    private readonly Dictionary<(IPAddress Group, int Interface), (LocalInterface On, IMulticastChannel? Channel)> _joined = [];
    private readonly CancellationTokenSource _stopping = new();
    private readonly HashSet<PeerId> _dialling = [];
    private readonly HashSet<Task> _dials = [];
    private readonly List<Task> _running = [];
    private bool _followsInterfaces;

    private MdnsDiscovery(Libp2pHost host, MdnsOptions options, ILogger? logger)
    {
        _host = host;
        _options = options;
        _log = new MdnsLog(logger ?? NullLogger.Instance);
        _responder = new MdnsResponder(options.Service, MdnsResponder.RandomInstance(host.Options.Random));
    }

    /// <summary>Starts discovery for a host that listens. Groups that cannot be joined are logged and left out.</summary>
    public static MdnsDiscovery Start(Libp2pHost host, MdnsOptions? options = null, ILogger? logger = null)
    {
        var discovery = new MdnsDiscovery(host, options ?? new MdnsOptions(), logger);
        foreach (var group in discovery._options.Groups)
        {
            if (discovery._options.Interfaces.Count > 0) discovery.Join(group, end => UdpMulticastChannel.Join(end, discovery._options.Interfaces));
        }
        discovery._followsInterfaces = discovery._options.Interfaces.Count == 0;
        discovery.Run();
        return discovery;
    }

    /// <summary>Starts discovery over given channels.</summary>
    public static MdnsDiscovery Start(Libp2pHost host, IReadOnlyList<IMulticastChannel> channels, MdnsOptions? options = null, ILogger? logger = null)
    {
        var discovery = new MdnsDiscovery(host, options ?? new MdnsOptions(), logger);
        foreach (var channel in channels) discovery.Use(channel);
        discovery.Run();
        return discovery;
    }

    private void Run()
    {
        FollowInterfaces();
        _running.Add(AnnounceAsync());
        _running.Add(QueryAsync());
    }

    private IMulticastChannel? Join(IPAddress group, Func<IPEndPoint, IMulticastChannel> join)
    {
        try
        {
            var channel = join(new IPEndPoint(group, _options.Port));
            Use(channel);
            return channel;
        }
        catch (SocketException e)
        {
            _log.JoinFailed(group, e.Message);
            return null;
        }
    }

    private void Use(IMulticastChannel channel)
    {
        var receiving = ReceiveAsync(channel);
        lock (_lock) _channels.Add(channel, receiving);
    }

    /// <summary>Joins the groups on new interfaces, such as those of a network that came up late, and leaves those that are gone or have other addresses.</summary>
    /// <returns>Channels to close.</returns>
    private List<IMulticastChannel> FollowInterfaces()
    {
        var left = new List<IMulticastChannel>();
        if (!_followsInterfaces) return left;
        IReadOnlyList<LocalInterface> all;
        try
        {
            all = LocalInterface.All();
        }
        catch (NetworkInformationException e)
        {
            _log.ChannelFailed(e.Message);
            return left;
        }
        var present = LocalInterface.ReachedAt(all, _host.ListenAddresses);
        foreach (var (key, (on, channel)) in _joined)
        {
            if (present.Any(i => i.Index == key.Interface && i.Addresses.SequenceEqual(on.Addresses))) continue;
            // Removing while enumerating is permitted.
            _joined.Remove(key);
            if (channel is null) continue;
            lock (_lock) _channels.Remove(channel);
            left.Add(channel);
        }
        foreach (var on in present)
        {
            foreach (var group in _options.Groups)
            {
                if (_joined.ContainsKey((group, on.Index)) || !on.Addresses.Any(a => a.AddressFamily == group.AddressFamily)) continue;
                _joined.Add((group, on.Index), (on, Join(group, end => UdpMulticastChannel.Join(end, on, all))));
            }
        }
        return left;
    }

    /// <summary>The announced addresses that lead to this host from there.</summary>
    private IReadOnlyList<Multiaddr> AddressesFor(IMulticastChannel channel) => [.. _host.AnnouncedAddresses().Where(a => a.Ip is not { } ip || channel.Leads(ip))];

    private async Task AnnounceAsync()
    {
        try
        {
            ushort id = (ushort)_host.Options.Random.Next(1, 65536);
            for (int i = 0; i < 3; i++)
            {
                await SendAsync(channel => _responder.Probe(id, _host.Id, AddressesFor(channel)), compress: false);
                await Task.Delay(_options.ProbeInterval, _host.Options.Time, _stopping.Token);
            }
            for (int i = 0; i < 2; i++)
            {
                await SendAsync(channel => _responder.Announce(_host.Id, AddressesFor(channel)), compress: true);
                await Task.Delay(_options.AnnounceInterval, _host.Options.Time, _stopping.Token);
            }
        }
        catch (OperationCanceledException)
        {
            // Discovery ends.
        }
    }

    private async Task QueryAsync()
    {
        try
        {
            var wait = _options.QueryInterval;
            while (true)
            {
                var query = _responder.Query((ushort)_host.Options.Random.Next(1, 65536));
                await SendAsync(_ => query, compress: false);
                await Task.Delay(wait, _host.Options.Time, _stopping.Token);
                // Increases by a random factor of 1.5 to 2.5, so that peers do not query simultaneously.
                wait *= 1.5 + _host.Options.Random.NextDouble();
                if (wait > _options.MaxQueryInterval) wait = _options.MaxQueryInterval;
                foreach (var left in FollowInterfaces()) await left.DisposeAsync();
            }
        }
        catch (OperationCanceledException)
        {
            // Discovery ends.
        }
    }

    private async Task ReceiveAsync(IMulticastChannel channel)
    {
        var buffer = new byte[MdnsMessage.MaxPacket];
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                var (length, from) = await channel.ReceiveAsync(buffer, _stopping.Token);
                if (!MdnsMessage.TryParse(buffer.AsSpan(0, length), out var message)) continue;
                if (message.IsResponse) OnPeerFound(_responder.Read(message));
                else await HandleQueryAsync(channel, message, from);
            }
            catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
            {
                return;
            }
            catch (SocketException e)
            {
                // The error may be temporary: a rejected packet, or a network that is down.
                _log.ChannelFailed(e.Message);
                await Task.Delay(_options.AnnounceInterval, _host.Options.Time, _stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private async Task HandleQueryAsync(IMulticastChannel channel, MdnsMessage query, IPEndPoint from)
    {
        if (_responder.Answer(query, _host.Id, AddressesFor(channel)) is not { } answer) return;
        bool unicast = query.Questions.All(question => question.WantsUnicast);
        await channel.SendAsync(answer.Encode(), unicast ? from : null, _stopping.Token);
    }

    private async Task SendAsync(Func<IMulticastChannel, MdnsMessage> message, bool compress)
    {
        IMulticastChannel[] channels;
        lock (_lock) channels = [.. _channels.Keys];
        foreach (var channel in channels)
        {
            try
            {
                await channel.SendAsync(message(channel).Encode(compress), null, _stopping.Token);
            }
            catch (SocketException e)
            {
                _log.ChannelFailed(e.Message);
            }
            catch (ObjectDisposedException)
            {
                // Its interface is gone.
            }
        }
    }

    private void OnPeerFound(IReadOnlyList<Multiaddr> addresses)
    {
        foreach (var group in addresses.GroupBy(address => address.PeerId!.Value))
        {
            var peer = group.Key;
            if (peer == _host.Id)
            {
                var own = _host.AnnouncedAddresses();
                var foreign = group.Select(address => address.WithoutPeer()).ToList();
                // This host hears itself, too.
                if (!foreign.Exists(own.Contains)) _host.ReportSharedIdentity(peer, foreign);
                continue;
            }
            if (_host.IsConnected(peer)) continue;
            // A peer that is dialled is noted when the dial succeeds: it may be of another private network.
            if (!_options.Dial) _host.Peerstore.AddAddresses(peer, group.Select(address => address.WithoutPeer()), AddressTtl.Temporary);
            lock (_dialling)
            {
                // Any host in the local network can announce any number of peers.
                if (!_options.Dial || _dialling.Count >= _options.MaxDials || !_dialling.Add(peer)) continue;
                _dials.RemoveWhere(dial => dial.IsCompletedSuccessfully);
                _dials.Add(Task.Run(() => DialAsync(peer, [.. group.Select(address => address.WithoutPeer())])));
            }
        }
    }

    private async Task DialAsync(PeerId peer, IReadOnlyList<Multiaddr> addresses)
    {
        _log.Found(peer);
        try
        {
            using var limit = new CancellationTokenSource(_options.DialTimeout, _host.Options.Time);
            using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, _stopping.Token);
            await _host.DialAsync(peer, addresses, both.Token);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or ObjectDisposedException)
        {
            _log.DialFailed(peer, e.Message);
        }
        finally
        {
            lock (_dialling) _dialling.Remove(peer);
        }
    }

    /// <summary>Announces the end of this instance (TTL 0) and stops discovery.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_stopping.IsCancellationRequested) return;
        await SendAsync(channel => _responder.Announce(_host.Id, AddressesFor(channel), ending: true), compress: false);
        await _stopping.CancelAsync();
        await Task.WhenAll(_running);
        await Task.WhenAll(_channels.Values);
        foreach (var channel in _channels.Keys) await channel.DisposeAsync();
        Task[] open;
        lock (_dialling) open = [.. _dials];
        await Task.WhenAll(open);
    }
}
