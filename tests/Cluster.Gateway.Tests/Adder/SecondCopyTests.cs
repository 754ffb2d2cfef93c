using Cluster.Contracts;
using Cluster.Gateway.Tests.Rest;
using Google.Protobuf;

namespace Cluster.Gateway.Tests.Adder;

/// <summary>Adds with the factor -1 in a cluster of two trusted peers.</summary>
public sealed class SecondCopyTests
{
    private const string Multipart = "Content-Type: multipart/form-data; boundary=b";
    private const string File = "--b\r\nContent-Disposition: form-data; name=\"file\"; filename=\"a.txt\"\r\n\r\ntwo\r\n--b--\r\n";
    private const string AsksForCauses = ErrorCauses.RequestHeader + ": 1";
    private const string Shards = "?shard=true&shard-size=1000000";

    private static readonly ByteString Other = Libp2p.PeerId.FromBytes([0, 36, 8, 1, 0x12, 32, .. new byte[31], 1]).ToByteString();

    [Fact]
    public async Task An_add_waits_for_its_second_peer_however_slow_that_is()
    {
        await using var peer = await StartAsync();
        peer.Network.Slow = Other;

        var adding = Task.Run(() => peer.Request("POST", "/add?progress-id=mine", File, Multipart, AsksForCauses));
        await Eventually.HoldsAsync(() => peer.Client.RunningUploads.Find(null, "mine").Any(upload => upload.GetWaits().Count > 0));

        Assert.Empty(peer.Cluster.Pins);
        Assert.True(peer.Network.Released.TrySetResult(false));
        Assert.Empty((await adding).Trailers);
    }

    [Theory]
    [InlineData("")]
    [InlineData(Shards)]
    public async Task An_add_whose_second_peer_fails_succeeds_and_says_so(string query)
    {
        await using var peer = await StartAsync();
        peer.Network.Failing[Other] = "it is full";

        var streamed = peer.Request("POST", "/add" + query, File, Multipart, AsksForCauses);
        var buffered = peer.Request("POST", "/add" + query, File, Multipart, "User-Agent: curl/8");
        var unchanged = peer.Request("POST", "/add" + query, File, Multipart, "User-Agent: Go-http-client/1.1");

        Assert.Equal([new(SecondCopies.Header, "true")], streamed.Trailers);
        Assert.Equal((200, "true"), (buffered.Status, buffered[SecondCopies.Header]));
        Assert.Empty(unchanged.Trailers);
    }

    [Fact]
    public async Task A_local_add_stays_with_one_peer_and_gives_no_warning()
    {
        await using var peer = await StartAsync();

        Assert.Empty(peer.Request("POST", "/add?local=true", File, Multipart, AsksForCauses).Trailers);
        Assert.Equal(0, peer.Network.Streams);
    }

    [Fact]
    public async Task The_list_of_shards_is_sent_to_the_second_peer_too()
    {
        await using var peer = await StartAsync();

        peer.Request("POST", "/add" + Shards, File, Multipart);

        Assert.Equal(2, peer.Network.Streams);
    }

    private static async Task<FakePeer> StartAsync()
    {
        var peer = await FakePeer.StartAsync();
        peer.Cluster.BlockPeers = [FakePeer.PeerBytes, Other];
        peer.Cluster.SecondCopy = new() { Candidates = { peer.Cluster.BlockPeers } };
        return peer;
    }
}
