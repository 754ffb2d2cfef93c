using Cluster.Testing.FakeIpfs;
using Ipld;
using Libp2p.Transfers;

namespace KuboRpc.Tests;

/// <summary>An IPFS daemon that takes long for a block.</summary>
public sealed class SlowFetchTests
{
    private static readonly Cid Block = CidPrefix.V1.Sum(Multicodec.Raw, "data"u8);

    private readonly FakeTimeProvider _time = new();

    [Theory]
    [InlineData(50_000, 5, true)]
    [InlineData(50_000, 60, true)]
    [InlineData(100, 5, false)]
    [InlineData(50_000_000, 60, false)]
    public async Task A_fetch_outlasts_the_search_time_only_while_the_data_that_Bitswap_receives_may_precede_its_block(
        long bytesPerSample, int samplesUntilArrival, bool isFetched)
    {
        var (samples, arrived) = (0, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        await using var daemon = new FakeIpfsDaemon(request => request.Command.Split('?')[0] switch
        {
            "block/get" => [new Step.Do(arrived.Task.WaitAsync), .. Step.Answer(200, "data")],
            "stats/bw" => Step.Answer(200, $$"""{"TotalIn":{{Sample() * bytesPerSample}}}"""),
            _ => Step.Answer(200, "{}"),
        });
        await using var kubo = Connect(daemon);

        var fetch = kubo.TryFetchBlockAsync(Block, TimeSpan.FromSeconds(15), default);
        await PassUntilAsync(kubo, () => fetch.IsCompleted);

        Assert.Equal(isFetched, await fetch is not null);

        int Sample()
        {
            if (++samples == samplesUntilArrival)
                arrived.SetResult();
            return samples;
        }
    }

    [Fact]
    public async Task A_frozen_IPFS_daemon_is_silent()
    {
        await using var daemon = new FakeIpfsDaemon(_ => [new Step.Hang()]);
        await using var kubo = Connect(daemon);
        using var watch = new TransferWatch(kubo.Liveness, _time, default);

        for (var second = 0; second < 10; second++)
            _time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(TransferVerdict.Silent, watch.Verdict);
    }

    private KuboClient Connect(FakeIpfsDaemon daemon) =>
        new(new KuboOptions { Address = KuboEndpoint.Tcp("127.0.0.1", daemon.Port) }, timeProvider: _time);

    /// <summary>Moves the clock in seconds, but not away from a probe that is on its way.</summary>
    private Task PassUntilAsync(KuboClient kubo, Func<bool> isDone) => Eventually.HoldsAsync(() =>
    {
        if (kubo.Liveness.Silence < TimeSpan.FromSeconds(4))
            _time.Advance(TimeSpan.FromSeconds(1));
        return isDone();
    });
}
