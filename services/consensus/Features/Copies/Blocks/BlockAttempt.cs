using Libp2p;

namespace Cluster.Consensus.Copies;

/// <summary>A running request to one peer. It reads one message ahead, so a slow caller slows the peer down. Not thread-safe.</summary>
internal sealed class BlockAttempt : IAsyncDisposable
{
    /// <summary>A peer that is down or frozen delays the next one no longer than this.</summary>
    private static readonly TimeSpan FirstResponseDelay = TimeSpan.FromSeconds(1);

    /// <summary>A peer that has begun to respond gets more time, because a second request would share a slow link with it.</summary>
    private static readonly TimeSpan NextResponseDelay = TimeSpan.FromSeconds(4);

    private readonly CancellationTokenSource _ended = new();
    private readonly IAsyncEnumerator<IReadOnlyList<BlockAnswer>> _answers;

    /// <param name="peer">The peer.</param>
    /// <param name="blocks">The blocks that it is asked for.</param>
    /// <param name="answers">Its answers.</param>
    /// <param name="now">The time since the read began.</param>
    public BlockAttempt(PeerId peer, IReadOnlyList<SoughtBlock> blocks, IAsyncEnumerable<IReadOnlyList<BlockAnswer>> answers, TimeSpan now)
    {
        (Peer, Blocks, OverdueAt) = (peer, blocks, now + FirstResponseDelay);
        _answers = answers.GetAsyncEnumerator(_ended.Token);
        Next = _answers.MoveNextAsync().AsTask();
    }

    public PeerId Peer { get; }

    public IReadOnlyList<SoughtBlock> Blocks { get; }

    /// <summary>Completes with true when there are answers to take, and with false at the end.</summary>
    public Task<bool> Next { get; private set; }

    /// <summary>The time at which the next peers are asked too; null if they have been.</summary>
    public TimeSpan? OverdueAt { get; set; }

    public IReadOnlyList<BlockAnswer> TakeAnswers(TimeSpan now)
    {
        var answers = _answers.Current;
        OverdueAt = OverdueAt is null ? null : now + NextResponseDelay;
        Next = _answers.MoveNextAsync().AsTask();
        return answers;
    }

    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync();
        await ((Task)Next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await _answers.DisposeAsync();
        _ended.Dispose();
    }
}
