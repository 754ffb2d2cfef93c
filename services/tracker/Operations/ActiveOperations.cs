using System.Collections.Concurrent;
using Ipld;
using FetchRoute = Cluster.Contracts.V1.FetchRoute;

namespace Cluster.Tracker.Operations;

/// <summary>
/// Active operations for readers without a lock, who combine them with the committed row. An ended operation is removed after the commit of its result, so that no
/// reader finds neither. Written by one thread at a time.
/// </summary>
internal sealed class ActiveOperations
{
    private readonly ConcurrentDictionary<Cid, View> _views = new();
    private readonly List<KeyValuePair<Cid, View>> _ended = [];

    public void Add(Operation operation)
    {
        if (operation.Kind != OperationType.Lookup)
            _views[operation.Cid] = ToView(operation);
    }

    public void Remove(Operation operation)
    {
        if (_views.TryGetValue(operation.Cid, out var view) && view.Id == operation.Id)
            _ended.Add(new KeyValuePair<Cid, View>(operation.Cid, view));
    }

    /// <summary>Call after a commit.</summary>
    public void OnCommitted()
    {
        foreach (var ended in _ended)
            _views.TryRemove(ended);
        _ended.Clear();
    }

    /// <summary>Returns the status of a CID with its committed row. Thread-safe.</summary>
    public PinStatus Status(Cid cid, TrackedPin? pin) => Combine(pin, _views.GetValueOrDefault(cid));

    /// <summary>Returns the status of a row that may not be committed yet.</summary>
    public static PinStatus GetStatus(TrackedPin? pin, Operation? operation) =>
        Combine(pin, operation is { Running: true } ? ToView(operation) : null);

    private static View ToView(Operation operation) =>
        new(operation.Id, operation.Kind, operation.Since, operation.Attempts, operation.Priority, operation.Route);

    private static PinStatus Combine(TrackedPin? pin, View? view)
    {
        if (pin is null)
            return new PinStatus(TrackedPinState.Unpinned, default, 0, false, string.Empty, null);
        if (view is not null && (pin.State, view.Type)
            is (TrackedPinState.PinQueued, OperationType.Pin) or (TrackedPinState.UnpinQueued, OperationType.Unpin))
        {
            var state = view.Type == OperationType.Pin ? TrackedPinState.Pinning : TrackedPinState.Unpinning;
            return new PinStatus(state, view.Since, view.Attempts, view.Priority, string.Empty, pin) { Route = view.Route };
        }

        return new PinStatus(pin.State, pin.Since, pin.Attempts, pin.Priority, pin.Error, pin);
    }

    private sealed record View(ulong Id, OperationType Type, DateTimeOffset Since, int Attempts, bool Priority, FetchRoute Route);
}
