using Cluster.Storage;

namespace Cluster.Pinset.SystemRecords;

/// <summary>A kind of system record.</summary>
internal interface ISystemRecordKind
{
    /// <summary>Second byte of the keys whose values are the records, each encoded as a pin.</summary>
    byte Rows { get; }

    /// <summary>Returns whether a CID is that of a record of this kind.</summary>
    bool IsRecord(ReadOnlySpan<byte> cid);

    /// <summary>Reads the part that is kept in memory, when a store was opened or its state replaced.</summary>
    void Open(PinStore store);

    /// <summary>Creates the writer for a transaction.</summary>
    ISystemRecordWriter CreateWriter(PinStore store, PinTransaction transaction);

    /// <summary>Creates the loader for a replacement of the state.</summary>
    /// <param name="database">The database.</param>
    /// <param name="batch">The batch of the replacement.</param>
    /// <param name="generation">The generation of the new state.</param>
    ISystemRecordLoader CreateLoader(Database database, WriteBatch batch, byte generation);
}
