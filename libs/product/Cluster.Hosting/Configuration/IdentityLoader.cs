using Cluster.Contracts.V1;
using Cluster.Model;
using Cluster.Model.Configuration;
using Grpc.Core;
using Libp2p;

namespace Cluster.Hosting.Configuration;

/// <summary>
/// Loads the identity of the peer: <c>identity.json</c>, over which <c>CLUSTER_ID</c> and <c>CLUSTER_PRIVATEKEY</c> take precedence.
/// </summary>
public static class IdentityLoader
{
    /// <summary>The file in the configuration folder.</summary>
    public const string FileName = "identity.json";

    private const string IdVariable = "CLUSTER_ID";
    private const string PrivateKeyVariable = "CLUSTER_PRIVATEKEY";
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// Loads the peer ID and the private key. If there is no <c>identity.json</c>, it is created from an old <c>service.json</c> that
    /// contains the identity, as in v1.1.6. Without either, both variables must be set.
    /// </summary>
    /// <param name="folder">The configuration folder.</param>
    /// <param name="environment">The environment variables.</param>
    /// <param name="notice">Receives a line for the user when the file was created.</param>
    /// <exception cref="StartupException">There is no valid identity.</exception>
    public static Identity Load(string folder, IReadOnlyDictionary<string, string> environment, Action<string> notice)
    {
        ArgumentNullException.ThrowIfNull(environment);
        ArgumentNullException.ThrowIfNull(notice);
        var path = Path.Combine(folder, FileName);
        return ReadOrThrow(path, () =>
        {
            if (File.Exists(path))
                return IdentityFile.Load(ReadText(path), path, environment);
            if (Migrate(Path.Combine(folder, ConfigurationFile.Name), path, notice) is { } migrated)
                return IdentityFile.ApplyEnvironment(migrated, environment);
            return environment.ContainsKey(IdVariable) && environment.ContainsKey(PrivateKeyVariable)
                ? IdentityFile.FromEnvironment(environment)
                : throw CreateMissingError(path);
        });
    }

    /// <summary>Returns the peer ID if it is at hand; null if there is no valid one on this machine.</summary>
    internal static string? FindPeerId(ServiceOptions options)
    {
        var path = Path.Combine(options.Folder, FileName);
        try
        {
            return IdentityFile.LoadId(File.Exists(path) ? File.ReadAllText(path) : null, path, options.Environment).ToString();
        }
        catch (Exception error) when (error is ConfigurationException or IOException or UnauthorizedAccessException)
        {
            // The service that needs it reports what is wrong.
            return null;
        }
    }

    /// <summary>
    /// Returns the peer ID for services that do not need the private key. A service that reaches consensus over the network may run
    /// in a container without the file, and requests the ID from there.
    /// </summary>
    /// <exception cref="StartupException">There is no valid peer ID.</exception>
    public static async Task<PeerId> LoadPeerIdAsync(ServiceContext context, TimeProvider timeProvider, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(context);
        var path = Path.Combine(context.Folder, FileName);
        var environment = context.Options.Environment;
        if (environment.ContainsKey(IdVariable) || File.Exists(path))
            return ReadOrThrow(path, () => IdentityFile.LoadId(File.Exists(path) ? ReadText(path) : null, path, environment));
        return context.Endpoints.Get(ServiceName.Consensus) is ServiceEndpoint.Tcp
            ? await RequestPeerIdAsync(new Contracts.V1.Cluster.ClusterClient(context.Channels.For(ServiceName.Consensus)), timeProvider, cancellationToken)
            : throw CreateMissingError(path);
    }

    private static string ReadText(string path)
    {
        try
        {
            return TextFileDecoder.Decode(File.ReadAllBytes(path));
        }
        catch (FormatException e)
        {
            throw new ConfigurationException($"error loading identity from {path}: {e.Message}", e);
        }
    }

    private static T ReadOrThrow<T>(string path, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (ConfigurationException e)
        {
            throw ConfigurationFile.CreateLoadError(e.Message, e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw ConfigurationFile.CreateLoadError(ConfigurationFile.Reason(path, e), e);
        }
    }

    private static StartupException CreateMissingError(string path) =>
        ConfigurationFile.CreateLoadError($"{path} does not exist: create it with \"ipfs-cluster-service init\", or set {IdVariable} and {PrivateKeyVariable}");

    private static Identity? Migrate(string configurationPath, string path, Action<string> notice)
    {
        var configuration = ReadText(configurationPath);
        if (!IdentityFile.IsInConfiguration(configuration))
            return null;
        var identity = IdentityFile.Extract(configuration);
        ConfigurationFolder.WriteSecret(path, identity.ToJson());
        notice($"NOTICE: identity information extracted from {configurationPath} and saved as {path}.");
        return identity;
    }

    private static async Task<PeerId> RequestPeerIdAsync(
        Contracts.V1.Cluster.ClusterClient consensus, TimeProvider timeProvider, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                var info = await consensus.IdAsync(new IdRequest(), cancellationToken: cancellationToken);
                return PeerId.FromBytes(info.Id.Span);
            }
            catch (RpcException e) when (e.StatusCode is StatusCode.Unavailable or StatusCode.DeadlineExceeded)
            {
                await Task.Delay(RetryDelay, timeProvider, cancellationToken);
            }
        }
    }
}
