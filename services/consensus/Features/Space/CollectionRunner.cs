using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Grpc.Core;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Space;

/// <summary>The ways in which an attempt to collect garbage can end.</summary>
public enum CollectionOutcome
{
    /// <summary>The garbage is gone.</summary>
    Collected,

    /// <summary>An open upload has kept the collection from beginning.</summary>
    PutOff,

    /// <summary>The collection has failed on unreadable blocks, which have been replaced since.</summary>
    Healed,

    /// <summary>The collection has failed, and the next one would fail too.</summary>
    Failed,
}

/// <summary>The end of an attempt to collect garbage.</summary>
/// <param name="Outcome">The way in which it has ended.</param>
/// <param name="Duration">The time for which the IPFS daemon has worked on it.</param>
/// <param name="Obstacle">What the next collection waits for, and what to do about it.</param>
public sealed record CollectionResult(CollectionOutcome Outcome, TimeSpan Duration, string Obstacle = "");

/// <summary>
/// Has the local IPFS daemon collect garbage. Kubo deletes nothing while it cannot read the links of one pinned block, so this class also
/// has such blocks replaced. Not thread-safe.
/// </summary>
public sealed class CollectionRunner(
    V1.Connector.ConnectorClient connector,
    V1.HealingService.HealingServiceClient healing,
    V1.ScrubService.ScrubServiceClient scrubs,
    TimeProvider timeProvider,
    ILogger logger)
{
    private const int MaxUnreadableBlocks = 1024;

    /// <summary>The connector first waits for open uploads. A long one must not keep the turn from the other peers.</summary>
    private const uint MaxWaitSeconds = 60;

    private static readonly TimeSpan HealingTimeout = TimeSpan.FromMinutes(10);

    /// <summary>The unreadable blocks for which a scrub has been started. Starting it again would keep it from ever ending.</summary>
    private HashSet<Cid> _scrubbedFor = [];

    /// <summary>The blocks that were found whole after the last failure.</summary>
    private HashSet<Cid> _healed = [];

    /// <summary>Makes one attempt.</summary>
    /// <exception cref="RpcException">The connector or the IPFS daemon is away.</exception>
    public async Task<CollectionResult> RunAsync(RepoSpace space, CancellationToken cancellationToken)
    {
        // The connector limits each of its requests to the IPFS daemon, but an automatic collection has no limit.
        var began = timeProvider.GetTimestamp();
        var request = new V1.CollectRequest { MaxWaitSeconds = MaxWaitSeconds, IsRoutine = !space.IsShort };
        using var call = connector.Collect(request, cancellationToken: cancellationToken);
        var (error, unreadable, start, hasOnlyWaited) = await ReadAsync(call.ResponseStream, space, cancellationToken);
        var elapsed = timeProvider.GetElapsedTime(began);
        var duration = hasOnlyWaited ? TimeSpan.Zero : elapsed - TimeSpan.FromMilliseconds((long)start.WaitedMs);
        if (start.PutOff)
            return new(CollectionOutcome.PutOff, duration, "it waits for a long upload, which pauses when no space is left");
        if (unreadable.Count > 0)
            return await HealAsync(unreadable, duration, cancellationToken);

        (_scrubbedFor, _healed) = ([], []);
        return error.Length == 0
            ? new(CollectionOutcome.Collected, duration)
            : new(CollectionOutcome.Failed, duration, $"the last attempt has failed: {error}");
    }

    /// <summary>
    /// Reads a collection to its end. Returns its first error, the unreadable blocks, its last message about the wait for uploads, and
    /// whether it has only waited for the tracker.
    /// </summary>
    private async Task<(string Error, List<Cid> Unreadable, V1.RepoGcResponse Start, bool HasOnlyWaited)> ReadAsync(
        IAsyncStreamReader<V1.RepoGcResponse> responses, RepoSpace space, CancellationToken cancellationToken)
    {
        var (error, unreadable, start, hasOnlyWaited) = (string.Empty, new List<Cid>(), default(V1.RepoGcResponse), false);
        try
        {
            await foreach (var response in responses.ReadAllAsync(cancellationToken))
            {
                if (start is null && !response.PutOff)
                    SpaceLog.Collecting(logger, space.Size, space.Max);
                start = start is null || response is { PutOff: true } or { WaitedMs: > 0 } ? response : start;
                error = error.Length > 0 ? error : response.Keys.FirstOrDefault(static key => key.Error.Length > 0)?.Error ?? "";
                unreadable.AddRange(response.UnreadableBlocks.Take(MaxUnreadableBlocks - unreadable.Count).Select(block => block.ToCid()));
            }
        }
        catch (RpcException failure) when (failure.StatusCode is not (StatusCode.Unavailable or StatusCode.Cancelled))
        {
            (error, hasOnlyWaited) = (failure.Status.Detail, start is null && failure.StatusCode == StatusCode.Aborted);
        }

        return (error, unreadable, start ?? new(), hasOnlyWaited);
    }

    private async Task<CollectionResult> HealAsync(List<Cid> blocks, TimeSpan duration, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(HealingTimeout, timeProvider, cancellationToken);

        // Kubo does not say which pins have these blocks, and a disk that has lost one block may have lost others.
        if (!_scrubbedFor.IsSupersetOf(blocks))
            await scrubs.ScrubAsync(new V1.ScrubRequest { Start = true }, cancellationToken: deadline.Token);
        _scrubbedFor = [.. blocks];

        foreach (var block in blocks)
        {
            var request = new V1.HealContentRequest { Cid = block.ToByteString(), Direct = true };
            var response = await healing.HealContentAsync(request, cancellationToken: deadline.Token);
            if (response.Obstacle.Length > 0)
                return new(CollectionOutcome.Failed, duration, DescribeDamage(block, response.Obstacle));
        }

        // A block can match its hash and still not be what its CID says.
        if (_healed.IsSupersetOf(blocks))
            return new(CollectionOutcome.Failed, duration, DescribeDamage(blocks[0], "the IPFS daemon cannot decode it"));
        _healed = [.. blocks];
        SpaceLog.BlocksHealed(logger, blocks.Count);
        return new(CollectionOutcome.Healed, duration);
    }

    private static string DescribeDamage(Cid block, string reason) =>
        $"it waits for the damaged block {block} to be healed ({reason}). The peer is checking its copies, and "
        + "\"ipfs-cluster-ctl health copies --list\" then shows the damaged pin. Add that content again, or remove and purge the pin";
}
