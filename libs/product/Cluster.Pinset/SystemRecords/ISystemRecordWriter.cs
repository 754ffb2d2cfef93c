using Cluster.Model;
using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The records of one kind, with their indexes and totals, in one <see cref="PinTransaction"/>.</summary>
internal interface ISystemRecordWriter
{
    /// <summary>Adds or replaces a record; returns false if the entry is not a valid one of this kind.</summary>
    bool TryPut(Pin entry);

    /// <summary>Removes a record; returns false if this kind has none with the CID.</summary>
    bool TryRemove(Cid entry);

    /// <summary>Takes note of a changed pin. It is called for every pin, so it must be cheap while there are no records.</summary>
    /// <param name="content">The CID of the pin.</param>
    /// <param name="wasData">Whether it had a pin that requests can keep before.</param>
    /// <param name="pin">The new pin; null for a removal.</param>
    void OnPinChanged(Cid content, bool wasData, Pin? pin);

    /// <summary>Adds the remaining rows to the batch, which is written next.</summary>
    void Prepare();

    /// <summary>Updates the part that is kept in memory, after the batch was written.</summary>
    void Publish();
}
