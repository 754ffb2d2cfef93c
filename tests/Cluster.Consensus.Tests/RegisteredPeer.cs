using Cluster.Hosting;
using Cluster.Hosting.Logging;
using Cluster.Model.Configuration;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Consensus.Tests;

/// <summary>The whole service as its registration builds it, in this process and without the other four services.</summary>
internal sealed class RegisteredPeer : IAsyncDisposable
{
    private readonly string _folder;
    private readonly WebApplication _application;

    private RegisteredPeer(string folder, WebApplication application) => (_folder, _application) = (folder, application);

    public IServiceProvider Services => _application.Services;

    /// <summary>Builds and starts the service.</summary>
    /// <param name="mode">The consensus mode.</param>
    /// <param name="variables">Environment variables that change the default configuration.</param>
    /// <param name="substitute">Adds clients of other services, which the registration then leaves alone.</param>
    public static Task<RegisteredPeer> StartAsync(
        string mode = "crdt", Dictionary<string, string>? variables = null, Action<IServiceCollection>? substitute = null) =>
        StartHostAsync(mode, variables, service =>
        {
            substitute?.Invoke(service.Services);
            ConsensusRegistration.Configure(service);
        });

    /// <summary>Starts the real host of the service with only the parts that <paramref name="configure"/> adds.</summary>
    public static Task<RegisteredPeer> StartPartsAsync(Action<ServiceBuilder> configure) => StartHostAsync("crdt", null, configure);

    public T Get<T>()
        where T : notnull => Services.GetRequiredService<T>();

    public async ValueTask DisposeAsync()
    {
        await _application.StopAsync();
        await _application.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private static async Task<RegisteredPeer> StartHostAsync(
        string mode, Dictionary<string, string>? variables, Action<ServiceBuilder> configure)
    {
        var folder = Directory.CreateTempSubdirectory("registered-").FullName;
        var context = new ConfigurationContext { Folder = folder };
        var configuration = DefaultConfiguration.Defaults(mode, "pebble", ReadOnlyMemory<byte>.Empty, context);
        await File.WriteAllTextAsync(Path.Combine(folder, "service.json"), configuration.ToJson());
        File.Copy(GoldenFiles.GetPath("files", "identity.json"), Path.Combine(folder, "identity.json"));
        var environment = new Dictionary<string, string>(variables ?? [])
        {
            ["IPFS_CLUSTER_PATH"] = folder,
            ["CLUSTER_LISTENMULTIADDRESS"] = "/ip4/127.0.0.1/tcp/0",
            ["CLUSTER_MDNSINTERVAL"] = "0s",
        };
        var application = await ServiceHost.BuildAsync(
            ServiceOptions.Read(ServiceName.Consensus, [], environment),
            new LogOutput([Stream.Null], LogFormat.Plain, [], TimeProvider.System),
            service =>
            {
                configure(service);
                return Task.CompletedTask;
            },
            CancellationToken.None);
        await application.StartAsync();
        return new RegisteredPeer(folder, application);
    }
}
