namespace Cluster.Compatibility.Tests;

/// <summary>The error of an add that no peer has stored begins as in v1.1.6, and goes on with each peer and its reason.</summary>
internal static class FailedAddScenario
{
    public static async Task AdaptAsync(string file)
    {
        const string Recorded = "failed to put block on all destinations";
        var scenario = await File.ReadAllTextAsync(file);
        await File.WriteAllTextAsync(file, scenario.Replace(Recorded, Recorded + ": peer <text>: <text>", StringComparison.Ordinal));
    }
}
