using System.Buffers.Binary;
using Cluster.Pinset.Changes;
using Cluster.Pinset.Keys;
using Cluster.Pinset.Records;
using Cluster.Storage;

namespace Cluster.Pinset;

public sealed partial class StateSnapshot
{
    /// <summary>Lists the logged removals after a number, in order, without those whose CID is in the pinset again.</summary>
    public IEnumerable<StateChange> ListRemovals(ulong after)
    {
        var key = new KeyBuilder();
        var end = KeyRange.EndOfPrefix(key.Begin(Totals.Generation, StateKeys.Removals).Span);
        using var cursor = Database.CreateCursor(CursorRange.FromRange(key.AddNumber(after + 1).Span, end), Native, fillCache: false);
        while (cursor.MoveNext())
        {
            var record = cursor.Value.ToArray();
            if (!Database.Contains(key.Begin(Totals.Generation, StateKeys.Pins).Add(new PinRecordView(record).Cid).Span, Native))
                yield return new StateChange(BinaryPrimitives.ReadUInt64BigEndian(cursor.Key[2..]), ChangeKind.Removed, record);
        }
    }
}
