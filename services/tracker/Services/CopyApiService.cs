using System.Collections.Concurrent;
using System.Diagnostics;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Tracker.Clients;
using Cluster.Tracker.Copies;
using Cluster.Tracker.Evidence;
using Cluster.Tracker.Operations;
using Grpc.Core;
using Ipld;

namespace Cluster.Tracker.Services;

/// <summary>The contract <c>CopyService</c>.</summary>
public sealed class CopyApiService(PinTracker tracker, ConnectorConnection connector, CopyVerifier verifier, TimeProvider timeProvider)
    : CopyService.CopyServiceBase
{
    /// <summary>Any peer can pass for a volunteer, and must not queue the whole repository ahead of the hashes for a move.</summary>
    private const int MaxHashesForVolunteers = 32;

    private readonly ConcurrentDictionary<Cid, Task> _hashesForVolunteers = new();

    /// <inheritdoc/>
    public override async Task<ConfirmCopiesResponse> ConfirmCopies(ConfirmCopiesRequest request, ServerCallContext context)
    {
        CopyLimits.ThrowIfTooMany(request.Copies.Count);
        await tracker.Sequence.WaitAsync(request.Sequence, context.CancellationToken);
        var copies = request.Copies.Select(copy => (Cid: copy.Cid.ToCid(), copy.Direct)).ToList();
        var stop = request.Stop is { } terms
            ? new StopTerms(terms.AfterReleaseDelay, TimeSpan.FromSeconds(terms.WaitedSeconds)) { IsDrain = terms.Drain }
            : null;
        Action<Cid, HashNeed> hash = request.ForVolunteer ? HashForVolunteer : verifier.Enqueue;
        var confirmations = await Task.WhenAll(copies.Select(copy => request.Probe
            ? ProbeAsync(copy.Cid, copy.Direct, context.CancellationToken)
            : ConfirmAsync(copy.Cid, copy.Direct, stop, hash, context.CancellationToken)));
        return new ConfirmCopiesResponse { IpfsPeerId = connector.DaemonId, Confirmations = { confirmations } };
    }

    /// <inheritdoc/>
    public override Task<GetLocalCopyResponse> GetLocalCopy(GetLocalCopyRequest request, ServerCallContext context) =>
        Task.FromResult(tracker.View(request.Cid.ToCid()).Pin is { HasCopy: true } pin
            ? new GetLocalCopyResponse { Pinned = true, Damaged = pin.IsDamaged }
            : new GetLocalCopyResponse());

    /// <summary>
    /// Tells whether the IPFS daemon keeps content of a CID. An add pins its content before the tracker learns of it, and the parts of a
    /// split CAR file are kept by other pins until the last one arrives. A disk that comes back may have pins that are allocated to other
    /// peers by now, for which the index has no row.
    /// </summary>
    private async Task<Confirmation> ProbeAsync(Cid cid, bool direct, CancellationToken cancellationToken)
    {
        var row = tracker.View(cid).Pin;
        if (row is { HasCopy: true })
            return new Confirmation { Pinned = true };
        if (connector.Health is not { Up: true })
            return new Confirmation { Reason = "its IPFS daemon is unavailable" };
        var result = await connector.CallAsync(cid, direct || row is { MaxDepth: 0 } ? 0 : -1, cancellationToken);
        if (result.Error is { } error)
            return new Confirmation { Reason = error };
        var isPinned = result.HasUpload || result.Kind is IpfsPinStatus.Recursive or IpfsPinStatus.Direct;
        return isPinned || row is not null ? new Confirmation { Pinned = isPinned } : new Confirmation { Reason = "it cannot tell yet" };
    }

    private async Task<Confirmation> ConfirmAsync(
        Cid cid, bool direct, StopTerms? stop, Action<Cid, HashNeed> hash, CancellationToken cancellationToken)
    {
        var obstacle = await FindObstacleAsync(cid, direct, stop, hash, cancellationToken);
        return new Confirmation { Confirmed = obstacle is null, Reason = obstacle ?? string.Empty };
    }

    private async Task<string?> FindObstacleAsync(
        Cid cid, bool direct, StopTerms? stop, Action<Cid, HashNeed> hash, CancellationToken cancellationToken)
    {
        if (FindObstacle(cid, direct, stop, hash) is { } reason)
            return reason;

        // The index does not know yet of a pin that was removed by hand.
        var asOf = timeProvider.GetUtcNow();
        var result = await connector.CallAsync(cid, direct ? 0 : -1, cancellationToken);
        if (result.Error is not null)
            return result.Error;
        tracker.Observe([(cid, result.Kind)], asOf, recover: false);
        return FindObstacle(cid, direct, stop, hash);
    }

    private void HashForVolunteer(Cid cid, HashNeed need)
    {
        foreach (var ended in _hashesForVolunteers.Where(static each => each.Value.IsCompleted))
            _hashesForVolunteers.TryRemove(ended);
        if (_hashesForVolunteers.Count < MaxHashesForVolunteers)
            _hashesForVolunteers[cid] = verifier.HashAsync(cid, need, isForUpload: false);
    }

    private string? FindObstacle(Cid cid, bool direct, StopTerms? stop, Action<Cid, HashNeed> hash)
    {
        if (connector.Health is not { Up: true })
            return "its IPFS daemon is unavailable";
        if (tracker.IsVolunteer && tracker.IsChosen(tracker.View(cid).Pin))
            return "it is a volunteer, which may give this copy up at any time";
        var status = tracker.ConfirmCopy(cid, direct, stop);
        if (status == CopyStatus.Unverified && tracker.Apply((core, now) => core.Checks.Ask(cid, stop, now)) is { } need)
            hash(cid, need);
        return status switch
        {
            CopyStatus.Confirmed => null,
            CopyStatus.NotAllocated => "its pinset does not allocate the CID to it",
            CopyStatus.NotPinned => "it has not pinned the CID yet",
            CopyStatus.TooRecent => "its copy is younger than replicas.release_delay",
            CopyStatus.Unverified => "it is verifying its copy",
            CopyStatus.Damaged => "its copy is damaged",
            _ => throw new UnreachableException(),
        };
    }
}
