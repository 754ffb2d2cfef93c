using Cluster.Model;
using Cluster.Pinset.Keys;
using Cluster.Pinset.Records;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Pinset.Journal;

/// <summary>
/// Adds the changes of users, keys, sites and denials to the journal entries of one transaction. Every peer does that as it applies a
/// change, from the author that all replicated writes carry. Not thread-safe.
/// </summary>
internal sealed class AuditTrail(PinStore store, List<JournalEntry> entries)
{
    /// <summary>The records as this transaction has left them; empty for a removed one. The database does not show them yet.</summary>
    private readonly Dictionary<Cid, byte[]> _staged = [];

    /// <summary>Returns whether a CID is that of a record whose changes are audited.</summary>
    public static bool Covers(Cid cid) =>
        cid.Bytes.StartsWith(AccessRecordCodec.CidPrefix) || cid.Bytes.StartsWith(SiteRecordCodec.CidPrefix);

    public void OnPut(Pin record, string? keyId)
    {
        var before = Find(record.Cid);
        var after = _staged[record.Cid] = PinRecord.ToBytes(record);

        // A new version has the event site.published. A merge can write a record again without changing it.
        if (SiteRecordCodec.ReadVersion(record) is null
            && (before.Length == 0 || !Equals(PinRecord.Read(before).Options.Metadata, record.Options.Metadata)))
        {
            entries.Add(new(JournalKind.Audited, AuditedChange.Encode(before, KeyAttribution.AddToRecord(after, keyId))));
        }
    }

    public void OnRemove(Cid cid, string? remover, string? keyId)
    {
        var before = Find(cid);
        if (before.Length == 0)
            return;
        _staged[cid] = [];
        var siteName = string.Empty;
        if (SiteRecordCodec.ReadVersion(PinRecord.Read(before)) is { } version)
        {
            // The cluster drops old versions by itself, and the removal of a site stands for that of its versions.
            if (remover is null || Find(SiteRecordCodec.GetSiteCid(version.SiteId)) is not [_, ..] record)
                return;
            siteName = PinRecord.Read(record).Options.Name;
        }

        var removed = remover is null ? before : KeyAttribution.AddToRecord(PinRecord.WithRemover(before, remover), keyId);
        entries.Add(new(JournalKind.Audited, AuditedChange.Encode(removed, []), Reason: siteName));
    }

    private byte[] Find(Cid cid)
    {
        if (_staged.TryGetValue(cid, out var staged))
            return staged;
        var rows = Array.Find(SystemRecordKinds.All, kind => kind.IsRecord(cid.Bytes))!.Rows;

        // A release that did not know the kind has stored the record as a pin.
        return store.Database.GetBytes(new KeyBuilder().Begin(store.Totals.Generation, rows).Add(cid.Bytes).Span)
            ?? (store.Find(cid) is { } pin ? PinRecord.ToBytes(pin) : []);
    }
}
