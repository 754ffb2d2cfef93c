namespace Cluster.Hosting;

/// <summary>Endpoints of the services of a peer: from the environment, else by Consul if there is an agent, else sockets in the configuration folder.</summary>
public sealed class ServiceEndpoints
{
    /// <summary>
    /// Longest path that fits a socket address on Linux (<c>sun_path</c> less its terminating zero). Folders deeper than that get
    /// their sockets under the system's temporary folder.
    /// </summary>
    private const int MaxSocketPathLength = 107;

    private readonly string folder;
    private readonly Func<string, string?> environment;

    /// <summary>The endpoints of a peer.</summary>
    /// <param name="folder">The configuration folder.</param>
    /// <param name="environment">Reads a variable; null when it is not set.</param>
    public ServiceEndpoints(string folder, Func<string, string?> environment)
    {
        ArgumentNullException.ThrowIfNull(folder);
        ArgumentNullException.ThrowIfNull(environment);
        this.folder = Path.GetFullPath(folder);
        this.environment = environment;
        SocketFolder = SocketFolderLease.Find(ChooseSocketFolder(this.folder));
    }

    /// <summary>The folder of the sockets; mode 0700.</summary>
    public string SocketFolder { get; }

    /// <summary>Returns the endpoint of a service. One that Consul finds has its name as host, and port 0.</summary>
    /// <exception cref="StartupException">The variable of the service does not contain a valid endpoint.</exception>
    public ServiceEndpoint Get(ServiceName service)
    {
        ArgumentNullException.ThrowIfNull(service);
        if (environment(service.EndpointVariable) is not { Length: > 0 } text)
        {
            if (environment(Discovery.ConsulAgent.AddressVariable) is { Length: > 0 })
                return new ServiceEndpoint.Tcp(service.Name, 0, environment("CLUSTER_TLS_CERT_FILE") is { Length: > 0 });
            return GetSocket(service);
        }

        try
        {
            return ServiceEndpoint.Parse(text);
        }
        catch (FormatException error)
        {
            throw new StartupException($"reading {service.EndpointVariable}", error.Message, error);
        }
    }

    /// <summary>Returns the socket of a service in the configuration folder. A service with a TCP endpoint listens there, too.</summary>
    public ServiceEndpoint.Socket GetSocket(ServiceName service) => new(Path.Combine(SocketFolder, service.Name + ".sock"));

    /// <summary>Returns the endpoint to connect to. A wildcard address means this machine, where the socket needs no certificate for a name.</summary>
    public ServiceEndpoint GetTarget(ServiceName service) => Get(service) switch
    {
        ServiceEndpoint.Tcp { IsWildcard: true } => GetSocket(service),
        var endpoint => endpoint,
    };

    /// <summary>Makes the folder of the sockets, for this user only.</summary>
    public void CreateSocketFolder()
    {
        const UnixFileMode ownerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
        Directory.CreateDirectory(SocketFolder, ownerOnly);
        File.SetUnixFileMode(SocketFolder, ownerOnly);
    }

    internal static string ChooseSocketFolder(string folder)
    {
        var own = Path.Combine(folder, "run");
        if (System.Text.Encoding.UTF8.GetByteCount(own) + "/consensus.sock".Length <= MaxSocketPathLength)
            return own;
        var hash = System.Security.Cryptography.SHA256.HashData(System.Text.Encoding.UTF8.GetBytes(own));
        return Path.Combine(Path.GetTempPath(), "cluster-run-" + Convert.ToHexStringLower(hash.AsSpan(0, 12)));
    }
}
