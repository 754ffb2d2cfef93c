using System.Globalization;

namespace Cluster.Supervision;

/// <summary>A setting that Kubo gets in every deployment.</summary>
/// <param name="Condition">When it applies: <c>always</c>, <c>unset</c> or <c>gateway</c>.</param>
/// <param name="Key">Its path in Kubo's configuration.</param>
/// <param name="Json">Its value.</param>
public sealed record KuboSetting(string Condition, string Key, string Json)
{
    /// <summary>The list in <c>deploy/kubernetes/kubo-settings.sh</c>. It lives there because containers mount only that file.</summary>
    public static IReadOnlyList<KuboSetting> All { get; } = Read();

    /// <summary>The bytes that Kubo collects for one import before it writes them.</summary>
    public static long ImportBatchBytes =>
        long.Parse(All.Single(static setting => setting.Key == "Import.BatchMaxSize").Json, CultureInfo.InvariantCulture);

    public bool Applies(bool isSet, bool hasContentGateway) => Condition switch
    {
        "always" => true,
        "unset" => !isSet,
        "gateway" => hasContentGateway,
        _ => throw new InvalidOperationException($"the setting {Key} has the unknown condition {Condition}"),
    };

    private static KuboSetting[] Read()
    {
        using var script = new StreamReader(typeof(KuboSetting).Assembly.GetManifestResourceStream("kubo-settings.sh")!);
        var lines = script.ReadToEnd().Split('\n', StringSplitOptions.TrimEntries)
            .SkipWhile(static line => line != "done <<'SETTINGS'").Skip(1).TakeWhile(static line => line != "SETTINGS");
        return [.. lines.Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Select(static words => new KuboSetting(words[0], words[1], words[2]))];
    }
}
