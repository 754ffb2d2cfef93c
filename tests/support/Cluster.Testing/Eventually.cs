using System.Diagnostics;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Xunit;

namespace Cluster.Testing;

/// <summary>Polls for a condition that no signal announces. Prefer a signal where the tested code has one.</summary>
public static class Eventually
{
    // Long enough for a busy machine. A test that passes does not wait for it.
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan InProcessInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan RemoteInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Waits until a condition holds, and fails the test with the given text if it does not in time.</summary>
    public static Task HoldsAsync(Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string what = "") =>
        HoldsAsync(() => Task.FromResult(condition()), what);

    /// <inheritdoc cref="HoldsAsync(Func{bool}, string)"/>
    public static Task HoldsAsync(Func<Task<bool>> condition, [CallerArgumentExpression(nameof(condition))] string what = "") =>
        PollAsync(DefaultTimeout, InProcessInterval, async () => await condition() ? null : what, null);

    /// <summary>Repeats a check of another process until it succeeds.</summary>
    /// <param name="limit">The timeout.</param>
    /// <param name="missing">Returns what is missing, or null. A peer that does not respond counts as missing.</param>
    /// <param name="report">Returns a text that is added to the failure message.</param>
    public static Task HoldsAsync(TimeSpan limit, Func<Task<string?>> missing, Func<string>? report = null)
    {
        return PollAsync(limit, RemoteInterval, CheckAsync, report);

        async Task<string?> CheckAsync()
        {
            try
            {
                return await missing();
            }
            catch (Exception error) when (error is HttpRequestException or SocketException or TaskCanceledException)
            {
                return error.Message;
            }
        }
    }

    private static async Task PollAsync(TimeSpan timeout, TimeSpan interval, Func<Task<string?>> missing, Func<string>? report)
    {
        var start = Stopwatch.GetTimestamp();
        while (await missing() is { } what)
        {
            if (Stopwatch.GetElapsedTime(start) >= timeout)
                Assert.Fail($"not within {timeout}: {what}\n{report?.Invoke()}");
            await Task.Delay(interval);
        }
    }
}
