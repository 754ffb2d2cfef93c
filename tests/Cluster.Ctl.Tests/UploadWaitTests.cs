using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Commands;

namespace Cluster.Ctl.Tests;

public sealed class UploadWaitTests
{
    [Theory]
    [InlineData("home", UploadStage.Receiving, "waiting for peer \"home\" at 2.4 MB/s")]
    [InlineData("home", UploadStage.Storing, "waiting for peer \"home\" to store it")]
    [InlineData("", UploadStage.Fetching, "waiting for peer \"12D3KooW\" to fetch it")]
    [InlineData("a\u001b[2J", UploadStage.Hashing, "waiting for peer \"a\\u001b[2J\" to hash it")]
    public void The_progress_line_names_the_slowest_peer_and_its_work(string name, UploadStage stage, string text)
    {
        var peer = new AwaitedPeer { Peer = "12D3KooW", PeerName = name, Stage = stage, BytesPerSecond = 2_400_000 };
        Assert.Equal(text, UploadWaitReporter.Describe(new() { AwaitedPeers = { peer } }));
        Assert.Equal(text + " (+1)", UploadWaitReporter.Describe(new() { AwaitedPeers = { peer, new AwaitedPeer() } }));
    }

    [Fact]
    public void An_upload_that_waits_for_no_peer_keeps_its_bar() => Assert.Null(UploadWaitReporter.Describe(new()));
}
