using System.Threading.Channels;
using Cluster.Ctl.Commands;
using Cluster.Ctl.Output;

namespace Cluster.Ctl.Tests;

/// <summary>Tests of the commands that wait while a link flaps.</summary>
public sealed class SlowPeerTests
{
    [Fact]
    public void A_report_that_has_waited_for_a_peer_does_not_lengthen_the_pause()
    {
        var pacer = new PollPacer();
        int[] seconds = [40, 1, 40];
        Assert.Equal([50.5, 4.5, 4.5], seconds.Select(each => pacer.GetDelay(TimeSpan.FromSeconds(each)).TotalSeconds));
    }

    [Fact]
    public async Task A_slow_answer_is_announced_and_then_returned()
    {
        var clock = new FakeTimeProvider();
        var answer = new TaskCompletionSource<int>();
        var notes = Channel.CreateUnbounded<TimeSpan>();
        var waiting = SlowAnswer.WaitAsync(answer.Task, waited => notes.Writer.WriteAsync(waited).AsTask(), clock);

        clock.Advance(TimeSpan.FromSeconds(10));
        Assert.Equal(TimeSpan.FromSeconds(10), await notes.Reader.ReadAsync(TestContext.Current.CancellationToken));
        answer.SetResult(7);
        Assert.Equal(7, await waiting);
    }
}
