using Cluster.Connector.Services;
using Cluster.Connector.Stalls;
using Cluster.Testing.FakeIpfs;
using KuboRpc;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Connector.Tests;

/// <summary>What the connector does to the connections of the IPFS daemon.</summary>
public sealed class SwarmTests
{
    private const string Node = "12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA";

    [Fact]
    public async Task The_peering_keeps_the_addresses_of_the_operator_and_drops_outdated_ones_of_the_cluster()
    {
        string[] peering = ["/ip4/192.0.2.2/tcp/2"];
        await using var daemon = new FakeIpfsDaemon(request =>
        {
            var parts = Uri.UnescapeDataString(request.Command).Replace($"/p2p/{Node}", "").Split(["?arg=", "&arg="], default);
            if (parts[0] == "swarm/peering/add")
                peering = parts[1..];
            return Step.Answer(200, parts[0] == "config/show" ? $$"""{"Peering":{{List("/ip4/192.0.2.1/tcp/1")}}}""" : List(peering));
        });
        await using var kubo = Connect(daemon);
        var merger = new PeeringMerger(kubo);

        await merger.AddAsync([$"/ip4/10.0.0.1/tcp/4001/p2p/{Node}"], default);
        await merger.AddAsync([$"/ip4/10.0.0.2/tcp/4001/p2p/{Node}"], default);

        Assert.Equal(["/ip4/192.0.2.1/tcp/1", "/ip4/192.0.2.2/tcp/2", "/ip4/10.0.0.2/tcp/4001"], peering);

        static string List(params string[] addresses) =>
            $$"""{"Peers":[{"ID":"{{Node}}","Addrs":["{{string.Join("\",\"", addresses)}}"]}]}""";
    }

    [Theory]
    [InlineData(0, 0, false, 1)]
    [InlineData(500, 5000, false, 2)]
    [InlineData(80_000, 800_000, true, 5)]
    public async Task A_reconnection_waits_for_as_long_as_blocks_arrive(int rate, int bytesPerSample, bool hasWaited, int expectedSamples)
    {
        var (time, samples) = (new FakeTimeProvider(), 0);
        await using var daemon = new FakeIpfsDaemon(
            _ => Step.Answer(200, $$"""{"TotalIn":{{Math.Min(++samples, 4) * bytesPerSample}},"RateIn":{{rate}}.5}"""));
        await using var kubo = Connect(daemon);

        var waiting = new SwarmReconnector(kubo, time, NullLogger.Instance, default).WaitWhileReceivingAsync(new() { Id = Node }, default);
        await Eventually.HoldsAsync(() =>
        {
            time.Advance(TimeSpan.FromSeconds(10));
            return waiting.IsCompleted;
        });

        Assert.Equal((hasWaited, expectedSamples), (await waiting, samples));
    }

    private static KuboClient Connect(FakeIpfsDaemon daemon) =>
        new(new KuboOptions { Address = KuboEndpoint.Tcp("127.0.0.1", daemon.Port) });
}
