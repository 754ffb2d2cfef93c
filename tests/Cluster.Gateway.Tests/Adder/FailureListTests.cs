using Cluster.Contracts;
using Cluster.Gateway.Adder;
using Google.Protobuf;

namespace Cluster.Gateway.Tests.Adder;

public sealed class FailureListTests
{
    [Fact]
    public void Each_peer_is_named_with_its_reason_on_one_line()
    {
        (ByteString, DestinationError)[] failures =
        [
            (Id(1), new("read-only\r\nfile system\n")), (Id(2), new("failed to dial")),
            (Id(3), new("peer \"three\" is full", ErrorCause.PeerFull)),
        ];

        Assert.Equal(
            $"peer \"three\" is full; peer \"one\": read-only  file system; peer {Id(2).ToPeerId()}: failed to dial",
            FailureList.Describe(failures, new() { [Id(1)] = "one", [Id(2)] = "", [Id(3)] = "three" }));
    }

    [Fact]
    public void The_list_of_a_large_cluster_fits_into_a_trailer()
    {
        var text = FailureList.Describe([.. Enumerable.Range(0, 200).Select(n => (Id(n), new DestinationError(new('x', 900))))], []);
        Assert.InRange(text.Length, 3000, 6100);
        Assert.EndsWith("; and 196 more", text, StringComparison.Ordinal);
    }

    private static ByteString Id(int number) => ByteString.CopyFrom([0x12, 0x20, .. new byte[31], (byte)number]);
}
