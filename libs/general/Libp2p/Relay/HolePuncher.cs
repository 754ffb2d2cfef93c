using System.Buffers;
using System.Net;
using Libp2p.Hosting;
using Libp2p.Wire;

namespace Libp2p.Relay;

/// <summary>A message of DCUtR: the sender's addresses, or the signal to dial now.</summary>
/// <param name="IsSync">Whether it is the signal.</param>
/// <param name="Addresses">The addresses.</param>
public sealed record HolePunchMessage(bool IsSync, IReadOnlyList<Multiaddr> Addresses)
{
    private const int MaxAddresses = 32;
    private const ulong Connect = 100;
    private const ulong Sync = 300;

    /// <summary>The protobuf, without its length.</summary>
    public byte[] Encode()
    {
        var output = new ArrayBufferWriter<byte>();
        var writer = new ProtoWriter(output);
        writer.Varint(1, IsSync ? Sync : Connect);
        foreach (var address in Addresses) writer.Bytes(2, address.Bytes);
        return output.WrittenSpan.ToArray();
    }

    /// <summary>Reads the protobuf; null if it is none.</summary>
    public static HolePunchMessage? Parse(ReadOnlySpan<byte> bytes)
    {
        ulong type = 0;
        var addresses = new List<Multiaddr>();
        var reader = new ProtoReader(bytes);
        while (reader.Next(out int field))
        {
            if (field == 1 && reader.Wire == WireType.Varint) type = reader.Varint();
            else if (field != 2 || reader.Wire != WireType.Bytes) reader.Skip();
            else if (Multiaddr.TryFromBytes(reader.Bytes(), out var address, out _) && addresses.Count < MaxAddresses) addresses.Add(address);
        }
        return reader.Malformed || type is not (Connect or Sync) ? null : new HolePunchMessage(type == Sync, addresses);
    }
}

/// <summary>
/// Replaces a relayed connection by a direct one (DCUtR): both sides dial at the same moment, so that each router takes the other's packets for answers. The
/// side that was dialled through the relay begins. Each attempt uses a port of its own if the routers keep port numbers: they remember a failed attempt for minutes,
/// such as an ordinary dial from the listen port, and refuse the next one between the same ports as a part of it.
/// </summary>
internal sealed class HolePuncher(Libp2pHost host, HostLog log)
{
    public const string Protocol = "/libp2p/dcutr";

    private const int MaxMessage = 4096;
    private const int Attempts = 3;
    private const int FirstDynamicPort = 49152;
    private static readonly TimeSpan StreamTimeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan DialTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Enough for an ordinary dial, if no router drops it. A router that does lets it run into its timeout.</summary>
    private static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(500);

