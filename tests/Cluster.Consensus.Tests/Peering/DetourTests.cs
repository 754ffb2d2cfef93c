using Cluster.Consensus.Figures;
using Cluster.Contracts;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Peering;

/// <summary>Tests of two hosts that have no address of their own, and a relay that both of them reach.</summary>
[Trait("Category", "Slow")]
public sealed class DetourTests
{
    private const string Echo = "/echo/1.0.0";

    private readonly CancellationToken _limit = new CancellationTokenSource(TimeSpan.FromMinutes(2)).Token;

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task A_relay_carries_content_only_between_two_trusted_peers(bool trustsSeeker, bool trustsHidden)
    {
        await using var relay = await PeeringTestPeer.StartAsync(
            PeeringTestPeer.SettingsFor() with { Transports = [new PublicTransport()] });
        await using Libp2pHost hidden = CreateHost(relay.Network.Host), seeker = CreateHost(relay.Network.Host);
        relay.Network.Relay!.MayDetour = peer => peer == seeker.Id ? trustsSeeker : trustsHidden;
        hidden.Handle(Echo, static (stream, token) => stream.Input.CopyToAsync(stream.Output, token));
        await hidden.DialAsync(relay.Address, _limit);
        await Eventually.HoldsAsync(() => hidden.AnnouncedAddresses().Count > 0);

        var dial = seeker.DialAsync(Multiaddr.Parse($"{relay.Address}/p2p-circuit/p2p/{hidden.Id}"), _limit);

        if (!(trustsSeeker && trustsHidden))
        {
            Assert.Equal(DialFailure.OnlyRelayed, (await Assert.ThrowsAsync<DialException>(() => dial)).Failure);
            return;
        }

        Assert.Equal(relay.Network.Host.Id, (await dial).RelayPeer);
        var (sent, received) = (Enumerable.Range(0, 3 << 20).Select(static index => (byte)(index % 251)).ToArray(), new MemoryStream());
        await using var stream = await seeker.NewStreamAsync(hidden.Id, Echo, _limit);
        var reading = stream.Input.CopyToAsync(received, _limit);
        await stream.Output.WriteAsync(sent, _limit);
        await stream.CloseWriteAsync();
        await reading;
        Assert.True(sent.AsSpan().SequenceEqual(received.ToArray()));
    }

    [Fact]
    public void Health_names_each_detour_once()
    {
        V1.PeerFigures[] peers = [Create(1, "home", 2), Create(2, "boat", 1), Create(3, "cloud")];

        var note = Assert.Single(DetourNotes.Find(peers));

        Assert.StartsWith("boat and home have no direct connection, so cloud relays", note);

        static V1.PeerFigures Create(int number, string name, params int[] relayed) => new()
        {
            Peer = new() { Id = TestPeer.Id(number).ToByteString(), Name = name },
            Counts = new() { Detours = { relayed.Select(CreateDetour) } },
        };

        static V1.Detour CreateDetour(int peer) =>
            new() { Peer = TestPeer.Id(peer).ToByteString(), Relay = TestPeer.Id(3).ToByteString() };
    }

    /// <summary>The dial ends only at its timeout, within which two handshakes must complete.</summary>
    private static Libp2pHost CreateHost(Libp2pHost relay) => new(new Libp2p.HostOptions
    {
        Key = PrivateKey.GenerateEd25519(),
        Secret = NetworkSecret.FromBytes(PeeringTestPeer.Secret),
        Relay = true,
        DetourProtocol = relay.Options.DetourProtocol,
        DialTimeout = TimeSpan.FromSeconds(10),
    });
}
