using System.Security.Cryptography;
using Cluster.CommandLine;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;

namespace Cluster.Service;

/// <summary>The cluster secret in a volume that the peers of a compose file share.</summary>
internal static class SharedSecret
{
    /// <summary>
    /// Writes <c>CLUSTER_SECRET</c> to a file. Without the variable an existing file stays, and a new one gets the secret of the
    /// peer in <paramref name="folder"/> or a random one.
    /// </summary>
    /// <returns>The exit code.</returns>
    public static async Task<int> WriteAsync(string path, ConfigurationFolder folder, CancellationToken cancellationToken)
    {
        try
        {
            if (Environment.GetEnvironmentVariable("CLUSTER_SECRET") is { Length: > 0 } given)
                ConfigurationFolder.WriteSecret(path, given + "\n");
            else if (!File.Exists(path))
                ConfigurationFolder.WriteSecret(path, await ChooseAsync(folder, cancellationToken) + "\n");
            return 0;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or StartupException)
        {
            await Console.Error.PrintLineAsync($"error writing the cluster secret to {path}: {error.Message}");
            return 1;
        }
    }

    private static async Task<string> ChooseAsync(ConfigurationFolder folder, CancellationToken cancellationToken)
    {
        if (!File.Exists(folder.Configuration))
            return RandomNumberGenerator.GetHexString(64, lowercase: true);
        var (configuration, _) = await ConfigurationFile.LoadAsync(
            folder.Root, new Dictionary<string, string>(), checkTlsFiles: false, static _ => { }, cancellationToken);
        return Convert.ToHexStringLower(configuration.Cluster.Secret.Span);
    }
}
