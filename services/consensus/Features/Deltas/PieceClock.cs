using Cluster.Consensus.Pinning;
using Cluster.Hosting.Workers;
using Cluster.Model.PinningService;

namespace Cluster.Consensus.Deltas;

/// <summary>Keeps a clock that is behind from shortening the life of the pieces that its peer accepts. Thread-safe.</summary>
internal sealed class PieceClock(RemovalGate gate, TimeProvider timeProvider)
{
    private static readonly TimeSpan MajorityTimeout = TimeSpan.FromSeconds(1);

    private volatile Sighting _last = new(At: null, []);

    /// <summary>Returns the date for a new piece, which is the time of the majority if that is later than the local one.</summary>
    public async Task<DateTimeOffset> GetDateAsync(CancellationToken cancellationToken)
    {
        var local = timeProvider.GetUtcNow();
        using var deadline = new Deadline(MajorityTimeout, timeProvider, cancellationToken);
        try
        {
            return (await gate.GetAgreedTimeAsync(deadline.Token))?.ToDateTimeOffset() is { } agreed && agreed > local ? agreed : local;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // A member that hangs must not hold up the upload.
            return local;
        }
    }

    /// <summary>Notes all pieces that exist now. Any other one must arrive later, whatever its date says.</summary>
    public void Observe(IEnumerable<PinningRequest> pieces) =>
        _last = new(timeProvider.GetTimestamp(), pieces.ToDictionary(static piece => piece.Id, _last.GetLastAbsence));

    /// <summary>Returns whether a piece has expired after a further time, both by its date and by the monotonic clock.</summary>
    public bool HasExpired(PinningRequest piece, DateTimeOffset now, TimeSpan after = default) => UploadPiece.GetExpiry(piece) < now + after
        && (_last.GetLastAbsence(piece) is not { } absence || timeProvider.GetElapsedTime(absence) + after >= UploadPiece.Ttl);

    private sealed record Sighting(long? At, Dictionary<PinningRequestId, long?> Absences)
    {
        /// <summary>Returns the last timestamp at which a piece was not there; null if it may be older than this process.</summary>
        public long? GetLastAbsence(PinningRequest piece) => Absences.GetValueOrDefault(piece.Id, At);
    }
}
