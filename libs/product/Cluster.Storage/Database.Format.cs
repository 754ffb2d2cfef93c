using System.Globalization;
using System.Text;

namespace Cluster.Storage;

// The format is stored as "NAME VERSION", and during a migration as "NAME VERSION to VERSION".
public sealed partial class Database
{
    private static ReadOnlySpan<byte> FormatKey => "\0format"u8;

    private static int? ParseVersion(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var version) && version > 0 ? version : null;

    /// <summary>Returns the version of the data and the target of its migration; null if the text is of another format.</summary>
    private static (int Version, int Target)? ParseFormat(string text, string expectedName) => text.Split(' ') switch
    {
        [var name, var only] when name == expectedName && ParseVersion(only) is { } version => (version, version),
        [var name, var first, "to", var second] when name == expectedName && ParseVersion(first) is { } version
            && ParseVersion(second) is { } target && target > version => (version, target),
        _ => null,
    };

    private void CheckFormat(DatabaseOptions options)
    {
        var format = options.Format;
        if (GetBytes(FormatKey) is not { } stored)
        {
            using var cursor = CreateCursor(CursorRange.All);
            if (options.ReadOnly || cursor.MoveNext())
                throw Refuse("is a database without a format version, so this program did not write it; move it away");
            WriteFormat(format.Name, format.Version);
            return;
        }

        var found = Encoding.UTF8.GetString(stored);
        if (ParseFormat(found, format.Name) is not var (version, target))
            throw Refuse($"has the format '{found}', and this program expects '{format.Name}' there; move it away");
        if (target > format.Version)
        {
            throw Refuse($"was written by a later release: it has the format '{found}', and this program knows "
                + $"'{format.Name} {format.Version}'. Run that release again. To go back, export the pinset with it, and import the file "
                + "into a new configuration folder with this one");
        }

        if (options.ReadOnly && version < format.OldestReadable)
            throw Refuse($"has the earlier format '{found}'; start the peer once to convert it");
        if (!options.ReadOnly && version < format.Version)
            Migrate(format, version);
    }

    private void Migrate(FormatVersion format, int version)
    {
        // The release that wrote the data refuses it from here on, so it never reads a half converted database.
        WriteFormat(format.Name, version, format.Version);
        foreach (var migration in format.Migrations.Where(migration => version < migration.Version))
            migration.Run(this);
        WriteFormat(format.Name, format.Version);
    }

    private void WriteFormat(string name, params int[] versions) =>
        Put(FormatKey, Encoding.UTF8.GetBytes($"{name} {string.Join(" to ", versions)}"), Durability.Synced);

    private StorageException Refuse(string reason) => new(StorageErrorKind.UnknownFormat, $"{Path} {reason}");
}
