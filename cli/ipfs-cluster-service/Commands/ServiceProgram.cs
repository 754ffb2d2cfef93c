using Cluster.CommandLine;
using Cluster.Hosting;
using CommandLineProgram = Cluster.CommandLine.CommandLineApplication;

namespace Cluster.Service.Commands;

/// <summary>The command line of <c>ipfs-cluster-service</c>.</summary>
internal static class ServiceProgram
{
    public const string Version = "1.1.6";

    public static CommandLineProgram Create() => new("ipfs-cluster-service", "run a Cluster.Micro peer", Version)
    {
        Release = Release.Description,
        Description = HelpTexts.Get(typeof(InitCommand).Assembly, "program"),
        Options =
        [
            Option.Text("`FOLDER` of this peer's settings and data", "config", "c") with { Default = DefaultFolder(), Environment = ServiceOptions.FolderVariable },
            Option.Boolean("has no effect here: put it after the command", "force", "f"),
            Option.Boolean("log everything", "debug", "d"),
            Option.Text("error, warn, info or debug; also by facility: info,crdt:debug", "loglevel", "l") with { Environment = ServiceOptions.LogLevelVariable },
        ],
        Commands =
        [
            InitCommand.Create(),
            DaemonCommand.Create(),
            InviteCommand.Create(),
            FollowerConfigCommand.Create(),
            MakePublicCommand.Create(),
            DoctorCommand.Create(),
            StateCommands.Create(),
            StoresCommands.Create(),
            StoresCommands.CreateOpenApis(),
            ConfirmClockCommand.Create(),
            LogLevelCommand.Create(),
            SecureServicesCommand.Create(),
            ServiceTokenCommand.Create(),
            HealthCommand.Create(),
            new Command("version", "show the version")
            {
                Options = [Option.Boolean("print the release and the commit of Cluster.Micro instead", "release")],
                Action = PrintVersionAsync,
            },
        ],
        Before = CommandContext.CreateAsync,
        Action = HelpAsync,
        AdviseOnFormer = FormerCommands.Advise,
        HelpForUnknownCommandCode = 1,
    };

    private static async Task<int> HelpAsync(Invocation invocation, CancellationToken cancellationToken)
    {
        await CommandLineRunner.RunAsync(Create() with { Before = null }, ["help"], invocation.Channels, cancellationToken);
        return 1;
    }

    private static async Task<int> PrintVersionAsync(Invocation invocation, CancellationToken cancellationToken)
    {
        var version = invocation.Channels.OutputWidth is null ? Version : Create().VersionText;
        await invocation.Output.PrintAsync((invocation.Boolean("release") ? Release.Description : version) + "\n");
        return 0;
    }

    private static string DefaultFolder()
    {
        var home = Environment.GetEnvironmentVariable("HOME") is { Length: > 0 } set ? set : Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);
        return Path.Combine(home, ".ipfs-cluster");
    }
}
