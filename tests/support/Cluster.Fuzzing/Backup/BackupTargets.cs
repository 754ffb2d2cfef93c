using Cluster.Backup;

namespace Cluster.Fuzzing.BackupTargets;

/// <summary>A pack of a backup.</summary>
public static class PackTarget
{
    /// <summary>Scans a pack. Each block that is found must match its CID, and be found again by its row.</summary>
    public static void Fuzz(ReadOnlySpan<byte> input)
    {
        var pack = input.ToArray();
        foreach (var (row, block) in PackFormat.Scan(pack, 0))
        {
            Check.That(Block.Matches(block.Cid, block.Data.Span), "a damaged block is accepted");
            Check.That(PackFormat.Read(pack.AsMemory(row.Offset, row.Length), row)?.Cid == block.Cid, "a row does not find its block");
        }
    }

    /// <summary>Looks for links in a dag-json block, which can have them only in an object.</summary>
    public static void FuzzJson(ReadOnlySpan<byte> input) =>
        Check.That(OtherCodecs.HasLinks(Ipld.Multicodec.DagJson, input) != true || input.Contains((byte)'{'), "a link is made up");
}

/// <summary>The settings of the backup commands.</summary>
public static class SettingsTarget
{
    /// <summary>Reads a text as a file of AWS profiles, and as a subset of packs.</summary>
    public static void Fuzz(ReadOnlySpan<byte> input)
    {
        var text = System.Text.Encoding.UTF8.GetString(input);
        Check.That(AwsProfiles.ReadProfile(text.Split('\n'), "a").All(static setting => setting.Value.Length > 0), "a setting is empty");
        var subset = PackSubset.Parse(text, new(0));
        Check.That(subset is not PackSubset.Fixed(var part, var parts) || (part > 0 && part <= parts), "a part does not exist");
        Check.That(subset is not PackSubset.Sample { Percent: <= 0 or > 100 }, "a share does not exist");
    }
}

/// <summary>An index file of a backup.</summary>
public static class IndexFileTarget
{
    /// <summary>Reads an index file, whose rows must lie within their packs and survive another round.</summary>
    public static void Fuzz(ReadOnlySpan<byte> input)
    {
        if (IndexFile.Parse(input) is not { } index)
            return;
        Check.That(index.Rows.All(row => (long)row.Offset + row.Length <= index.Packs[row.Pack].Size), "a row is outside its pack");
        Check.That(IndexFile.Parse(index.ToBytes())?.Rows.SequenceEqual(index.Rows) == true, "an index file is not stable");
    }
}

/// <summary>A manifest of a backup.</summary>
public static class ManifestTarget
{
    /// <summary>Reads a manifest, which must name only files in <c>lists/</c> and survive another round.</summary>
    public static void Fuzz(ReadOnlySpan<byte> input)
    {
        Manifest manifest;
        try
        {
            manifest = Manifest.Parse(input.ToArray());
        }
        catch (Exception error) when (error is FormatException or NotSupportedException)
        {
            return;
        }

        Check.That(manifest.Lists.All(static list => list.Hash.All(char.IsAsciiHexDigitLower)), "a manifest names a foreign file");
        Check.That(Manifest.Parse(manifest.ToBytes()).ToBytes().SequenceEqual(manifest.ToBytes()), "a manifest is not stable");
    }
}

/// <summary>A list of a backup.</summary>
public static class ListTarget
{
    /// <summary>Decompresses a list.</summary>
    public static void Fuzz(ReadOnlySpan<byte> input)
    {
        try
        {
            Check.That(ListReader.Split(input.ToArray()).All(static line => !line.Contains((byte)'\n')), "two lines are joined");
        }
        catch (Exception error) when (error is FormatException or InvalidDataException)
        {
            // These are the documented ways to reject a list.
        }
    }

    /// <summary>Reads a line as an entry of the pinset, and as an unsaved pin.</summary>
    public static void FuzzLine(ReadOnlySpan<byte> input)
    {
        var line = input.ToArray();
        foreach (var parse in new Func<Ipld.Cid>[] { () => PinsetEntry.Parse(line).Cid, () => ListReader.ParseProblem(line).Cid })
        {
            try
            {
                Check.That(parse().IsDefined, "a line without a CID is accepted");
            }
            catch (FormatException)
            {
                // This is the documented way to reject a line.
            }
        }
    }
}
