using System.Buffers.Binary;
using Cluster.Pinset.Keys;
using Cluster.Storage;
using Ipld;

namespace Cluster.Pinset.Changes;

/// <summary>
/// Compaction of the change log for pins that name an older version. Such a pin keeps its first entry beside its last. Otherwise a rename
/// or repin would move it behind the removal of the older version, and a tracker that catches up would unpin that too early.
/// One for a transaction.
/// </summary>
internal sealed class UpdateLogWriter(Database database, WriteBatch batch, byte generation)
{
    private const ulong None = 0;

    private readonly KeyBuilder _key = new();
    private readonly Dictionary<Cid, ulong> _staged = [];

    /// <summary>Removes the entries of a pin that its next change makes needless.</summary>
    /// <param name="cid">The pin.</param>
    /// <param name="last">Number of its last entry.</param>
    /// <param name="staysUpdate">Whether the next change is a record that names an older version too.</param>
    internal void Supersede(Cid cid, ulong last, bool staysUpdate)
    {
        var first = FindFirst(cid);
        if (staysUpdate && first == None)
        {
            Span<byte> number = stackalloc byte[8];
            BinaryPrimitives.WriteUInt64BigEndian(number, last);
            batch.Put(GetKey(cid), number);
            _staged[cid] = last;
            return;
        }

        DeleteEntry(last);
        if (staysUpdate || first == None)
            return;
        DeleteEntry(first);
        batch.Delete(GetKey(cid));
        _staged[cid] = None;
    }

    private ulong FindFirst(Cid cid)
    {
        if (_staged.TryGetValue(cid, out var first))
            return first;
        using var value = database.Get(GetKey(cid));
        return value.Found ? BinaryPrimitives.ReadUInt64BigEndian(value.Span) : None;
    }

    private void DeleteEntry(ulong number) => batch.Delete(_key.Begin(generation, StateKeys.Puts).AddNumber(number).Span);

    private ReadOnlySpan<byte> GetKey(Cid cid) => _key.Begin(generation, StateKeys.FirstPuts).Add(cid.Bytes).Span;
}
