using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Claims;
using Cluster.Pinset.SystemRecords;
using Libp2p;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Consensus.Backup;

/// <summary>The claims of a saved pin that the pinset lacks. No I/O.</summary>
/// <param name="Result">The result if the restore succeeds. The other members have a meaning only if it <see cref="IsWanted"/>.</param>
internal sealed record MissingClaims(Api.RestoreResult Result)
{
    /// <summary>The saved pin, without holders.</summary>
    public Pin Pin { get; init; } = new();

    /// <summary>Whether <see cref="Pin"/> is written as the administrator's claim.</summary>
    public bool IsClaim { get; init; }

    /// <summary>The pin in the pinset; null if there is none.</summary>
    public Pin? Existing { get; init; }

    /// <summary>The requests that have outlasted an administrator's unpin. They take effect again when the pin returns.</summary>
    public RequestTally Dormant { get; init; } = RequestTally.Empty;

    public IReadOnlyList<PinningRequest> Requests { get; init; } = [];

    /// <summary>The records of the versions of sites that these requests keep.</summary>
    public IReadOnlyList<Pin> Versions { get; init; } = [];

    public bool IsWanted => Result.Outcome == Api.RestoreOutcome.Restored;

    /// <summary>Whether the pinset has all claims already, so that at most the content is missing.</summary>
    public bool IsEmpty => Existing is not null && !IsClaim && Requests.Count == 0;

    /// <summary>
    /// Turns the requests for content that was fetched into those of an upload. They are older than any fetch timeout, so they would
    /// otherwise be given up in the moment before the trackers know of the uploaded blocks.
    /// </summary>
    /// <param name="size">The uploaded bytes.</param>
    /// <param name="wholeSize">If blocks were left out, the size that counts until a holder has measured the content; otherwise 0.</param>
    public MissingClaims WithUploadedBytes(long size, long wholeSize) => this with
    {
        Requests =
        [
            .. Requests.Select(request =>
                request.Size == 0 ? request with { Size = size, RetainedSize = Math.Max(request.RetainedSize, wholeSize) } : request),
        ],
    };

    /// <summary>Returns the pin with the depth and the factors that the existing and the missing claims need together.</summary>
    public Pin Combine()
    {
        var factors = Requests.Select(static request => request.Replication)
            .Concat(new[] { IsClaim ? Pin : null, Existing }.OfType<Pin>().Select(static pin => pin.Options.Replication))
            .DefaultIfEmpty(Pin.Options.Replication)
            .Aggregate(StrengtheningRule.Max);
        var isRequested = Requests.Count > 0 || Dormant.Count > 0;
        var isDirect = (Existing is null || Existing.MaxDepth == 0) && !isRequested && (IsEmpty || (IsClaim && Pin.MaxDepth == 0));
        var depth = Pin.Type != PinType.Data ? Pin.MaxDepth : isDirect ? 0 : PinDepth.Recursive;
        var options = Pin.Options with { Replication = PinPlanner.WidenForRequests(factors, Dormant), ExpireAt = GoTime.Zero };
        return Pin with { MaxDepth = depth, Options = Pin.Type == PinType.Data ? options with { Mode = PinDepth.ToMode(depth) } : options };
    }

    /// <summary>Returns the operations that write the missing claims.</summary>
    /// <param name="place">Gives a pin its holders.</param>
    /// <param name="renewal">The existing pin as it is written again, so that its holders take the uploaded blocks; or null.</param>
    public StateOperation[] ToOperations(Func<Pin, Pin> place, Pin? renewal)
    {
        List<StateOperation> operations = [.. Requests.Select(static request => StateOperation.Put(request.ToPin()))];
        if ((IsClaim ? Pin : renewal) is { } claim)
            operations.Add(StateOperation.Put(place(claim)));
        if (!IsClaim && !IsEmpty && ClaimRule.CanBeRequested(Pin.Type))
            operations.Add(StateOperation.Strengthen(place(Combine())));
        return [.. operations, .. Versions.Select(StateOperation.Put)];
    }

    /// <summary>Returns a pin with the peers that have received its blocks. A move that is in progress goes on.</summary>
    public Pin Allocate(Pin pin, IReadOnlyList<PeerId> holders)
    {
        PeerId[] leaving = [.. Existing?.LeavingPeers.Except(holders) ?? []];
        var isChosen = Existing is { HasUserAllocations: true } && holders.Any(Existing.IsAllocatedTo);
        return pin with { Allocations = [.. holders, .. leaving], LeavingPeers = leaving, HasUserAllocations = isChosen };
    }
}
