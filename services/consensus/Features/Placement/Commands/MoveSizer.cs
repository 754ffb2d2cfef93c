using Cluster.Consensus.Census;
using Cluster.Contracts;

namespace Cluster.Consensus.Placement;

/// <summary>
/// Gives the pins of a survey their sizes, which a census of all pins lacks. Without its size, a pin that fits nowhere would seem queued
/// for ever. Sizes cost requests, so they are read only until a move is found that can really start. Not thread-safe.
/// </summary>
/// <param name="census">Reads the sizes.</param>
/// <param name="add">Takes each pin with its final status.</param>
internal sealed class MoveSizer(ICopyCensus census, Action<PinCensus, MoveStatus, StopRisk> add)
{
    private readonly List<(PinCensus Pin, Func<PinCensus, MoveStatus> GetStatus, StopRisk Risk)> _page = [];
    private bool _hasFoundMove;

    /// <summary>Passes a pin on, now or with a later page. Returns true, as the visitor of a census that goes on.</summary>
    public async ValueTask<bool> AddAsync(
        PinCensus pin, Func<PinCensus, MoveStatus> getStatus, StopRisk risk, CancellationToken cancellationToken)
    {
        var status = getStatus(pin);
        if (_hasFoundMove || status.Move is not { Receivers.Count: > 0, Size: 0 })
            add(pin, status, risk);
        else
            _page.Add((pin, getStatus, risk));
        if (_page.Count == CopyLimits.MaxCids)
            await FlushAsync(cancellationToken);
        return true;
    }

    /// <summary>Passes on the pins that still wait for their sizes.</summary>
    public async Task FlushAsync(CancellationToken cancellationToken)
    {
        var counted = await census.CountAsync(_page.Select(static each => each.Pin.Pin.Cid), cancellationToken);
        foreach (var (pin, getStatus, risk) in _page)
        {
            var size = (ulong)(counted.GetValueOrDefault(pin.Pin.Cid)?.GetSize() ?? 0);
            var sized = pin with { Copies = [.. pin.Copies.Select(copy => copy with { Size = size })] };
            var status = getStatus(sized);
            _hasFoundMove |= status.Move is { Receivers.Count: > 0 };
            add(sized, status, risk);
        }

        _page.Clear();
    }
}
