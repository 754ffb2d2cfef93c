namespace Cluster.EndToEnd.Tests.Users;

/// <summary>Runs <c>ipfs-cluster-ctl</c> with a key.</summary>
internal static class UserCommands
{
    public static async Task<string> RunAsAsync(this PeerProcess peer, string key, string command, bool fails = false)
    {
        var (code, output) = await PublishedPrograms.RunAsync(
            PublishedPrograms.Ctl, ["--host", $"/ip4/127.0.0.1/tcp/{peer.RestPort}", "--key", key, .. command.Split(' ')]);
        Assert.True(code != 0 == fails, $"{command}: {code} {output}");
        return output.Trim();
    }

    /// <summary>Adds a user, and returns a key of it.</summary>
    public static async Task<string> AddUserAsync(this PeerProcess peer, string adminKey, string arguments)
    {
        await peer.RunAsAsync(adminKey, $"users add {arguments}");
        var output = await peer.RunAsAsync(adminKey, $"keys create {arguments.Split(' ')[^1]}");
        return output.Split('\n').Single(line => line.StartsWith("cmk_", StringComparison.Ordinal));
    }
}
