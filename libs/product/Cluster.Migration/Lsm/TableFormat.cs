namespace Cluster.Migration.Lsm;

/// <summary>Format of a table. Later ones have all that earlier ones have, unless stated otherwise.</summary>
internal enum TableFormat
{
    LevelDb,

    /// <summary>Properties, two-level indexes, deletions of ranges.</summary>
    RocksDb,
    Pebble1,
    Pebble2,

    /// <summary>Values have a prefix.</summary>
    Pebble3,
    Pebble4,

    /// <summary>Columns instead of rows, except for the properties and the list of special blocks.</summary>
    Pebble5,

    /// <summary>The list of special blocks has columns, the footer a checksum.</summary>
    Pebble6,

    /// <summary>The properties have columns, the footer a list of features.</summary>
    Pebble7,
}
