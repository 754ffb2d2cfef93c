using Cluster.Ctl.Output;
using Cluster.Model;
using Cluster.RestClient;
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

    private async Task SendPiecesAsync(int count, string[] responses)
    {
        await using var peer = new StubPeer([Stream([]), .. responses]);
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
        for (var piece = 0; piece < count; piece++)
            await requests.SendPieceAsync(new(options.ReadParts(default)), bytes: 1, default);
    }
}
