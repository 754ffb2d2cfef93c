using Cluster.Consensus.Pinning;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Cluster.Model.PinningService;
using Cluster.Pinset;

namespace Cluster.Consensus.Deltas;

/// <summary>
/// Removes the pieces of abandoned uploads when the time of a majority has passed their expiry. It also removes those of a user who was
/// removed through a peer that had not heard of them, and the heads of resumable uploads that have been finished for a day.
/// </summary>
internal sealed class UploadExpirer(PinStore state, UploadStore uploads, PieceClock clock, RemovalGate gate, TimeProvider timeProvider)
    : IWorker
{
    private const int PageSize = 256;

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan ReceiptTtl = TimeSpan.FromDays(1);

    public string Name => "piece-expiry";

    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        clock.Observe(uploads.ListReachable(PinScope.Background).SelectMany(static upload => upload.Pieces));
        var candidates = ListExpired(timeProvider.GetUtcNow(), static _ => true).Select(static piece => piece.Id).ToHashSet();
        if (candidates.Count == 0 || await gate.TryGetPermitAsync(cancellationToken) is not { } permit)
            return Pace.After(Interval);
        var expired = ListExpired(permit.Time.ToDateTimeOffset(), piece => candidates.Contains(piece.Id));
        return expired.Length > 0 && await permit.TryCommitAsync(RequestPlanner.PlanRemoval(expired), cancellationToken)
            ? Pace.Busy
            : Pace.After(Interval);
    }

    private PinningRequest[] ListExpired(DateTimeOffset now, Func<PinningRequest, bool> mayEndAsOrphan)
    {
        using var snapshot = state.CreateSnapshot();
        var access = state.Access.Current;
        var ended = snapshot.Uploads.List().SelectMany(upload => upload.Pieces.Where(piece =>
            (upload.IsOrphan(piece, access) && mayEndAsOrphan(piece)) || clock.HasExpired(piece, now)
            || ResumableNotes.ReadResult(piece)?.Finished.ToDateTimeOffset() < now - ReceiptTtl));
        return [.. ended.Take(PageSize)];
    }
}
