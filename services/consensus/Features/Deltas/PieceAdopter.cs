using Cluster.Hosting.Workers;
using Cluster.Pinset;

namespace Cluster.Consensus.Deltas;

/// <summary>Takes the mark off a piece soon after a request for its CID has arrived from a peer that did not know the piece.</summary>
internal sealed class PieceAdopter(PinStore state, UploadStore uploads, TimeProvider timeProvider) : IWorker
{
    /// <summary>A pass reads every piece, so the pause after it is this many times as long.</summary>
    private static readonly WorkRest Rest = new(50) { Min = TimeSpan.FromSeconds(2), Max = TimeSpan.FromMinutes(1) };

    private ulong _sequence;

    public string Name => "piece-adoption";

    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        var start = timeProvider.GetTimestamp();
        _sequence = state.Totals.Sequence;
        var pieces = uploads.ListReachable(PinScope.Background).SelectMany(static upload => upload.Pieces);
        await uploads.UnmarkAdoptedAsync(pieces, cancellationToken);
        return Pace.Idle.NotBefore(Rest.After(timeProvider.GetElapsedTime(start)));
    }

    public Task WaitAsync(CancellationToken cancellationToken) => state.WaitForChangeAsync(_sequence, cancellationToken);
}
