using System.Text;
using Cluster.Storage;
using Crdt;
using Ipld;

namespace Cluster.Pinset.CrdtStore;

/// <summary>
/// Walks the conflicts that <see cref="AutomaticWrites"/> has recorded, a page in each transaction. The responsible peer corrects one at
/// once. Any other does so after a whole interval, because the responsible one may be unable to write. Not thread-safe.
/// </summary>
/// <param name="store">The pinset.</param>
/// <param name="getResponsibility">Returns a function that says whether the local peer acts on a CID; null if it never writes.</param>
public sealed class ConflictCorrector(PinStore store, Func<Func<Cid, bool>>? getResponsibility)
{
    private const int MaxPerTransaction = 256;

    private Pass _requested;
    private Pass _running;
    private byte[] _next = [];

    [Flags]
    private enum Pass
    {
        None = 0,
        AfterConflict = 1,
        AfterInterval = 2,
    }

    public void OnConflictFound() => _requested |= Pass.AfterConflict;

    public void OnIntervalElapsed() => _requested |= Pass.AfterInterval;

    /// <summary>Returns whether there is a page to handle. Ancestors that are being fetched may hold the corrections already.</summary>
    public bool IsDue(MerkleCrdt core) => (_requested | _running) != Pass.None && !core.IsCatchingUp;

    /// <summary>Handles the next page of committed rows, and returns the number of corrections.</summary>
    public int CorrectPage(MerkleCrdt core, ICrdtTransaction set, DagNodeWriter nodes)
    {
        if (_running == Pass.None)
            (_running, _requested, _next) = (_requested, Pass.None, [AutomaticWrites.ConflictPrefix]);

        // An exception ends the pass, so that it fails no further transaction.
        (var pass, _running) = (_running, Pass.None);
        var range = CursorRange.FromRange([store.DagKeyPrefix, .. _next], [store.DagKeyPrefix, AutomaticWrites.ConflictPrefix + 1]);
        using var cursor = store.Database.CreateCursor(range, fillCache: false);
        var writes = new AutomaticWrites(set);
        var isResponsible = getResponsibility?.Invoke();
        var corrected = 0;
        for (var count = 0; cursor.MoveNext(); count++)
        {
            var row = cursor.Key[1..];
            if (count == MaxPerTransaction)
            {
                (_running, _next) = (pass, row.ToArray());
                break;
            }

            var key = Encoding.UTF8.GetString(row[1..]);
            var isOverdue = pass.HasFlag(Pass.AfterInterval) && !cursor.Value.IsEmpty;
            if (!CrdtPinEntry.TryParse(key, out var cid) || !writes.IsInConflict(key))
            {
                set.Delete(row);
            }
            else if (isResponsible is not null && (isOverdue || isResponsible(cid)) && writes.TryCorrect(key, core, nodes))
            {
                set.Delete(row);
                corrected++;
            }
            else if (pass.HasFlag(Pass.AfterInterval) && !isOverdue)
            {
                set.Put(row, [1]);
            }
        }

        return corrected;
    }
}
