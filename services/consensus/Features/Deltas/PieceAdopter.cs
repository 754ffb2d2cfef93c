using Cluster.Hosting.Workers;
using Cluster.Pinset;

namespace Cluster.Consensus.Deltas;

/// <summary>Takes the mark off a piece soon after a request for its CID has arrived from a peer that did not know the piece.</summary>
internal sealed class PieceAdopter(PinStore state, UploadStore uploads, TimeProvider timeProvider) : IWorker
{
    /// <summary>A pass reads every piece, so the pause after it is this many times as long.</summary>
    private const int PauseFactor = 50;

    private static readonly TimeSpan MinPause = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MaxPause = TimeSpan.FromMinutes(1);

    private ulong _sequence;

    public string Name => "piece-adoption";

    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        var start = timeProvider.GetTimestamp();
        _sequence = state.Totals.Sequence;
        var pieces = uploads.ListReachable(PinScope.Background).SelectMany(static upload => upload.Pieces);
        await uploads.UnmarkAdoptedAsync(pieces, cancellationToken);
        var pause = Math.Clamp(timeProvider.GetElapsedTime(start).Ticks * PauseFactor, MinPause.Ticks, MaxPause.Ticks);
        return Pace.Idle.NotBefore(TimeSpan.FromTicks(pause));
    }

    public Task WaitAsync(CancellationToken cancellationToken) => state.WaitForChangeAsync(_sequence, cancellationToken);
}
