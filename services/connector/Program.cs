using Cluster.Hosting;

namespace Cluster.Connector;

/// <summary>The program <c>cluster-connector</c>.</summary>
public static class Program
{
    public static Task<int> Main(string[] args) => ServiceHost.RunAsync(ServiceName.Connector, args, ConnectorRegistration.Add);
}