    /// <summary>Answers the other side and dials at its signal.</summary>
    public async Task HandleAsync(PeerStream stream, CancellationToken cancellationToken)
    {
        var connection = stream.Connection;
        if (!connection.IsRelayed || connection.IsInbound)
        {
            stream.Reset();
            return;
        }
        IReadOnlyList<Multiaddr> addresses;
        var (port, own) = ChoosePort();
        using (var limit = new CancellationTokenSource(StreamTimeout, host.Options.Time))
        using (var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken))
        {
            addresses = (await ReceiveAsync(stream, sync: false, both.Token)).Addresses;
            await SendAsync(stream, new HolePunchMessage(false, own), both.Token);
            await ReceiveAsync(stream, sync: true, both.Token);
        }
        await PunchAsync(connection.RemotePeer, addresses, port, client: true, cancellationToken);
        host.Reachability.Punched(isInitiator: false, 1, own, addresses, DirectAddressOf(connection.RemotePeer));
    }

    /// <summary>Tries to reach the peer of an inbound relayed connection directly.</summary>
    public async Task BeginAsync(PeerConnection relayed, CancellationToken cancellationToken)
    {
        var peer = relayed.RemotePeer;
        using var race = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var dial = TryDialAsync(peer, race.Token);
        try
        {
            await Task.WhenAny(dial, Task.Delay(HeadStart, host.Options.Time, cancellationToken));
            for (int i = 1; i <= Attempts && relayed.IsOpen && DirectAddressOf(peer) is null; i++)
            {
                var (port, own) = ChoosePort();
                var (addresses, roundTrip) = await AgreeAsync(relayed, own, cancellationToken);
                // The signal needs half a round trip to get there.
                await Task.Delay(roundTrip / 2, host.Options.Time, cancellationToken);
                // At last with changed sides, because some older peers have them the other way round.
                bool reached = await PunchAsync(peer, addresses, port, client: i == Attempts, cancellationToken);
                if (reached || i == Attempts) host.Reachability.Punched(isInitiator: true, i, own, addresses, DirectAddressOf(peer));
                if (reached) return;
            }
        }
        catch (Exception e) when (e is IOException or TimeoutException or OperationCanceledException)
        {
            log.HolePunchFailed(peer, e.Message);
        }
        finally
        {
            await race.CancelAsync();
            await dial;
        }
    }

    private async Task<bool> TryDialAsync(PeerId peer, CancellationToken cancellationToken)
    {
        var direct = host.Peerstore.Addresses(peer).Where(a => a.IsPublic && !CircuitTransport.IsRelayed(a)).ToList();
        if (direct.Count == 0) return false;
        using var limit = new CancellationTokenSource(host.Options.DialTimeout, host.Options.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        return await host.PunchAsync(peer, direct, client: true, dial: null, both.Token);
    }

    private async Task<(IReadOnlyList<Multiaddr> Addresses, TimeSpan RoundTrip)> AgreeAsync(PeerConnection relayed, Multiaddr[] own, CancellationToken cancellationToken)
    {
        using var limit = new CancellationTokenSource(StreamTimeout, host.Options.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        await using var stream = await relayed.NewStreamAsync(Protocol, both.Token);
        long started = host.Options.Time.GetTimestamp();
        await SendAsync(stream, new HolePunchMessage(false, own), both.Token);
        var answer = await ReceiveAsync(stream, sync: false, both.Token);
        var roundTrip = host.Options.Time.GetElapsedTime(started);
        await SendAsync(stream, new HolePunchMessage(true, []), both.Token);
        return (answer.Addresses, roundTrip);
    }

    private async Task<bool> PunchAsync(PeerId peer, IReadOnlyList<Multiaddr> addresses, int? port, bool client, CancellationToken cancellationToken)
    {
        using var limit = new CancellationTokenSource(DialTimeout, host.Options.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        bool reached = await host.PunchAsync(
            peer, [.. addresses.Where(a => a.IsPublic && !CircuitTransport.IsRelayed(a))], client,
            (transport, address, token) => port is { } number ? transport.DialFromPortAsync(address, number, token) : transport.DialAsync(address, token), both.Token);
        if (reached) log.HolePunched(peer);
        return reached;
    }

    /// <summary>Returns a port to dial from, null for the listen port, and the addresses at which routers let answers to it in.</summary>
    private (int? Port, Multiaddr[] Own) ChoosePort()
    {
        var outer = host.PortKeepingAddresses;
        if (outer.Count == 0) return (null, [.. host.AnnouncedAddresses().Where(a => a.IsPublic && !CircuitTransport.IsRelayed(a))]);
        int port = host.Options.Random.Next(FirstDynamicPort, IPEndPoint.MaxPort + 1);
        return (port, [.. outer.Select(ip => Multiaddr.FromEndPoint(new IPEndPoint(ip, port)))]);
    }

    private Multiaddr? DirectAddressOf(PeerId peer) =>
        host.ConnectionsTo(peer).FirstOrDefault(c => c.IsOpen && !c.IsRelayed)?.RemoteAddress;

    private static async Task SendAsync(PeerStream stream, HolePunchMessage message, CancellationToken cancellationToken)
    {
        stream.Output.WriteFrame(message.Encode());
        await stream.Output.FlushAsync(cancellationToken);
    }

    private static async Task<HolePunchMessage> ReceiveAsync(PeerStream stream, bool sync, CancellationToken cancellationToken)
    {
        var message = await stream.Input.ReadFrameBytesAsync(MaxMessage, cancellationToken) is { } frame ? HolePunchMessage.Parse(frame) : null;
        return message is not null && message.IsSync == sync ? message : throw new FrameException("The peer does not follow the hole punching protocol.");
    }
}
