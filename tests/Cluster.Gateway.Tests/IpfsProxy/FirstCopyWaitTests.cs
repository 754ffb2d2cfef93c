using Cluster.Contracts.Api.V1;

namespace Cluster.Gateway.Tests.IpfsProxy;

public sealed class FirstCopyWaitTests
{
    private const string A = "Qmbvkmk9LFsGneteXk3G7YLqtLVME566ho6ibaQZZVHaC9";
    private const string B = "QmR9pC5uCF3UExca8RSrCVL8eKv7nHMpATzbEQkAHpXmVM";

    [Fact]
    public async Task A_pin_is_answered_only_when_a_peer_has_the_content()
    {
        await using var proxy = await ProxyFixture.StartAsync();
        var polls = 0;
        proxy.Peer.PublicPins.CountCopies = () => ++polls / 3;

        Assert.Equal($"{{\"Pins\":[\"{A}\"]}}", proxy.Post($"pin/add?arg={A}").Body);
        Assert.Equal(3, polls);
    }

    [Fact]
    public async Task The_tracker_of_an_upper_cluster_sees_the_progress_of_the_holders()
    {
        await using var proxy = await ProxyFixture.StartAsync();
        var isDone = false;
        proxy.Peer.PublicPins.CountCopies = () => Volatile.Read(ref isDone) ? 1 : 0;
        proxy.Peer.PublicPins.GetCopy = () => new() { FetchedBlocks = 7, FetchedBytes = 700 };
        using var client = new HttpClient();
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://{proxy.Endpoint}/api/v0/pin/add?arg={A}&progress=true");

        using var response = await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync());

        Assert.Equal("""{"Progress":7,"Bytes":700}""", await lines.ReadLineAsync());
        Volatile.Write(ref isDone, true);
        Assert.Equal($"{{\"Pins\":[\"{A}\"]}}\n", await lines.ReadToEndAsync());
    }

    [Fact]
    public async Task An_update_whose_content_does_not_arrive_in_time_fails_and_keeps_both_pins()
    {
        await using var proxy = await ProxyFixture.StartAsync();
        proxy.Post($"pin/add?arg={A}");
        proxy.Peer.PublicPins.CountCopies = () => 0;

        var response = proxy.Post($"pin/update?arg={A}&arg={B}&timeout=20ms");

        Assert.Equal(500, response.Status);
        Assert.Contains($"no peer has {B}, which stays in the pinset: context deadline exceeded", response.Body, StringComparison.Ordinal);
        Assert.Equal(2, proxy.Peer.Cluster.Pins.Count);
    }

    [Fact, Trait("Category", "Long")]
    public async Task A_pin_fails_with_the_error_of_its_holders_when_they_have_all_given_up()
    {
        await using var proxy = await ProxyFixture.StartAsync();
        proxy.Peer.PublicPins.CountCopies = () => 0;
        proxy.Peer.PublicPins.GetCopy = () => new() { State = PinCopyState.Failed, Error = "the disk is full" };
        using var client = new HttpClient();

        using var response = await client.PostAsync(new Uri($"http://{proxy.Endpoint}/api/v0/pin/add?arg={A}"), null);

        Assert.Equal(500, (int)response.StatusCode);
        Assert.Contains("the disk is full", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }
}
