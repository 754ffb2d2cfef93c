using System.Text;
using System.Text.Json.Nodes;
using Libp2p.Pubsub;
using Libp2p.Testing;
using Xunit;

namespace Libp2p.Tests.Pubsub;

/// <summary>Tests of invalid and malicious pubsub messages over a real connection.</summary>
public sealed class HostileGossipTests
{
    private const string Topic = "monitor.metrics";
    private const int FloodFrames = 20;

    private static readonly GossipsubOptions Options = new() { MessageIdOf = MessageId.ShortAuthor(16), HeartbeatInterval = TimeSpan.FromMilliseconds(200) };

    /// <summary>A victim, a friend that gossips with it, and an open stream of an enemy.</summary>
    private static async Task WithAttackAsync(Func<PeerConnection, PeerStream, CapturingLogger, Task> attack)
    {
        var log = new CapturingLogger();
        await using var victim = await TestHosts.StartAsync(logger: log);
        await using var friend = await TestHosts.StartAsync();
        await using var enemy = await TestHosts.StartAsync();
        await using var ours = new Gossipsub(victim, Options, log);
        await using var theirs = new Gossipsub(friend, Options);
        using var heard = ours.Subscribe(Topic);
        using var _ = theirs.Subscribe(Topic);
        await friend.DialAsync(victim.Address());
        await Eventually.HoldsAsync(() => ours.MeshOf(Topic).Contains(friend.Id) && theirs.MeshOf(Topic).Contains(victim.Id), "no mesh");
        var connection = await enemy.DialAsync(victim.Address());
        await connection.Identified;
        var stream = await connection.NewStreamAsync(PubsubProtocols.All);
        await attack(connection, stream, log);
        // The others go on as if nothing had been.
        theirs.Publish(Topic, "still here"u8.ToArray());
        Assert.Equal("still here", Encoding.UTF8.GetString((await heard.Messages.ReadAsync(TestHosts.Deadline())).Data.Span));
        Assert.True(connection.IsOpen);
    }

    [Fact]
    [Trait("Category", "Golden")]
    public async Task Messages_that_crash_v1_1_6_are_rejected()
    {
        var faults = JsonNode.Parse(File.ReadAllText(GoldenFiles.GetPath("libp2p", "behaviour.json")))!["faults"]!.AsArray()
            .Select(fault => fault!["rpc_hex"]?.GetValue<string>()).Where(hex => hex is not null).ToArray();
        Assert.NotEmpty(faults);
        await WithAttackAsync(async (_, stream, log) =>
        {
            foreach (string? hex in faults)
            {
                int before = log.Lines.Count(line => line.Id == 2102);
                stream.Output.WriteFrame(Convert.FromHexString(hex!));
                await stream.Output.FlushAsync();
                await Eventually.HoldsAsync(() => log.Lines.Count(line => line.Id == 2102) > before, $"no reason is logged\n{log}");
            }
        });
    }

    [Fact]
    public Task A_frame_that_is_too_long_or_no_protobuf_resets_the_stream() => WithAttackAsync(async (connection, stream, log) =>
    {
        await stream.Output.WriteAsync(new byte[] { 0x81, 0x80, 0x40 });
        await Assert.ThrowsAsync<StreamResetException>(async () => await stream.Input.ReadAllAsync(TestHosts.Deadline()));
        var second = await connection.NewStreamAsync(PubsubProtocols.All);
        await second.Output.WriteAsync(new byte[] { 0x03, 0xff, 0xff, 0xff });
        await Assert.ThrowsAsync<StreamResetException>(async () => await second.Input.ReadAllAsync(TestHosts.Deadline()));
        Assert.Equal(2, log.Lines.Count(line => line.Id == 2103));
    });

    [Fact]
    public Task A_flood_is_not_delivered_and_stops_no_other_peer() => WithAttackAsync(async (_, stream, log) =>
    {
        foreach (var flood in Floods())
        {
            stream.Output.WriteFrame(flood.Encode());
            await stream.Output.FlushAsync(TestHosts.Deadline());
        }
        await Eventually.HoldsAsync(() => log.Lines.Count(line => line.Id == 2102) == FloodFrames, "not all unsigned messages are rejected");
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_flood_of_topics_and_offers_is_bounded(bool isKnown)
    {
        var (enemy, now, output) = (PrivateKey.GenerateEd25519().PeerId, DateTimeOffset.UnixEpoch, new GossipsubOutput());
        var core = new GossipsubCore(PrivateKey.GenerateEd25519().PeerId, Options, new Random(1));
        core.Subscribe(Topic, now, output);
        if (isKnown) core.AddPeer(enemy, PubsubProtocols.All[0], outbound: false, now, output);
        var floods = Floods().ToList();
        floods.ForEach(flood => core.Receive(enemy, flood, now, output));
        if (!isKnown) core.AddPeer(enemy, PubsubProtocols.All[0], outbound: false, now, output);

        Assert.Equal(Options.MaxTopicsPerPeer, floods.SelectMany(flood => flood.Subscriptions).Count(change => core.PeersOf(change.Topic).Any()));
        Assert.Equal(isKnown ? Options.MaxIHaveLength : 0, output.Frames.Sum(frame => frame.Rpc.IWant.Count));
        Assert.Empty(output.Frames.SelectMany(frame => frame.Rpc.Prune));
        Assert.Equal([Topic], core.Topics);
    }

    private static IEnumerable<PubsubRpc> Floods()
    {
        var author = PrivateKey.GenerateEd25519();
        for (int i = 0; i < FloodFrames; i++)
        {
            var flood = new PubsubRpc();
            for (int k = 0; k < 5000; k++) flood.Subscriptions.Add(new SubscriptionChange($"topic {i} {k}", true));
            flood.IHave.Add(new IHave(Topic, [.. Enumerable.Range(0, 5000).Select(k => new MessageId(BitConverter.GetBytes(i * 5000 + k)))]));
            for (int k = 0; k < 1000; k++) flood.Graft.Add($"topic {k}");
            // The signature is the last field, after its tag and length.
            var signed = PubsubMessage.Create(author, Topic, "flood"u8.ToArray(), (ulong)i);
            Assert.True(PubsubMessage.TryParse(signed.Encoded.Span[..^(signed.Signature.Length + 2)], out var unsigned));
            flood.Publish.Add(unsigned);
            yield return flood;
        }
    }
}
