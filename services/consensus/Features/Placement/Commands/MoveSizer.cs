using Cluster.Consensus.Census;
using Cluster.Contracts;
using Ipld;

namespace Cluster.Consensus.Placement;

/// <summary>
/// Gives the pins of a survey their sizes, which a census of all pins lacks. Without its size, a pin that fits nowhere would seem queued
/// for ever. Sizes cost requests, so they are read only until a move is found that can really start. Not thread-safe.
/// </summary>
/// <param name="census">Reads the sizes.</param>
/// <param name="add">Takes each pin with its final status.</param>
internal sealed class MoveSizer(ICopyCensus census, Action<PinCensus, MoveStatus, StopRisk> add)
{
    private readonly List<WaitingPin> _page = [];
    private bool _hasFoundMove;

    /// <summary>Passes a pin on, now or with a later page. Returns true, as the visitor of a census that goes on.</summary>
    public async ValueTask<bool> AddAsync(
        PinCensus pin, Func<PinCensus, MoveStatus> getStatus, StopRisk risk, CancellationToken cancellationToken)
    {
        var status = getStatus(pin);
        var needsSize = !_hasFoundMove && status.Move is { Receivers.Count: > 0, Size: 0 };
        if (needsSize)
            _page.Add(new(pin, getStatus, risk));
        else
            add(pin, status, risk);
        if (_page.Count == CopyLimits.MaxCids)
            await FlushAsync(cancellationToken);
        return true;
    }

    /// <summary>Passes on the pins that still wait for their sizes.</summary>
    public async Task FlushAsync(CancellationToken cancellationToken)
    {
        var counted = await census.CountAsync(_page.Select(static waiting => waiting.Cid), cancellationToken);
        foreach (var waiting in _page)
        {
            var size = counted.GetValueOrDefault(waiting.Cid)?.GetSize() ?? 0;
            var sized = WithSize(waiting.Census, (ulong)size);
            var status = waiting.GetStatus(sized);
            if (status.Move is { Receivers.Count: > 0 })
                _hasFoundMove = true;
            add(sized, status, waiting.Risk);
        }

        _page.Clear();
    }

    private static PinCensus WithSize(PinCensus pin, ulong size) =>
        pin with { Copies = [.. pin.Copies.Select(copy => copy with { Size = size })] };

    /// <summary>A pin that waits for its size.</summary>
    /// <param name="Census">Its copies, so far without sizes.</param>
    /// <param name="GetStatus">Plans its move again.</param>
    /// <param name="Risk">The risk of a stop, which is passed on unchanged.</param>
    private readonly record struct WaitingPin(PinCensus Census, Func<PinCensus, MoveStatus> GetStatus, StopRisk Risk)
    {
        public Cid Cid => Census.Pin.Cid;
    }
}
