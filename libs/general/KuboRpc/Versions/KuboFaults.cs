namespace KuboRpc;

/// <summary>The table in <c>faults.txt</c>.</summary>
public static class KuboFaults
{
    /// <summary>All faults, in the order of their fixes.</summary>
    public static IReadOnlyList<KuboFault> All { get; } = Load();

    /// <summary>The first version that has none of them.</summary>
    public static Version Advised => All.Max(static fault => fault.FixedIn)!;

    internal static KuboFault SearchCrash => All.Single(static fault => fault.Name == "search-crash");

    internal static KuboFault ExportCrash => All.Single(static fault => fault.Name == "export-crash");

    private static KuboFault[] Load()
    {
        using var reader = new StreamReader(typeof(KuboFaults).Assembly.GetManifestResourceStream("faults.txt")!);
        var lines = reader.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        return [.. lines.Where(static line => line[0] != '#').Select(static line => FromRow(line.Split('|')))];
    }

    private static KuboFault FromRow(string[] row) =>
        new(row[0], Version.Parse(row[1]), Version.Parse(row[2]), Enum.Parse<KuboFaultScope>(row[3]), row[4], row[5]);
}
