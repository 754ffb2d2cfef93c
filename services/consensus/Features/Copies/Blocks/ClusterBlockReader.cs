using System.Runtime.CompilerServices;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>
/// Reads blocks from the peers of the cluster, for healing, serving, the checks of sites and backups. Each peer gets one request for all
/// the blocks that are asked of it, and a block goes on to its next peer when that request ends or falls silent. Every block is hashed, so
/// an untrusted peer is as good a source as any. Thread-safe.
/// </summary>
public sealed class ClusterBlockReader(
    IConsensus consensus, IPeerCalls calls, BlockSources sources, DamageReporter damage, TimeProvider timeProvider, ILogger logger)
{
    /// <summary>Returns exactly one result for each of up to 1,000 blocks, in any order. Each list fits into a gRPC message.</summary>
    public async IAsyncEnumerable<IReadOnlyList<BlockRead>> ReadAsync(
        IReadOnlyList<WantedBlock> wanted, BlockReadOptions options, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (wanted.Count > BackupLimits.MaxItems)
            throw new ClusterException(ClusterErrorKind.InvalidArgument, $"a call reads at most {BackupLimits.MaxItems} blocks");
        var blocks = await PrepareAsync(wanted, options, cancellationToken);
        var (started, open) = (timeProvider.GetTimestamp(), blocks.Count);
        var running = new List<BlockAttempt>();
        try
        {
            running.AddRange(AskNextPeers(blocks, options, TimeSpan.Zero));
            while (open > 0 && running.Count > 0 && await WaitAsync(running, started, options.Timeout, cancellationToken) is { } attempt)
            {
                var now = timeProvider.GetElapsedTime(started);
                if (!attempt.Next.IsCompleted)
                {
                    attempt.OverdueAt = null;
                    sources.MarkFailed(attempt.Peer);
                    running.AddRange(AskNextPeers(attempt.Blocks, options, now));
                }
                else if (!await attempt.Next)
                {
                    running.Remove(attempt);
                    await attempt.DisposeAsync();
                    running.AddRange(AskNextPeers(attempt.OverdueAt is null ? [] : attempt.Blocks, options, now));
                    if (attempt.Blocks.Where(static block => block.TryBeginFetch()).ToList() is [_, ..] indirect)
                        running.Add(Ask(calls.LocalPeer, indirect, options with { IsBackup = true }, fetches: true, now));
                }
                else if (Accept(attempt.Peer, attempt.TakeAnswers(now)) is [_, ..] found)
                {
                    open -= found.Count;
                    yield return found;
                }
            }
        }
        finally
        {
            foreach (var attempt in running)
                await attempt.DisposeAsync();
        }

        if (open > 0)
            yield return [.. blocks.Where(static block => !block.IsCompleted).Select(static block => block.Complete(isFound: false))];
    }

    /// <summary>Reads one block.</summary>
    public async Task<BlockRead> ReadOneAsync(WantedBlock wanted, BlockReadOptions options, CancellationToken cancellationToken) =>
        (await ReadAsync([wanted], options, cancellationToken).FirstAsync(cancellationToken))[0];

    /// <summary>
    /// Asks one peer for the blocks along some paths, and returns those that match their CIDs. This only saves round trips: the caller
    /// follows the links itself, and reads what is left out in the usual way.
    /// </summary>
    /// <param name="pin">The pin that has the blocks.</param>
    /// <param name="peer">The peer; the default value chooses the first holder.</param>
    /// <param name="paths">The paths.</param>
    /// <param name="cancellationToken">Ends the call.</param>
    public async Task<IReadOnlyList<V1.PathBlock>> ReadPathsAsync(
        Cid pin, PeerId peer, V1.ReadPathsRequest paths, CancellationToken cancellationToken)
    {
        var record = consensus.State.Find(pin);
        if (peer == default)
            peer = sources.Sort(record, sources.Choose(record, await sources.ListMembersAsync(cancellationToken)))[0];
        var result = await calls.CallAsync(peer, StoredBlocksHandler.PathsMethod, paths, cancellationToken);
        if (result.Succeeded)
            return [.. result.Value.Blocks.Where(static block => BlockHash.Matches(block.Cid.ToCid(), block.Data.Span) == true)];
        ScrubLog.BlockNotRead(logger, pin, peer, result.Error.Message);
        return [];
    }

    private async Task<List<SoughtBlock>> PrepareAsync(
        IReadOnlyList<WantedBlock> wanted, BlockReadOptions options, CancellationToken cancellationToken)
    {
        var members = options.Peers ?? await sources.ListMembersAsync(cancellationToken);
        var pins = new Dictionary<Cid, (Pin? Pin, PeerId[] Peers)>();
        var blocks = new List<SoughtBlock>(wanted.Count);
        foreach (var block in wanted)
        {
            if (!pins.TryGetValue(block.Pin, out var known))
            {
                var pin = block.Pin.IsDefined ? consensus.State.Find(block.Pin) : null;
                var peers = (options.Peers ?? sources.Choose(pin, members)).Where(peer => !options.SkipsLocal || peer != calls.LocalPeer);
                pins[block.Pin] = known = (pin, sources.Sort(pin, peers));
            }

            blocks.Add(new(blocks.Count, block, known.Pin, known.Peers, options));
        }

        return blocks;
    }

    private IEnumerable<BlockAttempt> AskNextPeers(IReadOnlyList<SoughtBlock> blocks, BlockReadOptions options, TimeSpan now) => blocks
        .SelectMany(static block => block.TakeNextPeers(), static (block, peer) => (Block: block, Peer: peer))
        .GroupBy(static next => next.Peer, static next => next.Block)
        .Select(group => Ask(group.Key, [.. group], options, fetches: false, now));

    private BlockAttempt Ask(PeerId peer, List<SoughtBlock> blocks, BlockReadOptions options, bool fetches, TimeSpan now)
    {
        var requester = new BlockRequester(calls, consensus, peer, blocks) { IsBackground = options.IsBackground };
        return new(peer, blocks, requester.AskAsync(options.IsBackup, fetches, CancellationToken.None), now);
    }

    /// <summary>Returns an attempt that has responded or is overdue; null when the time of the read is up.</summary>
    private async Task<BlockAttempt?> WaitAsync(
        List<BlockAttempt> running, long started, TimeSpan? timeout, CancellationToken cancellationToken)
    {
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var now = timeProvider.GetElapsedTime(started);
            if (running.Find(attempt => attempt.Next.IsCompleted || attempt.OverdueAt <= now) is { } due)
                return due;
            if (now >= timeout)
                return null;

            // Timers count whole milliseconds.
            var delay = running.Select(static attempt => attempt.OverdueAt).Append(timeout).Min() - now is { } left
                ? TimeSpan.FromMilliseconds(Math.Ceiling(left.TotalMilliseconds))
                : Timeout.InfiniteTimeSpan;
            Task any = Task.WhenAny(running.Select(static attempt => attempt.Next));
            await any.WaitAsync(delay, timeProvider, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    /// <summary>Records the answers of a peer, and returns the blocks that it is the first to send.</summary>
    private List<BlockRead> Accept(PeerId peer, IReadOnlyList<BlockAnswer> answers)
    {
        var found = new List<BlockRead>();
        foreach (var (block, miss, data, links) in answers.Where(static answer => !answer.Block.IsCompleted))
        {
            if (miss is null)
            {
                found.Add(block.Complete(isFound: true) with { Data = data, Links = links, Source = peer });
                if (block.IsSharded)
                    sources.MarkSource(block.Wanted.Pin, peer);
                continue;
            }

            block.AddMiss(miss);
            ScrubLog.BlockNotRead(logger, block.Wanted.Cid, peer, miss.Reason);
            if (miss.Kind == BlockMissKind.Corrupt || (miss.Kind == BlockMissKind.Missing && block.IsExpectedAt(peer)))
                damage.Report(peer, block.Wanted.Pin);
        }

        if (answers.Any(static answer => answer.Miss?.Kind == BlockMissKind.Failed))
            sources.MarkFailed(peer);
        return found;
    }
}
