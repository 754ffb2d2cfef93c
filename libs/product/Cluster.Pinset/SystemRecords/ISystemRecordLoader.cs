using Cluster.Model;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The records of one kind in a <see cref="PinReplacement"/>, which adds records and pins in any order.</summary>
internal interface ISystemRecordLoader
{
    /// <summary>Adds a record; returns false if it is not of this kind. An earlier one with its CID is in the database by now.</summary>
    bool TryAdd(Pin entry);

    /// <summary>Takes note of an added pin.</summary>
    void OnPinAdded(Pin pin);

    /// <summary>Adds totals to the batch, when all records and pins are in the database.</summary>
    void Finish();
}
