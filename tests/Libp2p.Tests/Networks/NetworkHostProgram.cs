using System.Diagnostics;
using Libp2p.AutoNat;
using Libp2p.Hosting;
using Libp2p.Kademlia;
using Libp2p.Mdns;
using Libp2p.Relay;

namespace Libp2p.Tests.Networks;

/// <summary>
/// The program of a <see cref="NetworkHost"/>. Options: <c>listen=ADDRESS</c>, <c>key=N</c> for a fixed identity, <c>dht</c>, <c>wan</c> for the public
/// DHT, <c>autonat</c>, <c>mdns</c>, <c>relay</c>
/// to relay for others, <c>map</c> for port mapping, <c>patient=FACTOR</c> for longer time limits. With <c>natpmp=ADDRESS</c> it is
/// a <see cref="NatPmpRouter"/> instead, with <c>upnp=OWN,ADDRESS</c> an <see cref="UpnpRouter"/>. It prints its
/// peer id, and then an answer for each command that it reads.
/// </summary>
internal static class NetworkHostProgram
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(100);
    private static readonly CapturingLogger Log = new();

    public static int Main(string[] args)
    {
        if (TestRunner.IsCalledWith(args)) return TestRunner.Run(args);
        RunAsync(args).GetAwaiter().GetResult();
        return 0;
    }

    private static async Task RunAsync(string[] options)
    {
        string? Value(string name) => options.FirstOrDefault(o => o.StartsWith(name + "=", StringComparison.Ordinal))?[(name.Length + 1)..];
        if (Value("natpmp") is { } external)
        {
            await NatPmpRouter.RunAsync(System.Net.IPAddress.Parse(external));
            return;
        }
        if (Value("upnp") is { } ends)
        {
            await UpnpRouter.RunAsync(System.Net.IPAddress.Parse(ends.Split(',')[0]), System.Net.IPAddress.Parse(ends.Split(',')[1]));
            return;
        }
        await using var host = new Libp2pHost(new HostOptions
        {
            Key = Value("key") is { } seed ? PrivateKey.FromEd25519Seed([byte.Parse(seed), .. new byte[31]]) : PrivateKey.GenerateEd25519(),
            Listen = [Multiaddr.Parse(Value("listen") ?? "/ip4/0.0.0.0/tcp/9096")],
            Secret = TestHosts.Secret,
            DialTimeout = TimeSpan.FromSeconds(10),
            // Longer timers keep a busy machine within the product's limits.
            Time = Value("patient") is { } factor ? new RetimedTimeProvider(due => due * byte.Parse(factor)) : TimeProvider.System,
            Relay = true,
            PortMapping = options.Contains("map"),
        }, Log);
        await using var dht = options.Contains("dht") ? new KademliaDht(host) : options.Contains("wan") ? new KademliaDht(host, KademliaOptions.Wan) : null;
        using var relay = options.Contains("relay") ? new RelayService(host) : null;
        using var autoNat = options.Contains("autonat") ? new AutoNatService(host) : null;
        if (dht is not null) host.FindPeer = dht.FindPeerAsync;
        await host.StartAsync();
        await using var discovery = options.Contains("mdns") ? MdnsDiscovery.Start(host) : null;
        Console.WriteLine(host.Id);
        while (Console.ReadLine() is { } line)
        {
            string[] words = line.Split(' ');
            Console.WriteLine(await AnswerAsync(host, dht, words[0], words.ElementAtOrDefault(1) ?? ""));
        }
    }

    private static async Task<string> AnswerAsync(Libp2pHost host, KademliaDht? dht, string command, string argument)
    {
        try
        {
            switch (command)
            {
                // Connects to an address, or to a peer whose addresses are known or found.
                case "dial":
                    var connection = argument.StartsWith('/') ? await host.DialAsync(Multiaddr.Parse(argument)) : await host.DialAsync(PeerId.Parse(argument));
                    await connection.Identified;
                    return connection.RemoteAddress.ToString();
                // Waits until the host announces an address.
                case "announces":
                    return await UntilAsync(() => host.AnnouncedAddresses().Contains(Multiaddr.Parse(argument))) ? "yes" : string.Join(' ', host.AnnouncedAddresses());
                case "conceals":
                    return await UntilAsync(() => !host.AnnouncedAddresses().Contains(Multiaddr.Parse(argument))) ? "yes" : "no";
                // Waits until a peer is connected, and says from where.
                case "connected":
                    return await UntilAsync(() => host.IsConnected(PeerId.Parse(argument))) ? host.ConnectionsTo(PeerId.Parse(argument))[0].RemoteAddress.ToString() : "no";
                // Waits until a peer serves the DHT.
                case "routes":
                    return await UntilAsync(() => dht!.Peers.Contains(PeerId.Parse(argument))) ? "yes" : "no";
                // Asks a peer whether it can dial back.
                case "autonat":
                    return await AskAutoNatAsync(host, PeerId.Parse(argument));
                // Waits until hole punching is counted as successful.
                case "punched":
                    return await UntilAsync(() => host.Reachability.HolePunches.Any(p => p.Key.IsInitiator == (argument == "initiator") && p.Key is { Outcome: HolePunchOutcome.Success, IpVersion: 4 })) ? "yes" : "no";
                case "log":
                    return Log.ToString().Replace("\n", " | ", StringComparison.Ordinal);
                case "apart":
                    return await UntilAsync(() => !host.IsConnected(PeerId.Parse(argument))) ? "yes" : "no";
                case "disconnect":
                    await host.DisconnectAsync(PeerId.Parse(argument));
                    return "done";
                // Whether the host believes that others can reach it directly.
                case "public":
                    return host.Reachability.IsPublic ? "yes" : "no";
                // Waits until the address of another peer, which ends with its id, is known.
                case "learns":
                    var address = Multiaddr.Parse(argument);
                    return await UntilAsync(() => host.Peerstore.Addresses(address.PeerId!.Value).Contains(address.WithoutPeer())) ? "yes" : "no";
                // What is known of another peer's addresses.
                case "knows":
                    return string.Join(' ', host.Peerstore.Addresses(PeerId.Parse(argument)).Select(a => a.ToString()).Order(StringComparer.Ordinal));
                default:
                    return $"{command} is no command";
            }
        }
        catch (Exception e)
        {
            return e.Message.ReplaceLineEndings(" ");
        }
    }

    private static async Task<string> AskAutoNatAsync(Libp2pHost host, PeerId peer)
    {
        await using var stream = await host.NewStreamAsync(peer, AutoNatService.Protocol);
        stream.Output.WriteFrame(new AutoNatMessage { IsDial = true, Peer = host.Id.ToBytes(), Addresses = host.AnnouncedAddresses() }.Encode());
        await stream.Output.FlushAsync();
        return await stream.Input.ReadFrameBytesAsync(4096) is { } frame && AutoNatMessage.TryParse(frame, out var answer) ? $"{answer.Status} {answer.Reached}" : "none";
    }

    private static async Task<bool> UntilAsync(Func<bool> condition)
    {
        for (var waited = Stopwatch.StartNew(); !condition(); await Task.Delay(20))
            if (waited.Elapsed > Patience) return false;
        return true;
    }
}
