namespace Cluster.Storage;

/// <summary>Format of the stored data; stored with it and checked at every open.</summary>
/// <param name="Name">Kind of data, such as "pinset".</param>
/// <param name="Version">Increased with every change of the keys or the values. A program refuses a later version than its own.</param>
public sealed record FormatVersion(string Name, int Version)
{
    /// <summary>The steps that bring earlier versions to this one. An open for writing runs those that are due, in this order.</summary>
    public IReadOnlyList<DatabaseMigration> Migrations { get; init; } = [];

    /// <summary>The oldest version that may be opened read-only, which cannot migrate it.</summary>
    public int OldestReadable { get; init; } = Version;
}

/// <summary>A step in the conversion of a database.</summary>
/// <param name="Version">The first version of the format that does not need the step.</param>
/// <param name="Run">
/// Converts the data. After a crash all steps run again, so it must accept its own results and those of later steps. It need not sync.
/// </param>
public sealed record DatabaseMigration(int Version, Action<Database> Run);
