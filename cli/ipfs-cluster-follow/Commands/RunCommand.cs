using Cluster.CommandLine;
using Cluster.Follow.Volunteering;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Supervision;
using Microsoft.Extensions.Logging;

namespace Cluster.Follow.Commands;

/// <summary><c>run</c>: waits for the IPFS daemon, fetches the configuration and runs the peer until a signal.</summary>
internal static class RunCommand
{
    public static async Task<int> RunAsync(Invocation invocation, Follower follower, CancellationToken cancellationToken)
    {
        var volunteer = Volunteer.Find(follower, invocation.IsGiven("max-size") ? invocation.Text("max-size") : null);
        if (invocation.Text("init") is { Length: > 0 } url)
        {
            if (follower.IsInitialized)
                await invocation.SayAsync($"Configuration for this cluster already exists. Skipping initialization.\nIf you wish to re-initialize, simply delete {follower.Folder.Root}\n\n");
            else
                await InitCommand.InitializeAsync(invocation, follower, url, volunteer, cancellationToken);
        }

        if (!follower.IsInitialized)
            return await InfoCommand.NotInitializedAsync(invocation, follower);
        if (invocation.IsGiven("max-size"))
        {
            // A volunteer that is running would not learn of the new budget, unless --install restarts it.
            using var held = invocation.Boolean("install") ? null : ExecutionLock.Acquire(follower.Folder.Root);
            volunteer!.Save();
        }

        follower = follower.WithDefaults(volunteer?.Variables ?? []);
        if (volunteer is not null)
            _ = KuboSetup.FindBinary(follower.LoadDefaults(), invocation.Channels.Environment);
        if (invocation.Boolean("install"))
        {
            await CheckAsync(invocation, follower, cancellationToken);
            return await UserService.InstallAsync(invocation, follower, cancellationToken);
        }

        using var peer = new SupervisedPeer();
        using var loggers = FollowerLog.Create(invocation, "info");
        return volunteer is null
            ? await FollowAsync(invocation, follower, null, peer, loggers, cancellationToken)
            : await VolunteerAsync(invocation, follower, volunteer, peer, loggers, cancellationToken);
    }

    /// <summary>Makes the checks of a start that need neither the lock nor the ports, which an installed follower may hold.</summary>
    /// <exception cref="StartupException">The follower cannot start.</exception>
    private static async Task CheckAsync(Invocation invocation, Follower follower, CancellationToken cancellationToken)
    {
        using var loggers = FollowerLog.Create(invocation, "error");
        _ = IdentityLoader.Load(follower.Folder.Root, invocation.Channels.Environment, invocation.Error.WriteLine);
        try
        {
            _ = FollowerConfiguration.Create((await follower.LoadConfigurationAsync(loggers, cancellationToken)).Configuration, follower);
        }
        catch (StartupException error) when (error.InnerException is ConfigurationSourceException { IsTemporary: true } source)
        {
            // The URL may use the gateway of an IPFS daemon that only the service starts.
            await invocation.NoteAsync($"the configuration cannot be fetched now ({source.Reason}), so the service will try it.");
        }
    }

    /// <summary>Runs Kubo around the follower. Its settings come from this machine alone, because the fetch may need its gateway.</summary>
    private static async Task<int> VolunteerAsync(
        Invocation invocation, Follower follower, Volunteer volunteer, SupervisedPeer peer, ILoggerFactory loggers,
        CancellationToken cancellationToken)
    {
        using var held = ExecutionLock.Acquire(follower.Folder.Root);
        var options = new KuboSetupOptions(Init: true, StorageMax: volunteer.Budget) { IsVolunteer = true };
        var setup = new KuboSetup(follower.LoadDefaults(), options, invocation.Channels.Environment, invocation.Error.WriteLine);
        var ipfs = await setup.PrepareAsync([], cancellationToken);
        return await peer.RunWithIpfsAsync(ipfs, () => FollowAsync(invocation, follower, volunteer, peer, loggers, cancellationToken), loggers);
    }

    private static async Task<int> FollowAsync(
        Invocation invocation, Follower follower, Volunteer? volunteer, SupervisedPeer peer, ILoggerFactory loggers,
        CancellationToken cancellationToken)
    {
        using var starting = CancellationTokenSource.CreateLinkedTokenSource(peer.Stop, cancellationToken);
        ExecutionLock? held = null;
        try
        {
            await invocation.SayAsync(
                $"""
                Starting the IPFS Cluster follower peer for "{follower.Name}".
                CTRL-C to stop it.
                Checking if IPFS is online (will wait for 2 minutes)...

                """);
            // Before the configuration is fetched, because its URL may use the gateway of this daemon.
            if (!await IpfsDaemon.WaitAsync(follower.LoadDefaults().IpfsHttp.NodeAddress, invocation, TimeProvider.System, starting.Token))
                return await invocation.FailAsync("timed out waiting for IPFS to be available");

            held = volunteer is null ? ExecutionLock.Acquire(follower.Folder.Root) : null;
            var loaded = await follower.LoadConfigurationAsync(loggers, starting.Token);
            using var detour = ApiSocket.Prepare(follower.Folder.Root);
            if (detour is not null)
                await invocation.SayAsync($"{follower.Folder.Root} cannot hold a socket, so the REST API is at {follower.SocketPath}\n");
            var configuration = FollowerConfiguration.Create(loaded.Configuration, follower);
            configuration = volunteer?.AddTag(configuration) ?? configuration;
            var variables = FollowerConfiguration.Environment.ToDictionary();
            variables[Volunteers.BudgetVariable] = FormattableString.Invariant($"{volunteer?.Budget}");
            var ignored = FollowerConfiguration.DescribeIgnored(configuration, invocation.Channels.Environment);
            variables[IgnoredInputNotes.Variable] = IgnoredInputNotes.Format(ignored);
            foreach (var text in ignored)
                ConfigurationLogWriter.Write(loggers, new("WARN", "config", text), alreadySaid: false);

            // A volunteer's IPFS daemon has nothing of its owner, and must collect garbage to stay within the budget.
            if (volunteer is not null)
                variables[ServiceOptions.RepoGcClosedVariable] = "0";
            _ = IdentityLoader.Load(follower.Folder.Root, invocation.Channels.Environment, invocation.Error.WriteLine);
            return await peer.RunAsync(
                new PeerStartInfo(follower.Folder, configuration)
                {
                    ConfigurationText = configuration.ToJson(),
                    LogLevels = FollowerLog.ServiceLevels,
                    ServiceEnvironment = variables,
                },
                invocation.Channels.Environment,
                loggers);
        }
        catch (OperationCanceledException) when (starting.IsCancellationRequested)
        {
            // Stopped before the peer was started: exit code 1, as in v1.1.6.
            return 1;
        }
        finally
        {
            held?.Dispose();
        }
    }
}
