using Cluster.CommandLine;
using Cluster.Follow.Commands;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;

namespace Cluster.Follow;

/// <summary>The command line of <c>ipfs-cluster-follow</c>: the first argument names a cluster, the next one a command.</summary>
internal static class FollowApplication
{
    public const string Name = "ipfs-cluster-follow";

    private const string Version = "1.1.6";

    public static CommandLineApplication Create()
    {
        var folder = DefaultFolder();
        var program = new CommandLineApplication(Name, "help keep the content of another cluster", Version) { Release = Release.Description };
        return program with
        {
            Help = new WrittenHelp(Text("program").Replace("{version}", program.VersionText, StringComparison.Ordinal).Replace("{folder}", folder, StringComparison.Ordinal)),
            Options =
            [
                Option.Text("`FOLDER` of all followers", "config", "c") with { Default = folder, Environment = ServiceOptions.FolderVariable },
            ],
            TakesArguments = true,
            Action = RunAsync,
        };
    }

    /// <summary>Reads a text from <c>HelpTexts</c> and inserts the name of the cluster.</summary>
    public static string Text(string name, string cluster) => Text(name).Replace("{cluster}", cluster, StringComparison.Ordinal);

    /// <summary>Reads a text from <c>HelpTexts</c>.</summary>
    public static string Text(string name) => HelpTexts.Get(typeof(FollowApplication).Assembly, "follow-" + name);

    private static async Task<int> RunAsync(Invocation invocation, CancellationToken cancellationToken)
    {
        var folder = Path.GetFullPath(invocation.Text("config"));
        if (invocation.Arguments.Count == 0)
            return await OverviewCommand.RunAsync(invocation, folder, cancellationToken);
        var name = invocation.Arguments[0];
        if (Follower.Find(folder, name, invocation.Channels.Environment) is not { } follower)
            return await invocation.FailAsync($"\"{name}\" cannot be the name of a cluster: its folder would not be in {folder}");
        return await CommandLineRunner.RunAsync(ForCluster(follower), [.. invocation.Arguments.Skip(1)], invocation.Channels, cancellationToken);
    }

    private static CommandLineApplication ForCluster(Follower follower)
    {
        var help = Text("cluster", follower.Name);
        return new CommandLineApplication($"{Name} {follower.Name}", "manage this follower", Version: "")
        {
            // v1.1.6 prints another heading after invalid options.
            Help = new WrittenHelp(help, help.Replace("\nOPTIONS:", "\nGLOBAL OPTIONS:", StringComparison.Ordinal)),
            Commands =
            [
                Create("info", InfoCommand.RunAsync),
                Create("init", InitCommand.RunAsync) with { Options = [InitCommand.GatewayOption] },
                Create("run", RunAsOwnerAsync) with
                {
                    Options =
                    [
                        Option.Text("first set the follower up from this URL, unless it exists", "init"),
                        Option.Text("run an own IPFS daemon, and hold only what fits this size", "max-size"),
                        Option.Boolean("run as a systemd service of this user from now on", "install"),
                        InitCommand.GatewayOption,
                    ],
                },
                Create("list", ListCommand.RunAsync),
            ],
            // Unknown commands are treated like info, as in v1.1.6.
            TakesArguments = true,
            Action = (invocation, cancellationToken) => RunAsync(invocation, follower, InfoCommand.RunAsync, cancellationToken),
        };

        Command Create(string name, Func<Invocation, Follower, CancellationToken, Task<int>> run) => new(name, "")
        {
            Help = Text(name, follower.Name),
            Action = (invocation, cancellationToken) => RunAsync(invocation, follower, run, cancellationToken),
        };
    }

    private static async Task<int> RunAsync(
        Invocation invocation, Follower follower, Func<Invocation, Follower, CancellationToken, Task<int>> run, CancellationToken cancellationToken)
    {
        try
        {
            return await run(invocation, follower, cancellationToken);
        }
        catch (StartupException error)
        {
            return await invocation.FailAsync($"{error.Reason}\n{error.Operation}");
        }
    }

    /// <summary>Of all commands, only <c>run</c> writes into the folder of a follower that exists.</summary>
    private static Task<int> RunAsOwnerAsync(Invocation invocation, Follower follower, CancellationToken cancellationToken)
    {
        PeerOwner.Assume(follower.Folder, invocation.Error.WriteLine, listens: true);
        return PeerOwner.IsAssumed && invocation.Boolean("install")
            ? invocation.FailAsync("--install needs a login of the user who owns this follower, not root, su or sudo")
            : RunCommand.RunAsync(invocation, follower, cancellationToken);
    }

    private static string DefaultFolder()
    {
        var home = Environment.GetEnvironmentVariable("HOME") is { Length: > 0 } set ? set : Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);
        return Path.Combine(home, ".ipfs-cluster-follow");
    }
}
