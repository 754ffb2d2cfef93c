using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Model;
using Cluster.Model.Configuration;
using Cluster.RestClient;
using Microsoft.Extensions.Logging;

namespace Cluster.Follow;

/// <summary>A follower peer: the name of its cluster, its configuration folder and the address of its REST API.</summary>
internal sealed class Follower
{
    private const string ApiVariable = "CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS";

    private readonly IReadOnlyDictionary<string, string> _environment;

    private Follower(string name, ConfigurationFolder folder, IReadOnlyDictionary<string, string> environment)
    {
        Name = name;
        Folder = folder;
        _environment = environment;
    }

    public string Name { get; }

    public ConfigurationFolder Folder { get; }

    /// <summary>The folder of all followers.</summary>
    public required string Parent { get; init; }

    /// <summary>The Unix socket of the REST API, unless the environment configures another address.</summary>
    public string SocketPath => ApiSocket.Find(Folder.Root);

    /// <summary>The socket as a multiaddress, with a double slash as in v1.1.6.</summary>
    public string SocketAddress => "/unix/" + SocketPath;

    public bool IsInitialized => Path.Exists(Folder.Root);

    /// <summary>Returns the follower of a cluster, or null if its folder would not be below <paramref name="folder"/>.</summary>
    public static Follower? Find(string folder, string name, IReadOnlyDictionary<string, string> environment)
    {
        var path = Path.GetFullPath(Path.Combine(folder, name));
        return path.StartsWith(Path.TrimEndingDirectorySeparator(folder) + "/", StringComparison.Ordinal)
            ? new Follower(name, new ConfigurationFolder(path), environment) { Parent = folder }
            : null;
    }

    /// <summary>Returns this follower with further variables. Those of the user outrank them.</summary>
    public Follower WithDefaults(IReadOnlyDictionary<string, string> variables) =>
        new(Name, Folder, _environment.UnionBy(variables, static variable => variable.Key).ToDictionary()) { Parent = Parent };

    /// <summary>Creates the context for loading the configuration.</summary>
    public ConfigurationContext CreateContext() => CreateContext(_environment);

    /// <summary>Loads the configuration, usually from a URL.</summary>
    /// <exception cref="StartupException">The configuration is missing or invalid.</exception>
    public async Task<LoadedConfiguration> LoadConfigurationAsync(ILoggerFactory loggers, CancellationToken cancellationToken)
    {
        try
        {
            return await ConfigurationFile.LoadAsync(
                CreateContext(), line => ConfigurationLogWriter.Write(loggers, line, alreadySaid: false), cancellationToken);
        }
        catch (StartupException error)
        {
            throw new StartupException("reading the configurations in " + Folder.Root, error.Reason, error.InnerException);
        }
    }

    /// <summary>Returns the defaults with the environment variables: what counts of this machine while the configuration is not fetched.</summary>
    /// <exception cref="StartupException">A variable has an invalid value.</exception>
    public ClusterConfiguration LoadDefaults()
    {
        try
        {
            // The address of the API does not matter here: a wrong one must not hide what is stored.
            var environment = _environment.Where(static variable => variable.Key != ApiVariable).ToDictionary();
            return DefaultConfiguration.Create("crdt", "pebble", ReadOnlyMemory<byte>.Empty, CreateContext(environment));
        }
        catch (ConfigurationException error)
        {
            throw new StartupException("applying environment variables to the configuration", error.Message, error);
        }
    }

    /// <summary>Creates a client of the REST API.</summary>
    /// <exception cref="InvalidRequestException">The address in the environment is invalid.</exception>
    public async Task<ClusterClient> CreateClientAsync(TimeSpan? timeout, CancellationToken cancellationToken)
    {
        var address = _environment.GetValueOrDefault(ApiVariable) is { Length: > 0 } set ? set.Split(',')[0] : SocketAddress;
        if (!GoAddressParser.TryParseMultiaddr(address, out var parsed, out var error))
            throw new InvalidRequestException($"error parsing the value of {ApiVariable}: {address}: {error}");
        var endpoints = await EndpointResolver.ResolveAsync(parsed, new EndpointOptions { Environment = _environment }, cancellationToken);
        return new ClusterClient(endpoints, new ClusterClientOptions { Timeout = timeout });
    }

    private ConfigurationContext CreateContext(IReadOnlyDictionary<string, string> environment) => new()
    {
        Folder = Folder.Root,
        Environment = environment,
        HostName = Environment.MachineName,
        IgnoredSections = ["api", "datastore"],
    };
}
