using System.Collections.Concurrent;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.EndToEnd.Tests.Content;
using Cluster.Testing.LocalIpfs;

namespace Cluster.EndToEnd.Tests;

/// <summary>
/// Kills each of the five processes in turn, all at once, and the supervisor, while pins are posted and small files are uploaded. Every
/// acknowledged pin must be in the pinset afterwards and end pinned, and every acknowledged file must outlive a garbage collection.
/// </summary>
[Trait("Category", "Slow")]
public sealed class KillTests(ITestOutputHelper output) : IAsyncLifetime
{
    /// <summary>Only to end a test that hangs.</summary>
    private static readonly TimeSpan patience = TimeSpan.FromMinutes(3);

    private readonly ConcurrentDictionary<string, byte[]> uploads = new();
    private IpfsDaemon ipfs = null!;
    private PeerProcess peer = null!;

    public async ValueTask InitializeAsync()
    {
        ipfs = await IpfsDaemon.StartAsync();
        peer = await ClusterBuilder.DefaultPeers().StartPeerAsync(ipfs.ApiMultiaddress);
    }

    public async ValueTask DisposeAsync()
    {
        await peer.DisposeAsync();
        await ipfs.DisposeAsync();
    }

    [Fact]
    public async Task No_acknowledged_pin_is_lost_when_services_are_killed()
    {
        // The IPFS daemon in JavaScript needs minutes to collect garbage among the pins of 20 rounds. Six kill each service once.
        var rounds = KuboCommand.IsInstalled ? 20 : 6;
        var acknowledged = new HashSet<string>();
        for (var round = 0; round < rounds; round++)
        {
            var poster = new PinPoster(peer, family: round, connections: 8, limit: 400) { Uploads = uploads };
            using var stop = new CancellationTokenSource();
            var posting = poster.RunAsync(stop.Token);
            await poster.WaitForAsync(20, patience);
            var services = await AllServicesAsync();
            var victims = (round % 6) switch
            {
                5 => services.Values.ToArray(),
                var which => [services.OrderBy(service => service.Key, StringComparer.Ordinal).ElementAt(which).Value],
            };
            foreach (var victim in victims) ProcessTable.Signal(victim, ProcessTable.SigKill);
            await ProcessTable.WaitForEndAsync(victims, patience);
            await poster.WaitForAsync(20, patience);
            await stop.CancelAsync();
            await posting;
            acknowledged.UnionWith(poster.Acknowledged);
            output.WriteLine($"round {round}: {poster.Acknowledged.Count} acknowledged, {poster.Refusals.Count} not");
        }

        await AssertHeldAsync(acknowledged);
    }

    /// <summary>A service that was killed a round ago may still wait to be started again: the supervisor backs off.</summary>
    private async Task<IReadOnlyDictionary<string, int>> AllServicesAsync()
    {
        var services = peer.Services();
        await Eventually.HoldsAsync(
            patience,
            () => Task.FromResult((services = peer.Services()).Count == 5 ? null : $"only {string.Join(", ", services.Keys)} run"),
            () => peer.Log);
        return services;
    }

    [Fact]
    public async Task No_acknowledged_pin_is_lost_when_the_supervisor_is_killed()
    {
        var acknowledged = new HashSet<string>();
        for (var round = 0; round < 3; round++)
        {
            var poster = new PinPoster(peer, family: 1000 + round, connections: 8, limit: 100_000) { Uploads = uploads };
            using var stop = new CancellationTokenSource();
            var posting = poster.RunAsync(stop.Token);
            await poster.WaitForAsync(50, patience);
            await peer.KillDaemonAsync();
            await stop.CancelAsync();
            await posting;
            acknowledged.UnionWith(poster.Acknowledged);
            await peer.StartDaemonAsync();
        }

        await AssertHeldAsync(acknowledged);
    }

    private async Task AssertHeldAsync(HashSet<string> acknowledged)
    {
        // What was killed last may just be starting again.
        await AllServicesAsync();
        HashSet<string> listed = [];
        await Eventually.HoldsAsync(patience, async () =>
        {
            listed = (await peer.LinesAsync("allocations")).Select(line => line["cid"]!.GetValue<string>()).ToHashSet();
            return null;
        }, () => peer.Log);
        var lost = acknowledged.Except(listed).ToArray();
        Assert.True(lost.Length == 0, $"{lost.Length} of {acknowledged.Count} acknowledged pins are not in the pinset, first {lost.FirstOrDefault()}");
        output.WriteLine($"{acknowledged.Count} acknowledged pins, none lost");

        var waiting = acknowledged;
        await Eventually.HoldsAsync(patience, async () =>
        {
            var pinned = (await peer.LinesAsync("pins?filter=pinned")).Select(line => line["cid"]!.GetValue<string>()).ToHashSet();
            waiting = waiting.Except(pinned).ToHashSet();
            return waiting.Count == 0 ? null : $"{waiting.Count} pins did not end pinned, first {waiting.First()}";
        }, () => peer.Log);

        Assert.NotEmpty(uploads);
        await ipfs.CallAsync("repo/gc");
        foreach (var (cid, file) in uploads)
            Assert.True(await ipfs.HasFileAsync(cid, file), $"the acknowledged upload {cid} cannot be read");
    }
}
