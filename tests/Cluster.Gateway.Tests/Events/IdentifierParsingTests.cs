using System.Text;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Fuzzing;
using Cluster.Fuzzing.PinStateTargets;
using Cluster.Hosting.Reflection;
using Cluster.Pinset.Journal;
using Google.Protobuf;
using Ipld;
using Libp2p;

namespace Cluster.Gateway.Tests.Events;

/// <summary>Cursors, and identifiers as text, from clients that send anything.</summary>
public sealed class IdentifierParsingTests
{
    [Fact]
    public void Cursors_survive_a_round_trip_and_mutations()
    {
        var random = new Random(5);
        for (var i = 0; i < 20; i++)
        {
            var position = new JournalPosition((ulong)random.NextInt64(), (ulong)random.NextInt64());
            Assert.True(JournalPosition.TryParse(position.ToString(), out var parsed) && parsed == position);
            FuzzRunner.Run(JournalPositionTarget.Fuzz, [Encoding.UTF8.GetBytes(position.ToString())], iterations: 100, seed: i);
        }
    }

    [Fact]
    public void Identifiers_as_text_survive_a_round_trip_and_mutations()
    {
        var random = new Random(6);
        for (var i = 0; i < 20; i++)
        {
            var hash = new byte[32];
            random.NextBytes(hash);
            var (cid, peer) = (Cid.FromBytes([1, 0x55, 0x12, 32, .. hash]), PeerId.FromBytes([0x12, 32, .. hash]));
            var origin = Multiaddr.Parse($"/ip4/127.0.0.1/tcp/1/p2p/{peer}");
            var pin = new Pin
            {
                Cid = cid.ToByteString(),
                Allocations = { Enumerable.Repeat(peer.ToByteString(), random.Next(1, 9)) },
                MaxDepth = -1,
                Options = new() { Origins = { origin.ToByteString() }, Metadata = { ["key"] = new('v', random.Next(300)) } },
            };
            var bytes = TextIdentifiers.ToText(Pin.Descriptor, pin.ToByteArray());
            var text = Pin.Parser.ParseFrom(bytes);
            ByteString[] fields = [text.Cid, text.Allocations[0], text.Options.Origins[0]];
            Assert.Equal([$"{cid}", $"{peer}", $"{origin}"], fields.Select(field => field.ToStringUtf8()));
            Assert.Equal(pin.ToByteArray(), TextIdentifiers.ToBinary(Pin.Descriptor, bytes));
            FuzzRunner.Run(Fuzz, [bytes], iterations: 100, seed: i);
        }
    }

    private static void Fuzz(ReadOnlySpan<byte> input)
    {
        var bytes = input.ToArray();
        Assert.True(Record.Exception(() => TextIdentifiers.ToBinary(Pin.Descriptor, bytes)) is null or FormatException);
    }
}
