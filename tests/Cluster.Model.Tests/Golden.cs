using System.Text;
using System.Text.Json.Nodes;

namespace Cluster.Model.Tests;

/// <summary>Runs recorded cases.</summary>
internal static class Golden
{
    public static string? Of(JsonObject golden, string key) => golden[key]?.GetValue<string>();

    /// <summary>Runs every case; the failures are reported together. A check returns what is wrong, or null.</summary>
    public static void All<T>(IEnumerable<T> cases, Func<T, string> name, Func<T, string?> check)
    {
        var failures = new StringBuilder();
        var count = 0;
        var all = cases.ToList();
        Assert.True(all.Count > 0 || GoldenFiles.AreReplaced, "there is no case");
        foreach (var item in all)
        {
            string? wrong;
            try
            {
                wrong = check(item);
            }
            catch (Exception e)
            {
                wrong = e.ToString();
            }

            if (wrong is null)
                continue;
            if (count++ < 10)
                failures.Append(name(item)).Append(": ").AppendLine(wrong);
        }

        Assert.True(count == 0, $"{count} cases fail\n{failures}");
    }

    /// <summary>Null when equal, else both texts.</summary>
    public static string? Compare(string? expected, string? actual, string what = "") =>
        expected == actual ? null : $"{what}\n  expected {expected}\n  actual   {actual}";
}
