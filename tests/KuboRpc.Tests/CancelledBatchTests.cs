using Cluster.Testing.FakeIpfs;
using Ipld;

namespace KuboRpc.Tests;

public sealed class CancelledBatchTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    [Fact]
    public void A_young_request_outlasts_its_cancellation_and_an_old_one_does_not()
    {
        using var cancellation = new CancellationTokenSource();
        using var young = new Http.DelayedCancellation(TimeSpan.FromHours(1), cancellation.Token);
        using var old = new Http.DelayedCancellation(TimeSpan.Zero, cancellation.Token);
        cancellation.Cancel();
        Assert.Equal((false, true), (young.Token.IsCancellationRequested, old.Token.IsCancellationRequested));
    }

    [Fact]
    public async Task A_check_sees_the_pin_that_a_running_batch_makes_despite_its_cancellation()
    {
        var (cid, other) = (Cid.Parse("f015500021000"), Cid.Parse("f015500021001"));
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var pinned = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var daemon = new FakeIpfsDaemon(request =>
        {
            switch (request.Command.Split('?')[0])
            {
                case "pin/ls":
                    return pinned.Task.IsCompleted
                        ? Step.Answer(200, $$"""{"Cid":"{{cid}}","Type":"recursive"}""")
                        : Step.Answer(500, $$"""{"Message":"path '{{cid}}' is not pinned","Code":0,"Type":"error"}""");
                case "dag/stat":
                    return Step.Answer(200, """{"DagStats":[{"Size":2}]}""");
                default:
                    started.SetResult();
                    return [new Step.Do(pinned.Task.WaitAsync), .. Step.Answer(200, $$"""{"Pins":["{{cid}}"]}""")];
            }
        });
        var options = new KuboOptions { Address = KuboEndpoint.Tcp("127.0.0.1", daemon.Port) };
        await using var client = new KuboClient(options, null, new FakeTimeProvider());
        var pin = new KuboPinRequest { Cid = cid, IsBatchOnly = true };
        for (var i = 0; i < PinBatcher.MinSingles; i++)
            await Assert.ThrowsAsync<NotBatchedException>(() => client.PinAsync(pin));
        using var cancellation = new CancellationTokenSource();
        var pinning = client.PinAsync(pin, null, cancellation.Token);
        await started.Task.WaitAsync(Timeout);
        await cancellation.CancelAsync();

        var check = client.FindPinAsync(cid, maxDepth: -1);
        Assert.Equal(KuboPinStatus.Unpinned, await client.FindPinAsync(other, maxDepth: 0).WaitAsync(Timeout));
        pinned.SetResult();

        Assert.Equal(KuboPinStatus.Recursive, await check.WaitAsync(Timeout));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => pinning);
    }
}
