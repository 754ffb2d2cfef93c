using System.Diagnostics;
using Libp2p.Tests.Networks;
using static System.FormattableString;

namespace Cluster.EndToEnd.Tests.Modest;

/// <summary>The link of a machine in a network namespace. A relay carries its packets to and from the switch <c>lan</c>.</summary>
internal sealed class SlowCable : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    private readonly Process _relay;

    private SlowCable(Process relay) => _relay = relay;

    /// <summary>Returns null if this system cannot limit the link, which <see cref="LimitFactAttribute"/> reports.</summary>
    public static async Task<SlowCable?> TryInsertAsync(Network network, string machine, LinkLimits limits)
    {
        if (!Limit.Cable.CanBeSet())
            return null;
        var firstLine = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        string[] arguments =
        [
            .. network.CommandOn("lan"), "python3", "tests/support/slow_cable.py", $"{machine}-eth0",
            Invariant($"{limits.BitsPerSecond}"), Invariant($"{limits.RoundTrip.TotalMilliseconds}"),
            Invariant($"{limits.Queue.TotalMilliseconds}"),
        ];
        var relay = PublishedPrograms.Start("env", arguments, line => firstLine.TrySetResult(line), line => firstLine.TrySetResult(line));
        Assert.Equal("ready", await firstLine.Task.WaitAsync(Timeout));
        return new SlowCable(relay);
    }

    /// <summary>From now on, each packet of the machine waits for the whole length of the queue.</summary>
    public async Task FillQueueAsync()
    {
        await _relay.StandardInput.WriteLineAsync();
        await _relay.StandardInput.FlushAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _relay.StandardInput.Close();
        await _relay.WaitForExitAsync().WaitAsync(Timeout);
        _relay.Dispose();
    }
}
