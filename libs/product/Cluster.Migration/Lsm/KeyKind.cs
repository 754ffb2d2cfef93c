namespace Cluster.Migration.Lsm;

/// <summary>Effect of an entry on its key. The numbers are those of the file formats.</summary>
internal enum KeyKind : byte
{
    Delete = 0,
    Set = 1,
    Merge = 2,
    LogData = 3,
    SingleDelete = 7,
    RangeDelete = 15,
    SetWithDelete = 18,
    DeleteSized = 23,
}
