using Cluster.CommandLine;
using Cluster.Follow.Volunteering;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Model.Configuration;
using Libp2p;
using Option = Cluster.CommandLine.Option;

namespace Cluster.Follow.Commands;

/// <summary><c>init</c>: creates the configuration folder of a follower, with an identity and the URL of the configuration.</summary>
internal static class InitCommand
{
    /// <summary>The gateway that resolves DNSLink names.</summary>
    public static Option GatewayOption => Option.Text("gateway URL", "gateway") with { Default = "127.0.0.1:8080", Environment = "IPFS_GATEWAY", Hidden = true };

    public static async Task<int> RunAsync(Invocation invocation, Follower follower, CancellationToken cancellationToken)
    {
        if (invocation.Argument(0) is not { Length: > 0 } url)
        {
            var exitCode = await invocation.FailAsync("configuration URL not provided");
            await invocation.NoteAsync($"ask the cluster's operators for it, then run \"ipfs-cluster-follow {follower.Name} init URL\".");
            return exitCode;
        }

        if (follower.IsInitialized)
        {
            // No line break at the end, as in v1.1.6.
            await invocation.Error.PrintAsync($"Configuration for this cluster already exists.\nPlease delete {follower.Folder.Root} if you wish to re-initialize.");
            return 1;
        }

        await InitializeAsync(invocation, follower, url, volunteer: null, cancellationToken);
        return 0;
    }

    /// <summary>Creates the folder, which must not exist.</summary>
    /// <exception cref="StartupException">The identity in the environment is invalid, or a file cannot be written.</exception>
    public static async Task InitializeAsync(Invocation invocation, Follower follower, string url, Volunteer? volunteer, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (!url.StartsWith("http://", StringComparison.Ordinal) && !url.StartsWith("https://", StringComparison.Ordinal))
        {
            var isChosen = invocation.IsGiven("gateway") || invocation.Channels.Environment.ContainsKey("IPFS_GATEWAY");
            var gateway = volunteer is null || isChosen ? invocation.Text("gateway") : volunteer.Gateway;
            await invocation.Output.PrintAsync(
                $"""
                {url} will be assumed to be an DNSLink-powered address: /ipns/{url}.
                It will be resolved using the local IPFS daemon's gateway ({gateway}).
                If this is not the case, specify the full url starting with http:// or https://.
                (You can override the gateway URL by setting IPFS_GATEWAY)


                """);
            url = $"{gateway}/ipns/{url}";
        }

        var folder = follower.Folder;
        var identity = CreateIdentity(invocation.Channels.Environment);
        Write(folder.Identity, () =>
        {
            ConfigurationFolder.Create(folder.Root);
            ConfigurationFolder.WriteSecret(folder.Identity, identity.ToJson());
        });
        await invocation.Output.PrintAsync($"Identity written to {folder.Identity}.\n");
        Write(folder.Configuration, () => ConfigurationFolder.WriteSecret(folder.Configuration, DefaultConfiguration.SourceOnly(url)));
        await invocation.SayAsync(
            $"""
            Configuration written to {folder.Configuration}.
            Cluster "{follower.Name}" follower peer initialized.

            You can now use "{FollowApplication.Name} {follower.Name} run" to start a follower peer for this cluster.
            ({(volunteer is null ? "Remember to start your IPFS daemon before" : "It runs its own IPFS daemon")})

            """);
    }

    private static Identity CreateIdentity(IReadOnlyDictionary<string, string> environment)
    {
        try
        {
            return IdentityFile.ApplyEnvironment(Identity.Generate(), environment);
        }
        catch (ConfigurationException error)
        {
            throw new StartupException("error applying environment variables to the identity", error.InnerException?.Message ?? error.Message, error);
        }
    }

    public static void Write(string path, Action write)
    {
        try
        {
            write();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new StartupException("saving " + path, ConfigurationFile.Reason(path, error), error);
        }
    }
}
