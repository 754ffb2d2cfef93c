namespace Cluster.Hosting.Configuration;

/// <summary>
/// Reads secrets from files, as container platforms provide them: <c>CLUSTER_SECRET_FILE=/run/secrets/cluster</c> has the effect of <c>CLUSTER_SECRET</c> with the
/// text of that file.
/// </summary>
public static class SecretFiles
{
    private const string Suffix = "_FILE";

    private static readonly string[] Secrets =
    [
        "CLUSTER_SECRET", "CLUSTER_PRIVATEKEY", "CLUSTER_RESTAPI_BASICAUTHCREDENTIALS", "CLUSTER_PINSVCAPI_BASICAUTHCREDENTIALS", "CLUSTER_IPFSHTTP_APIAUTH",
        ServiceToken.Variable,
    ];

    /// <summary>Sets the variables of this process. Its children inherit them.</summary>
    /// <exception cref="StartupException">A file cannot be read.</exception>
    public static void Load()
    {
        foreach (var secret in Secrets)
        {
            if (Environment.GetEnvironmentVariable(secret + Suffix) is not { Length: > 0 } path)
                continue;
            try
            {
                Environment.SetEnvironmentVariable(secret, File.ReadAllText(path).Trim());
                Environment.SetEnvironmentVariable(secret + Suffix, null);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                throw new StartupException($"reading {secret}{Suffix}", ConfigurationFile.Reason(path, error), error);
            }
        }
    }
}
