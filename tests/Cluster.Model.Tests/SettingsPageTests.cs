using System.Globalization;
using System.Text.RegularExpressions;
using Cluster.Model.Configuration;

namespace Cluster.Model.Tests;

/// <summary>Generates the tables of our own settings in the manual. With <c>CLUSTER_UPDATE_DOCS=1</c> it also writes them.</summary>
public sealed partial class SettingsPageTests
{
    [Fact]
    public void The_reference_has_the_current_table_of_each_declared_section()
    {
        var path = Path.Combine(RepositoryPaths.Root, "docs/reference/configuration.md");
        var page = File.ReadAllText(path);
        var tables = SettingTable.All.ToDictionary(static table => table.FullName, Format);
        Assert.Equal(tables.Keys.Order(), GeneratedTable().Matches(page).Select(static match => match.Groups[1].Value).Order());

        var current = GeneratedTable().Replace(page, match => tables[match.Groups[1].Value]);

        if (Environment.GetEnvironmentVariable("CLUSTER_UPDATE_DOCS") == "1")
            File.WriteAllText(path, current);
        Assert.True(current == File.ReadAllText(path), $"The tables in {path} are outdated; run this test with CLUSTER_UPDATE_DOCS=1.");
    }

    private static string Format(SettingTable table) =>
        "| Key | Values | Default | Meaning |\n|---|---|---|---|\n" + string.Concat(table.Declarations.Select(static each =>
            $"| `{each.Setting.Key}` | {each.Values} | {each.DefaultText ?? FormatValue(each.ToRaw(SettingValues.Defaults))} "
            + $"| {each.Description} |\n"));

    private static string FormatValue(object? raw) => raw switch
    {
        bool flag => flag ? "true" : "false",
        long number => number.ToString(CultureInfo.InvariantCulture),
        _ when RawSettings.IsEmpty(raw) => "none",
        string text => GoDuration.TryParse(text, out _, out _) ? TrailingZeroUnits().Replace(text, "") : $"`{text}`",
        _ => string.Join(", ", ((IEnumerable<string>)raw!).Select(FormatValue)),
    };

    [GeneratedRegex(@"(?<=<!-- Generated from the declarations of (\S+)\. -->\n\n)(?:\|.*\n)+")]
    private static partial Regex GeneratedTable();

    [GeneratedRegex("(?<=[hm])(0m)?0s$")]
    private static partial Regex TrailingZeroUnits();
}
