using Cluster.Consensus.PinningService;
using Cluster.Hosting.Workers;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Tests.PinningService;

public sealed class ListIndexWorkerTests
{
    private const int LargePinset = ListIndexProgress.MaxRowsOnDemand + 5000;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task Lists_are_unavailable_until_the_worker_has_built_the_index()
    {
        await using var peer = await CreatePeerAsync(LargePinset, servesApi: true);
        var worker = peer.Get<ListIndexWorker>();
        Assert.Equal(0, worker.Percent);
        for (var step = 0; step < 10; step++)
            await worker.StepAsync(default);

        // The progress is stored, so a restarted peer shows it too.
        Assert.Equal(10, peer.Create<ListIndexWorker>().Percent);
        var error = await Assert.ThrowsAsync<ClusterException>(() => CountAsync(peer));
        Assert.Equal(ClusterErrorKind.Unavailable, error.Kind);
        Assert.Contains("10 % done", error.Message);
        Assert.Equal(10, worker.Percent);

        await RunUntilIdleAsync(worker);
        Assert.Null(worker.Percent);
        Assert.Equal((ulong)LargePinset, await CountAsync(peer));
    }

    [Fact]
    public async Task Without_the_API_the_index_is_built_only_when_a_list_asks_for_it()
    {
        await using var peer = await CreatePeerAsync(LargePinset, servesApi: false);
        var worker = peer.Get<ListIndexWorker>();
        await RunUntilIdleAsync(worker);
        Assert.Equal((0L, null), (peer.State.Lists.GetProgress().BuiltRows, worker.Percent));

        await Assert.ThrowsAsync<ClusterException>(() => CountAsync(peer));
        await worker.WaitAsync(default).WaitAsync(Patience);
        await RunUntilIdleAsync(worker);
        Assert.Equal((ulong)LargePinset, await CountAsync(peer));
    }

    [Fact]
    public async Task A_growing_pinset_gets_its_index_before_a_list_would_have_to_wait()
    {
        await using var peer = await CreatePeerAsync(100, servesApi: true);
        var worker = peer.Get<ListIndexWorker>();
        await RunUntilIdleAsync(worker);
        Assert.Equal((0L, null), (peer.State.Lists.GetProgress().BuiltRows, worker.Percent));

        await AddPinsAsync(peer, ListIndexProgress.MaxRowsOnDemand / 2);
        await worker.WaitAsync(default).WaitAsync(Patience);
        await RunUntilIdleAsync(worker);
        Assert.True(peer.State.Lists.GetProgress().IsBuilt);
    }

    private static async Task<TestPeer> CreatePeerAsync(int pins, bool servesApi)
    {
        var peer = new TestPeer(new ClusterOptions { ServesPinningService = servesApi });
        await AddPinsAsync(peer, pins);
        return peer;
    }

    private static async Task AddPinsAsync(TestPeer peer, int count)
    {
        foreach (var numbers in Enumerable.Range(0, count).Chunk(5000))
            await peer.ForceAsync([.. numbers.Select(number => TestPeer.Request(number))]);
    }

    private static async Task<ulong> CountAsync(TestPeer peer) =>
        (await peer.Get<PinningRequestList>().ListAsync(PinScope.All, new PinningFilter(), 0, default)).Count;

    private static async Task RunUntilIdleAsync(IWorker worker)
    {
        for (var steps = 0; (await worker.StepAsync(default)).Latest != TimeSpan.MaxValue; steps++)
            Assert.InRange(steps, 0, LargePinset);
    }
}
