using Cluster.Hosting.Workers;
using Libp2p;
using Libp2p.Transfers;

namespace Cluster.Consensus.PeerCalls;

/// <summary>
/// Limits the wait for a peer when a person waits for the answers of many, and tells a slow peer from a silent one. A call that its caller
/// has given up goes on in the background. If its answer comes late, as it does through a router's full queue, the next callers wait that
/// much longer. A silent peer thus costs them two seconds, and a slow one is still heard. Thread-safe.
/// </summary>
/// <param name="getSilence">Returns the time since the last byte from a peer; null if that is unknown.</param>
/// <param name="timeProvider">The clock.</param>
public sealed class SlowPeers(Func<PeerId, TimeSpan?> getSilence, TimeProvider timeProvider)
{
    /// <summary>The wait for a peer whose last answer was quick.</summary>
    public static readonly TimeSpan MinPatience = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan MaxPatience = TimeSpan.FromSeconds(20);

    /// <summary>The time after which a late answer says nothing about the link any more.</summary>
    private static readonly TimeSpan DelayTtl = TimeSpan.FromMinutes(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<PeerId, (TimeSpan Duration, long MeasuredAt)> _delays = [];

    /// <summary>For each peer, the start of the first call that it has missed since its last answer.</summary>
    private readonly Dictionary<PeerId, long> _missingSince = [];

    /// <summary>The peers for which a call goes on in the background. One is enough for each.</summary>
    private readonly HashSet<PeerId> _awaited = [];

    /// <summary>Makes a call whose duration shows how slow a peer is.</summary>
    /// <exception cref="TimeoutException">The answer is late. <see cref="IsSilent"/> says what that means.</exception>
    public async Task<T> CallAsync<T>(PeerId peer, Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken)
    {
        var started = timeProvider.GetTimestamp();
        var deadline = new Deadline(MaxPatience, timeProvider, CancellationToken.None);
        var running = MeasureAsync(peer, call, started, deadline.Token);
        var goesOn = false;
        try
        {
            if (await EndsInTimeAsync(peer, running, cancellationToken) && (running.IsCompletedSuccessfully || !deadline.HasExpired))
                return await running;
            lock (_lock)
            {
                // The answer may have arrived just now, and then has left nothing missing.
                if (!running.IsCompletedSuccessfully)
                    _missingSince.TryAdd(peer, started);
                goesOn = _awaited.Add(peer);
            }

            throw CreateError(started);
        }
        finally
        {
            _ = FinishAsync(peer, running, deadline, goesOn);
        }
    }

    /// <summary>Waits as long for a call that may be slow for reasons of its own, and learns nothing from it.</summary>
    /// <exception cref="TimeoutException">The answer is late.</exception>
    public async Task<T> WaitAsync<T>(PeerId peer, Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken)
    {
        var started = timeProvider.GetTimestamp();
        var deadline = new Deadline(Timeout.InfiniteTimeSpan, timeProvider, CancellationToken.None);
        var running = call(deadline.Token);
        try
        {
            return await EndsInTimeAsync(peer, running, cancellationToken) ? await running : throw CreateError(started);
        }
        finally
        {
            _ = FinishAsync(peer, running, deadline, goesOn: false);
        }
    }

    /// <summary>Returns whether a peer has owed an answer for ten seconds and sent nothing else either, or for two minutes.</summary>
    public bool IsSilent(PeerId peer)
    {
        TimeSpan missing;
        lock (_lock)
            missing = _missingSince.TryGetValue(peer, out var since) ? timeProvider.GetElapsedTime(since) : TimeSpan.Zero;
        return missing >= TransferWatch.DefaultStuckTimeout
            || (missing >= TransferWatch.SilenceTimeout && !(getSilence(peer) < TransferWatch.SilenceTimeout));
    }

    private TimeoutException CreateError(long started) =>
        new(FormattableString.Invariant($"no response within {timeProvider.GetElapsedTime(started).TotalSeconds:0} s"));

    private TimeSpan GetPatience(PeerId peer)
    {
        lock (_lock)
        {
            return !_delays.TryGetValue(peer, out var delay) || timeProvider.GetElapsedTime(delay.MeasuredAt) >= DelayTtl ? MinPatience
                : TimeSpan.FromTicks(Math.Min(MaxPatience.Ticks, MinPatience.Ticks + (2 * delay.Duration.Ticks)));
        }
    }

    /// <summary>The patience is read again at its end, because the late answer to an earlier call may have raised it.</summary>
    private async Task<bool> EndsInTimeAsync(PeerId peer, Task running, CancellationToken cancellationToken)
    {
        for (var waited = TimeSpan.Zero; !running.IsCompleted && GetPatience(peer) is var patience && patience > waited; waited = patience)
        {
            await running.WaitAsync(patience - waited, timeProvider, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            cancellationToken.ThrowIfCancellationRequested();
        }

        return running.IsCompleted;
    }

    private async Task<T> MeasureAsync<T>(PeerId peer, Func<CancellationToken, Task<T>> call, long started, CancellationToken ended)
    {
        try
        {
            var result = await call(ended);
            RecordAnswer(peer, started);
            return result;
        }
        catch (ClusterException error) when (error.Kind is ClusterErrorKind.Unimplemented or ClusterErrorKind.NotTrusted)
        {
            RecordAnswer(peer, started);
            throw;
        }
    }

    private void RecordAnswer(PeerId peer, long started)
    {
        var duration = timeProvider.GetElapsedTime(started);
        lock (_lock)
        {
            _missingSince.Remove(peer);
            if (duration > MinPatience / 2)
                _delays[peer] = (duration, timeProvider.GetTimestamp());
            else
                _delays.Remove(peer);
        }
    }

    /// <summary>The outcome has gone to the caller, or the caller has been told that there is none.</summary>
    private async Task FinishAsync(PeerId peer, Task running, Deadline deadline, bool goesOn)
    {
        using (deadline)
        {
            if (!goesOn && !running.IsCompleted)
                deadline.Restart(TimeSpan.Zero);
            await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        if (!goesOn)
            return;
        lock (_lock)
        {
            _awaited.Remove(peer);

            // A peer that was slow and has now died should not delay everybody for long.
            if (_missingSince.ContainsKey(peer))
                _delays.Remove(peer);
        }
    }
}
