namespace Cluster.Pinset.SystemRecords;

/// <summary>
/// The kinds of system records: replicated records that are no pins. They travel as meta-pins with identity CIDs, which every version
/// replicates and no IPFS daemon holds. Each kind has rows of its own. Lists, counts and the change log omit them; exports, imports and
/// Raft snapshots carry every kind that is listed here.
/// </summary>
public static class SystemRecordKinds
{
    internal static readonly ISystemRecordKind[] All =
    [
        new RequestKind(),
        new CachedRecordKind((byte)'k', ClusterJob.CidPrefix, LoadJobs),
        new CachedRecordKind((byte)'y', AccessRecordCodec.CidPrefix, static (store, records) => store.Access.Load(records))
        {
            Apply = static (store, changes) => store.Access.Apply(changes),
        },
        new SiteKind(),
        new CachedRecordKind((byte)'N', NameEntryCodec.CidPrefix, static (store, records) => store.Names.Load(records)),
        new CachedRecordKind((byte)'F', FolderRecordCodec.CidPrefix, static (store, records) => store.Folders.Load(records))
        {
            Apply = static (store, changes) => store.Folders.Apply(changes),
        },
    ];

    /// <summary>Returns whether a CID is that of a system record.</summary>
    public static bool IsRecord(ReadOnlySpan<byte> cid)
    {
        foreach (var kind in All)
        {
            if (kind.IsRecord(cid))
                return true;
        }

        return false;
    }

    private static void LoadJobs(PinStore store, IReadOnlyList<Model.Pin> records)
    {
        store.LastBackup = records.Select(BackupRecord.FromPin).OfType<BackupRecord>().FirstOrDefault();
        store.BackupHistory =
            records.Select(BackupHistoryRecord.FromPin).OfType<BackupHistoryRecord>().FirstOrDefault(BackupHistoryRecord.Empty);
        store.Jobs.Load(records);
    }
}
