using System.Text.RegularExpressions;

namespace Cluster.Deployment.Tests;

/// <summary>Adds a file with one copy, so that other peers must relay it, and reads it by its link.</summary>
internal static partial class SharedFile
{
    private const string Name = "LICENSE-MIT";

    /// <summary>Returns the link that <c>add</c> prints, which it does only on a terminal.</summary>
    /// <param name="prefix">The command line that runs a program in the client's network.</param>
    /// <param name="options">The options with which <c>ipfs-cluster-ctl</c> reaches a peer.</param>
    public static async Task<string> AddAsync(string[] prefix, string[] options)
    {
        var add = $"'{Command.Programs}/ipfs-cluster-ctl' {string.Join(' ', options)} add --rmin 1 --rmax 1 {Name}";
        var output = await Command.RunAsync(prefix[0], [.. prefix[1..], "script", "-qec", add, "/dev/null"]);
        var link = Link().Match(output);
        Assert.True(link.Success, output);
        return link.Groups["url"].Value;
    }

    /// <summary>Requests the link as it stands from the gateway at an address, and compares the response with the file.</summary>
    public static async Task ReadAsync(string[] prefix, string link, string address)
    {
        string[] curl = ["curl", "-sS", "--fail-with-body", "--noproxy", "*", "--connect-to", $"::{address}", link];
        var received = await Command.RunAsync(prefix[0], [.. prefix[1..], .. curl]);
        Assert.Equal(await File.ReadAllTextAsync(Path.Combine(RepositoryPaths.Root, Name)), received);
    }

    [GeneratedRegex(@"link: (?<url>\S+)")]
    private static partial Regex Link();
}
