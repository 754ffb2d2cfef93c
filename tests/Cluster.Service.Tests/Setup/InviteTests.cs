using System.Text;
using Cluster.Contracts.V1;
using Cluster.Fuzzing;
using Cluster.Service.Setup;
using Google.Protobuf;
using Libp2p;

namespace Cluster.Service.Tests.Setup;

public sealed class InviteTests
{
    internal const string Address = "/ip4/127.0.0.1/tcp/1/p2p/12D3KooWRawPbxPtP1eZaJpumGnyWX2DcUyd3RQnydr3eAto4Az7";

    [Fact]
    public void An_invite_is_read_alone_quoted_and_within_its_wrapped_command()
    {
        for (var seed = 0; seed < 200; seed++)
        {
            var invite = Create(seed);
            var text = InviteCodec.Encode(invite);
            var command = $"CLUSTER_INVITE={text} ipfs-cluster-service daemon --init";
            var wrapped = string.Join("\r\n  ", command.Chunk(seed + 1).Select(static line => new string(line)));
            Assert.All([text, $"“{text}”\n", command, wrapped], form => Assert.Equal(invite, InviteCodec.Decode(form)));
        }
    }

    [Fact]
    public void An_invite_that_is_cut_or_changed_anywhere_is_rejected()
    {
        var text = InviteCodec.Encode(Create(1));
        for (var i = 0; i < text.Length; i++)
        {
            Assert.Throws<FormatException>(() => InviteCodec.Decode(text[..i]));
            Assert.Throws<FormatException>(() => InviteCodec.Decode(text[..i] + (text[i] == 'A' ? 'w' : 'A') + text[(i + 1)..]));
        }
    }

    [Fact]
    public void Any_input_is_read_or_rejected() =>
        FuzzRunner.Run(Fuzz, [Create(1).ToByteArray(), Encoding.UTF8.GetBytes(InviteCodec.Encode(Create(2)))], 3000, seed: 1);

    internal static Invite Create(int seed)
    {
        var bytes = new byte[64];
        new Random(seed).NextBytes(bytes);
        var address = Multiaddr.Parse(Address);
        return new Invite
        {
            Secret = ByteString.CopyFrom(bytes, 0, 32),
            Consensus = "crdt",
            ClusterName = $"cluster {seed}",
            Addresses = { ByteString.CopyFrom(address.Bytes) },
            TrustedPeers = { ByteString.CopyFrom(address.PeerId!.Value.Bytes) },
            ReplicationFactorMin = 2,
            ReplicationFactorMax = 3,
            IpfsNetwork = "private",
            SwarmKey = ByteString.CopyFrom(bytes, 32, 32),
        };
    }

    private static void Fuzz(ReadOnlySpan<byte> input)
    {
        var bytes = input.ToArray();
        Assert.True(Record.Exception(() => InviteCodec.Parse(bytes)) is null or FormatException);
        Assert.True(Record.Exception(() => InviteCodec.Decode(Encoding.UTF8.GetString(bytes))) is null or FormatException);
    }
}
