using Cluster.Consensus.Census;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Cluster.Model;
using Google.Protobuf;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>Reads and hashes random blocks of the copies that followers report, and records the results. Thread-safe.</summary>
public sealed class FollowerSampler(
    IPeerCalls calls, IConsensus consensus, ClusterOptions options, SampleMisses misses, PassedSamples passed, ClusterBlockReader blocks,
    Random random, TimeProvider timeProvider, ILogger logger)
{
    /// <summary>The paths from the root to a leaf that make a sample.</summary>
    public const int Paths = 4;

    private const int MaxAttempts = 3;

    /// <summary>A trusted holder confirms a copy with a hash of the same age.</summary>
    private static readonly TimeSpan ConfirmationTtl = TimeSpan.FromDays(1);

    /// <summary>A confirmation begins no further sample after this time. Its caller asks again for the rest.</summary>
    private static readonly TimeSpan ConfirmationTimeout = TimeSpan.FromSeconds(5);

    private enum Reply
    {
        Sent,
        Withheld,

        /// <summary>The request got no turn, which says nothing about the follower.</summary>
        Postponed,

        /// <summary>The follower's version sends no blocks, or the hash function is unknown here.</summary>
        Uncheckable,
    }

    /// <summary>Is set when a follower has missed a block.</summary>
    public Signal Missed { get; } = new();

    /// <summary>Is set when copies are due that should not wait for the next regular round.</summary>
    public Signal RoundRequested { get; } = new();

    /// <summary>Returns whether the local peer samples the copies of a peer. No peer would report to a follower.</summary>
    public bool Covers(PeerId peer) => !options.FollowerMode && peer != calls.LocalPeer && !consensus.IsTrusted(peer);

    /// <summary>Returns those of up to 256 pins of which a follower reports a good copy; null if it sends no report.</summary>
    public async Task<List<Pin>?> ListClaimedAsync(PeerId follower, IReadOnlyList<Pin> pins, CancellationToken cancellationToken) =>
        await ReadReportAsync(follower, pins, cancellationToken) is (PeerPresence.Present, var claimed) ? claimed : null;

    /// <summary>Samples a copy that a follower has reported as good.</summary>
    /// <returns>Whether it has passed, or null if it cannot be sampled; and the bytes that were read.</returns>
    public async Task<(bool? HasPassed, long Bytes)> SampleAsync(PeerId follower, Pin pin, int paths, CancellationToken cancellationToken)
    {
        var sample = new BlockSample(pin, paths, random);
        while (sample.TryGetNext(out var block))
        {
            var (reply, data) = await RequestAsync(follower, pin.Cid, block, cancellationToken);
            if (reply == Reply.Withheld)
                await OnWithheldAsync(new(follower, pin.Cid, block), pin, cancellationToken);
            if (reply != Reply.Sent)
                return (reply == Reply.Uncheckable ? null : false, sample.Bytes);
            sample.Add(data.Span);
        }

        if (paths >= Paths)
            passed.Add(follower, pin);
        return (true, sample.Bytes);
    }

    /// <summary>Returns those of the pins that a follower has confirmed for which a sample backs its word.</summary>
    /// <returns>Null if the follower does not trust the local peer, which therefore cannot sample it.</returns>
    public async Task<List<Pin>?> ListProvenAsync(PeerId follower, IReadOnlyList<Pin> pins, CancellationToken cancellationToken)
    {
        var (presence, claimed) = await ReadReportAsync(follower, pins, cancellationToken);
        if (presence is PeerPresence.Legacy or PeerPresence.Rejecting && !misses.IsFailing(follower))
            return presence == PeerPresence.Legacy ? [.. pins] : null;

        // One copy is sampled in any case, which finds a follower that has deleted everything since its last samples.
        var (start, proven) = (timeProvider.GetTimestamp(), new List<Pin>());
        foreach (var pin in claimed.OrderBy(_ => random.Next()).TakeWhile(_ => !misses.IsFailing(follower)))
        {
            var isRecent = proven.Count > 0 && passed.Contains(follower, pin, ConfirmationTtl);
            var hasTime = timeProvider.GetElapsedTime(start) < ConfirmationTimeout;
            if (isRecent || (hasTime && (await SampleAsync(follower, pin, Paths, cancellationToken)).HasPassed != false))
                proven.Add(pin);
        }

        return misses.IsFailing(follower) ? [] : proven;
    }

    /// <summary>Asks again for a block that a follower owes, unless it admits the damage.</summary>
    public async Task RecheckAsync(SampleMiss miss, CancellationToken cancellationToken)
    {
        var wasFailing = misses.IsFailing(miss.Follower);
        var pin = FindAllocated(miss);
        var claimed = pin is null ? null : await ListClaimedAsync(miss.Follower, [pin], cancellationToken);
        if (!consensus.State.Contains(miss.Pin))
            misses.Remove(miss);
        else if (claimed is [] && FindAllocated(miss) is not null)
            misses.OnAdmitted(miss);
        else if ((await RequestAsync(miss.Follower, miss.Pin, miss.Block, cancellationToken)).Reply is var reply && reply == Reply.Sent)
            misses.Remove(miss);
        else if (pin is null)
            misses.OnReleased(miss);
        else if (claimed is [_] && reply == Reply.Withheld)
            misses.OnDenied(miss);
        if (wasFailing && !misses.IsFailing(miss.Follower))
        {
            SamplingLog.Recovered(logger, miss.Follower);
            RoundRequested.Set();
        }
    }

    private Pin? FindAllocated(SampleMiss miss) =>
        consensus.State.Find(miss.Pin) is { } pin && !pin.IsRemoteFor(miss.Follower) ? pin : null;

    private async Task OnWithheldAsync(SampleMiss miss, Pin pin, CancellationToken cancellationToken)
    {
        // The follower may have stopped or unpinned the content since its report.
        passed.Forget(miss.Follower, miss.Pin);
        if (await ListClaimedAsync(miss.Follower, [pin], cancellationToken) is not [_] || FindAllocated(miss)?.MaxDepth != pin.MaxDepth)
            return;
        SamplingLog.Failed(logger, miss.Follower, miss.Pin, miss.Block);
        passed.Forget(miss.Follower);
        var failures = misses.OnFailed(miss);
        Missed.Set();

        // An honest follower then finds the damage and heals it. The reader does not report a block that was merely unreadable.
        await StartScrubAsync(miss.Follower, miss.Pin, cancellationToken);

        // A second failure suggests a lost disk, whose copies the samples would find only one at a time.
        if (failures == 2)
            await StartScrubAsync(miss.Follower, pin: default, cancellationToken);
    }

    private async Task StartScrubAsync(PeerId follower, Cid pin, CancellationToken cancellationToken)
    {
        var scrub = new V1.ScrubRequest { Cid = pin.ToByteString(), Start = true };
        if ((await calls.CallAsync(follower, ScrubHandler.Method, scrub, cancellationToken)).Error is { } error)
            SamplingLog.NotSampled(logger, follower, error.Message);
    }

    /// <summary>Reads a block from this follower alone. Repeated silence counts as a miss, or a follower could evade samples.</summary>
    private async Task<(Reply Reply, ByteString Data)> RequestAsync(
        PeerId follower, Cid pin, Cid block, CancellationToken cancellationToken)
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var read = await blocks.ReadOneAsync(new(pin, block), new() { Peers = [follower] }, cancellationToken);
            Reply? reply = read switch
            {
                { Outcome: BlockOutcome.Found } => Reply.Sent,
                { Outcome: BlockOutcome.Absent } => Reply.Withheld,
                { Misses: [{ Kind: BlockMissKind.Unsupported }] } => Reply.Uncheckable,
                { Misses: [{ IsBusy: true }] } => Reply.Postponed,
                _ => null,
            };
            if (reply is not null)
                return (reply.Value, read.Data);
        }

        return (Reply.Withheld, ByteString.Empty);
    }

    private async Task<(PeerPresence Presence, List<Pin> Claimed)> ReadReportAsync(
        PeerId follower, IReadOnlyList<Pin> pins, CancellationToken cancellationToken)
    {
        var cids = pins.Select(static pin => pin.Cid).Distinct().Order().Select(static cid => cid.ToByteString());
        var pages = calls.StreamAsync(follower, CopyReportHandler.Method, new() { Cids = { cids } }, cancellationToken);
        var (report, claimed) = (new PeerReport(follower), new List<Pin>());

        // At most the header and the end have pages without a copy, and a follower must not keep the stream open indefinitely.
        await foreach (var page in pages.Take(pins.Count + 2))
        {
            if (!page.Succeeded)
            {
                SamplingLog.NotSampled(logger, follower, page.Error.Message);
                return (ToPresence(page.Error.Kind), []);
            }

            report.Add(page.Value);
            claimed.AddRange(pins.Where(report.ListsGoodCopy));
        }

        return (report.Presence, claimed);

        static PeerPresence ToPresence(PeerFailure failure) => failure switch
        {
            PeerFailure.Unsupported => PeerPresence.Legacy,
            PeerFailure.NotTrusted => PeerPresence.Rejecting,
            _ => PeerPresence.Unreachable,
        };
    }
}
