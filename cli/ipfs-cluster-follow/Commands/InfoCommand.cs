using Cluster.CommandLine;
using Cluster.Follow.Volunteering;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Model.Configuration;
using Cluster.RestClient;

namespace Cluster.Follow.Commands;

/// <summary><c>info</c>: the availability of the configuration, the peer and the IPFS daemon.</summary>
internal static class InfoCommand
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    public static async Task<int> RunAsync(Invocation invocation, Follower follower, CancellationToken cancellationToken)
    {
        if (!follower.IsInitialized)
            return await NotInitializedAsync(invocation, follower);
        var volunteer = Volunteer.Find(follower);
        follower = follower.WithDefaults(volunteer?.Variables ?? []);
        using var loggers = FollowerLog.Create(invocation, "error,config:warn");
        var (configuration, source) = await LoadAsync(invocation, follower, loggers, cancellationToken);
        await invocation.SayAsync(
            $"""
            Information about follower peer for Cluster "{follower.Name}":

            Config folder: {follower.Folder.Root}
            Config source URL: {source}

            """);
        var runs = await IsRunningAsync(follower, cancellationToken);
        await invocation.SayAsync($"Cluster Peer online: {Text(runs)}\n");
        var ipfs = await IpfsDaemon.IsOnlineAsync(configuration.IpfsHttp.NodeAddress, cancellationToken);
        await invocation.Output.PrintAsync($"IPFS peer online: {Text(ipfs)}\n");
        await invocation.Output.PrintAsync(volunteer?.DescribeShare() ?? "");
        return 0;
    }

    /// <summary>Reports that the follower is not initialized. Returns the exit code.</summary>
    public static async Task<int> NotInitializedAsync(Invocation invocation, Follower follower)
    {
        await invocation.Output.WriteAsync(FollowApplication.Text("not-initialized", follower.Name));
        if (follower.Name is "info" or "init" or "run" or "list")
            await invocation.NoteAsync($"a name of your choice comes before the command: \"ipfs-cluster-follow NAME {follower.Name}\".");
        return 1;
    }

    private static async Task<(ClusterConfiguration Configuration, string Source)> LoadAsync(
        Invocation invocation, Follower follower, Microsoft.Extensions.Logging.ILoggerFactory loggers, CancellationToken cancellationToken)
    {
        try
        {
            var loaded = await follower.LoadConfigurationAsync(loggers, cancellationToken);
            return loaded.SourceError is { } error
                ? (loaded.Configuration, $"{Failed(error.Url)}\nConfig in use: the one that it had at {loaded.FetchedAt:yyyy-MM-dd HH:mm:ss} UTC")
                : (loaded.Configuration, $"Available ({loaded.Configuration.Source})");
        }
        catch (StartupException error) when (error.InnerException is ConfigurationSourceException source)
        {
            var context = follower.CreateContext();
            return (ConfigurationLoader.ApplyEnvironment(ConfigurationLoader.Defaults(context), context), Failed(source.Url));
        }

        static string Failed(string url) => $"failed retrieving configuration source ({url})";
    }

    private static async Task<bool> IsRunningAsync(Follower follower, CancellationToken cancellationToken)
    {
        try
        {
            var client = await follower.CreateClientAsync(RequestTimeout, cancellationToken);
            await client.VersionAsync(cancellationToken);
            return true;
        }
        catch (Exception error) when (error is ClusterApiException or InvalidRequestException)
        {
            return false;
        }
    }

    private static string Text(bool value) => value ? "true" : "false";
}
