using Cluster.CommandLine;
using Cluster.Hosting;
using Cluster.Hosting.Clients;
using Cluster.Hosting.Configuration;
using Cluster.Hosting.Discovery;

namespace Cluster.Service.Commands;

/// <summary>The services of the peer that runs with the folder of a command, on this machine or on several.</summary>
internal sealed class RunningPeer : IDisposable
{
    private readonly ConsulAgent? consul;

    private RunningPeer(ServiceEndpoints endpoints, ServiceToken? token, ServiceTls? tls, ConsulAgent? consul)
    {
        this.consul = consul;
        Channels = new ServiceChannels(endpoints, token, tls, consul: consul);
    }

    public ServiceChannels Channels { get; }

    /// <param name="invocation">The command.</param>
    /// <param name="run">Its folder.</param>
    /// <param name="purpose">What the command does, for the error when no peer runs.</param>
    /// <param name="cancellationToken">Ends the reading of the configuration.</param>
    public static async Task<RunningPeer> FindAsync(Invocation invocation, CommandContext run, string purpose, CancellationToken cancellationToken)
    {
        var environment = invocation.Channels.Environment;
        var endpoints = new ServiceEndpoints(run.Folder.Root, environment.GetValueOrDefault);
        ServiceToken? token = null;
        ConsulAgent? consul = null;
        if (ServiceName.All.Any(service => endpoints.GetTarget(service) is ServiceEndpoint.Tcp))
        {
            var (configuration, _) = await ConfigurationFile.LoadAsync(run.Folder.Root, environment, checkTlsFiles: false, static _ => { }, cancellationToken);
            token = ServiceToken.Load(run.Folder, environment.GetValueOrDefault);
            consul = ConsulAgent.FromEnvironment(environment.GetValueOrDefault, configuration.Cluster.PeerName);
        }
        else if (!Directory.Exists(endpoints.SocketFolder))
        {
            throw new StartupException(purpose, $"no peer is running in {run.Folder.Root}") { Cause = StartupCause.PeerNotRunning };
        }

        return new RunningPeer(endpoints, token, ServiceTls.FromEnvironment(environment.GetValueOrDefault), consul);
    }

    public void Dispose()
    {
        Channels.Dispose();
        consul?.Dispose();
    }
}
