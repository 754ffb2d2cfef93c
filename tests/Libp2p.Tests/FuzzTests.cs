using System.Text;
using System.Text.Json;
using Cluster.Fuzzing;
using Cluster.Fuzzing.Libp2p;
using Libp2p.AutoNat;
using Libp2p.Relay;
using Libp2p.Testing;
using Xunit;

namespace Libp2p.Tests;

public sealed class FuzzTests
{
    private static readonly Dictionary<string, (FuzzTarget Target, Func<IEnumerable<byte[]>> Corpus)> All = new()
    {
        ["multiaddr"] = (MultiaddrTarget.Fuzz, () => Hex("libp2p/multiaddr.json", "bytes_hex").Concat(Texts("libp2p/multiaddr.json", "text"))),
        ["keys"] = (KeyTarget.Fuzz, () => Hex("libp2p/keys.json", "hex").Concat(Texts("libp2p/pnet.json", "text")).Concat(Texts("bytes/identity/identity.json", "identity_json"))),
        ["negotiation"] = (NegotiationTarget.Fuzz, () => Hex("libp2p/multistream.json", "hex")),
        ["peer messages"] = (PeerMessageTarget.Fuzz, () => Hex("libp2p/identify.json", "hex").Concat(Hex("libp2p/identify.json", "envelope_hex")).Concat(Hex("libp2p/noise.json", "responder_payload_hex"))),
        ["yamux"] = (YamuxTarget.Fuzz, () => Hex("libp2p/yamux.json", "header_hex")),
        ["noise"] = (NoiseTarget.Fuzz, () => Hex("libp2p/noise.json", "wire_hex")),
        ["pubsub"] = (PubsubTarget.Fuzz, () => Hex("libp2p/gossipsub.json", "rpc_hex")),
        ["bitswap"] = (BitswapTarget.Fuzz, () => Hex("libp2p/bitswap.json", "message_hex")),
        ["kad"] = (KademliaTarget.Fuzz, () => Hex("libp2p/kad.json", "message_hex")),
        ["autonat"] = (AutoNatTarget.Fuzz, AutoNatMessages),
        ["circuit"] = (CircuitTarget.Fuzz, CircuitMessages),
        ["ipns"] = (IpnsRecordTarget.Fuzz, IpnsRecordTarget.CreateCorpus),
        ["mdns"] = (MdnsTarget.Fuzz, () => Hex("libp2p/mdns.json", "packet_hex")),
    };

    public static TheoryData<string> Names() => [.. All.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void Any_input_is_read_or_refused(string name) => FuzzRunner.Run(All[name].Target, [.. All[name].Corpus()], 2_000, seed: 1);

    [Theory]
    [MemberData(nameof(Names))]
    [Trait("Category", "Long")]
    public void Much_input_is_read_or_refused(string name) => FuzzRunner.Run(All[name].Target, [.. All[name].Corpus()], 100_000, Random.Shared.Next());

    private static IEnumerable<byte[]> AutoNatMessages() =>
    [
        new AutoNatMessage { IsDial = true, Peer = new byte[38], Addresses = [Multiaddr.Parse("/ip4/1.2.3.4/tcp/9096")] }.Encode(),
        new AutoNatMessage { Reached = Multiaddr.Parse("/ip4/1.2.3.4/tcp/9096") }.Encode(),
        new AutoNatMessage { Status = AutoNatStatus.DialRefused, StatusText = "too many dials" }.Encode(),
    ];

    private static IEnumerable<byte[]> CircuitMessages()
    {
        var peer = PrivateKey.FromEd25519Seed(new byte[32]).PeerId;
        var address = Multiaddr.Parse("/ip4/1.2.3.4/tcp/9096");
        CircuitMessage[] messages =
        [
            new() { Type = CircuitMessage.Kind.Connect, Peer = peer, Limit = new CircuitLimit(TimeSpan.FromMinutes(2), 1 << 17) },
            new() { Type = CircuitMessage.Kind.Status, Status = CircuitStatus.Ok, Reservation = new CircuitReservation(DateTimeOffset.FromUnixTimeSeconds(1_800_000_000), [address], [1, 2]) },
        ];
        return [.. messages.Select(m => m.Encode(stop: false)), messages[0].Encode(stop: true), new HolePunchMessage(false, [address]).Encode()];
    }

    private static IEnumerable<byte[]> Hex(string file, string name) => Strings(Golden.Read(file), name).Where(s => s.Length % 2 == 0 && s.Length < 2000).Select(Convert.FromHexString);

    private static IEnumerable<byte[]> Texts(string file, string name) => Strings(Golden.Read(file), name).Select(Encoding.UTF8.GetBytes);

    private static IEnumerable<string> Strings(JsonElement element, string name) => element.ValueKind switch
    {
        JsonValueKind.Array => element.EnumerateArray().SelectMany(e => Strings(e, name)),
        JsonValueKind.Object => element.EnumerateObject().SelectMany(p =>
            p.Name == name && p.Value.ValueKind == JsonValueKind.String ? [p.Value.GetString()!] : Strings(p.Value, name)),
        _ => [],
    };
}
