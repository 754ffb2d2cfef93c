using System.Text;
using Cluster.Ctl.Output;
using Cluster.Model;
using Cluster.RestClient;
using Ipld;
using static Cluster.Ctl.Tests.StubPeer;

namespace Cluster.Ctl.Tests;

/// <summary>Tests of an upload in pieces whose peer or holders go away. An empty response is a connection that breaks.</summary>
public sealed class UploadOutageTests
{
    private static readonly string Stored =
        Json("""[{"name":"","cid":"QmV4STRyo1dygxGhZcr877TQ1M9AZuXhfm6HrXjxW1TYNP","allocations":[]}]""");

    private static readonly string NoPeers = Json("""{"code":500,"message":"not enough peers to allocate CID"}""", 500);

    private readonly SkippingTimeProvider _clock = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_piece_is_sent_again_after_an_outage_of_more_than_a_minute(bool areHoldersAway)
    {
        await SendPiecesAsync(2, [Stored, .. Enumerable.Repeat(areHoldersAway ? NoPeers : "", 12), Stored]);

        Assert.InRange(_clock.Elapsed, TimeSpan.FromMinutes(1), Outage.MaxDuration);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_long_outage_keeps_the_pieces_and_advises_neither_another_host_nor_fewer_copies(bool areHoldersAway)
    {
        var error = await Assert.ThrowsAsync<ClusterApiException>(
            () => SendPiecesAsync(2, [Stored, .. Enumerable.Repeat(areHoldersAway ? NoPeers : "", 100)]));

        Assert.False(DeltaFailure.NeedsFullUpload(error, hasPieces: true, keepsPiecesAtQuota: false));
        Assert.DoesNotMatch("--host|--rmin", PeerErrors.Advise(error));
    }

    [Fact]
    public async Task Too_few_peers_for_the_first_piece_are_reported_at_once()
    {
        var error = await Assert.ThrowsAsync<ClusterApiException>(() => SendPiecesAsync(1, [NoPeers]));

        Assert.Equal(TimeSpan.Zero, _clock.Elapsed);
        Assert.Contains("--rmin", PeerErrors.Advise(error));
    }

    [Theory]
    [InlineData(408, false)]
    [InlineData(499, false)]
    [InlineData(504, true)]
    public async Task A_request_that_a_proxy_cuts_off_is_repeated_in_smaller_ones(int status, bool isRoot)
    {
        await using var peer = new StubPeer([Stream([]), Json("cut", status), .. Enumerable.Repeat(Stored, 8)]);
        var requests = await ListAsync(peer);
        using var leaves = new CarSpool();
        using var nodes = new CarSpool();
        string[] marks = [.. Enumerable.Range(0, 8).Select(static index => $"<block {index}>")];
        foreach (var data in marks.Select(static mark => Encoding.ASCII.GetBytes(mark.PadRight(100_000))))
            await leaves.AddAsync(new(CidPrefix.V1.Sum(Multicodec.Raw, data), data, 0), default);

        await (isRoot
            ? requests.SendRootAsync(leaves.LastCid, leaves, nodes, static _ => { }, default)
            : requests.SendPiecesAsync(leaves, static _ => { }, default));

        var carried = peer.Requests.Skip(2).Select(request => Array.FindAll(marks, request.Contains)).ToList();
        Assert.Equal(marks[..4], carried[0]);
        Assert.Equal(marks, carried.SelectMany(static blocks => blocks));
        Assert.Equal(isRoot, peer.Requests.Last().Contains("format=delta", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(1L << 30, 19, false)]
    [InlineData(1L << 30, 20, true)]
    [InlineData(1L << 40, 20, false)]
    public void A_slow_request_ends_in_time_unless_that_takes_too_many_pieces(long contentBytes, int seconds, bool ends) =>
        Assert.Equal(ends, new RequestSizer(contentBytes).IsFull(7 << 20, TimeSpan.FromSeconds(seconds)));

    [Fact]
    public void Requests_regain_their_size_after_an_outage()
    {
        var sizer = new RequestSizer(1L << 30);
        sizer.Fail(1);
        Assert.True(sizer.IsFull(1 << 20, TimeSpan.Zero));

        for (var request = 0; request < 8; request++)
            sizer.Succeed(1 << 20, TimeSpan.FromMilliseconds(100));

        Assert.False(sizer.IsFull(32 << 20, TimeSpan.Zero));
    }

    private async Task<DeltaRequests> ListAsync(StubPeer peer)
    {
        var client = new ClusterClient([EndpointResolver.FromUrl(new($"http://127.0.0.1:{peer.Port}"), new())], new());
        var options = new DeltaOptions
        {
            Parameters = GoQuery.Parse(""),
            ReadParts = static _ => AsyncEnumerable.Empty<UploadPart>(),
            Source = "image",
            WantsPieces = true,
            NoteAsync = static _ => Task.CompletedTask,
        };
        var requests = new DeltaRequests(client, options, _clock);
        await requests.ListAsync(new(), default);
        return requests;
    }

    private async Task SendPiecesAsync(int count, string[] responses)
    {
        await using var peer = new StubPeer([Stream([]), .. responses]);
        var requests = await ListAsync(peer);
        for (var piece = 0; piece < count; piece++)
        {
            using var leaves = new CarSpool();
            await leaves.AddAsync(new(CidPrefix.V1.Sum(Multicodec.Raw, [1]), new byte[] { 1 }, 0), default);
            await requests.SendPiecesAsync(leaves, static _ => { }, default);
        }
    }
}
