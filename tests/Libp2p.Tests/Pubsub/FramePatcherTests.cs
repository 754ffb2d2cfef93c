using Libp2p.Pubsub;

namespace Libp2p.Tests.Pubsub;

public sealed class FramePatcherTests
{
    [Fact]
    public void A_released_packet_keeps_its_bytes()
    {
        var sender = new FramePatcher();
        Assert.Equal("0a0c000102030405060708090a0b", Convert.ToHexStringLower(sender.Pack([0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11]).Span));
        Assert.Equal("100c18022201ff", Convert.ToHexStringLower(sender.Pack([0, 1, 255, 3, 4, 5, 6, 7, 8, 9, 10, 11]).Span));
    }

    [Fact]
    public void A_repeated_message_costs_little_more_than_its_signature()
    {
        var (sender, key) = (new FramePatcher(), PrivateKey.FromEd25519Seed(new byte[32]));
        var sizes = Enumerable.Range(1, 3).Select(number =>
            sender.Pack(new PubsubRpc { Publish = { PubsubMessage.Create(key, "news", new byte[900], (ulong)number) } }.Encode()).Length);
        Assert.All(sizes.ToArray()[1..], size => Assert.InRange(size, 64, 84));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Any_series_of_frames_arrives_unchanged(int seed)
    {
        var (random, sender, receiver) = (new Random(seed), new FramePatcher(), new FramePatcher());
        int[] lengths = [0, 1, 4, 5, 6, 7, 100, 101, 102, 1000, 8192, 8193, 70_000];
        for (var round = 0; round < 2000; round++)
        {
            var frame = new byte[lengths[random.Next(lengths.Length)]];
            for (var changes = random.Next(Math.Min(frame.Length, 60) + 1); changes > 0; changes--)
                frame[random.Next(frame.Length)] = (byte)random.Next(256);
            var packet = sender.Pack(frame);
            Assert.InRange(packet.Length, 1, frame.Length + FramePatcher.MaxOverhead);
            Assert.Equal(frame, receiver.Unpack(packet.Span));
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("1005")]
    [InlineData("10041805")]
    [InlineData("100418032202ffff")]
    [InlineData("10042209ff")]
    [InlineData("100418ffffffffffffffffff01")]
    [InlineData("1801")]
    public void A_packet_that_does_not_fit_an_earlier_frame_is_rejected(string packet)
    {
        var receiver = new FramePatcher();
        Assert.NotNull(receiver.Unpack(new FramePatcher().Pack(new byte[4]).Span));
        Assert.Null(receiver.Unpack(Convert.FromHexString(packet)));
    }
}
