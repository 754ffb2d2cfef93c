using Cluster.Contracts.V1;
using Cluster.Tracker.Operations;

namespace Cluster.Tracker;

public sealed partial class PinTracker
{
    private uint _searchGeneration;

    /// <inheritdoc cref="IPinIndex.Omissions"/>
    public Omissions Omissions
    {
        get
        {
            lock (_lock)
                return _index.Omissions;
        }
    }

    /// <summary>Whether the search may act: no snapshot has begun since it did.</summary>
    private bool IsSearchValid => !_core.InSnapshot && _core.Generation == _searchGeneration;

    /// <inheritdoc cref="OperationTracker.BeginSearch"/>
    internal ulong? BeginSearch()
    {
        lock (_lock)
        {
            _searchGeneration = _core.Generation;
            return _core.BeginSearch();
        }
    }

    /// <inheritdoc cref="OperationTracker.Found"/>
    internal void ReportFound(IReadOnlyCollection<PinsetEntry> entries) => ApplyInput(now =>
    {
        foreach (var entry in IsSearchValid ? entries : [])
            _core.Found(entry, now);
    });

    /// <summary>Ends a search. Returns false if a snapshot has voided it.</summary>
    internal bool TryCompleteSearch()
    {
        var isValid = false;
        ApplyInput(_ =>
        {
            isValid = IsSearchValid;
            if (isValid)
                _core.CompleteSearch();
        });
        return isValid;
    }

    /// <summary>The change log drops the write of a pin that was removed since. That CID was never checked.</summary>
    private void NoteGap(StateWatchResponse response)
    {
        var handled = Sequence.Current;
        if (response.Changes is [.., var last] && last.Sequence - handled > (ulong)response.Changes.Count)
            Commit(_ => _core.NoteUnchecked(handled + 1));
    }
}
