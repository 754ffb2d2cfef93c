namespace Cluster.CommandLine;

/// <summary>Finds the name that a user probably meant.</summary>
public static class Spelling
{
    private const int MinPrefixLength = 3;

    // The words that other programs have for the same command or option.
    private static readonly string[][] Synonyms =
    [
        ["ls", "list", "show"], ["rm", "remove", "delete", "del", "revoke"], ["add", "create", "new", "upload", "put"],
        ["get", "download", "fetch"], ["move", "mv"], ["set", "edit", "update"], ["stop", "cancel"],
    ];

    /// <summary>Returns the name that is a synonym of the word, a few keystrokes from it, or begins alike; null if none is.</summary>
    public static string? FindNearest(string word, IEnumerable<string> names)
    {
        var known = names.ToList();
        word = word.ToLowerInvariant();
        var maxDistance = word.Length switch { < 3 => 0, < 6 => 1, _ => 2 };
        return known.Find(name => name == word)
            ?? known.Find(name => Array.Exists(Synonyms, group => group.Contains(word) && group.Contains(name)))
            ?? known.Where(name => Math.Abs(name.Length - word.Length) <= maxDistance && GetDistance(word, name) <= maxDistance)
                .MinBy(name => GetDistance(word, name))
            ?? known.Find(name => name.AsSpan().CommonPrefixLength(word) >= Math.Max(MinPrefixLength, word.Length - 1));
    }

    /// <summary>Counts the letters to insert, delete or replace. Two neighbours that have changed places count as one.</summary>
    private static int GetDistance(string first, string second)
    {
        var costs = new int[first.Length + 1][];
        for (var i = 0; i <= first.Length; i++)
        {
            costs[i] = new int[second.Length + 1];
            for (var j = 0; j <= second.Length; j++)
            {
                if (i == 0 || j == 0)
                {
                    costs[i][j] = i + j;
                    continue;
                }

                var replaced = costs[i - 1][j - 1] + (first[i - 1] == second[j - 1] ? 0 : 1);
                costs[i][j] = Math.Min(replaced, Math.Min(costs[i - 1][j], costs[i][j - 1]) + 1);
                if (i > 1 && j > 1 && first[i - 1] == second[j - 2] && first[i - 2] == second[j - 1])
                    costs[i][j] = Math.Min(costs[i][j], costs[i - 2][j - 2] + 1);
            }
        }

        return costs[first.Length][second.Length];
    }
}
