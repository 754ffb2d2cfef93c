using Cluster.CommandLine;
using Cluster.Ctl.Commands;
using Cluster.Ctl.Connections;

namespace Cluster.Ctl;

/// <summary>The command line of <c>ipfs-cluster-ctl</c>: global options and commands.</summary>
public static class CtlProgram
{
    public const string Name = "ipfs-cluster-ctl";

    public const string Version = "1.1.6";

    private const string About = """

        Sends commands to one peer, which acts for its whole cluster. Global options go
        before the command. "COMMAND --help" explains each.

        Exit codes: 0 success, 1 wrong usage, no response or a failed check, 2 an error
        from the peer, 3 unknown command or pins that a backup command has missed,
        4 pins have no copy yet, 62 a wait timed out, 130 ended by Ctrl-C.

        Examples:
          ipfs-cluster-ctl add photo.jpg
          ipfs-cluster-ctl health copies
          ipfs-cluster-ctl --host https://cluster.example.net --enc json pin ls

        """;

    public static CommandLine.CommandLineApplication Create()
    {
        CommandLine.CommandLineApplication? program = null;
        Command[] commands =
        [
            PeerCommands.Id, PeerCommands.Group, AddCommand.Create(), ContentCommands.Get, ContentCommands.Cat, ListCommand.Command,
            Folders.FolderCommands.Group, PinCommands.Group, StatusCommands.Status, StatusCommands.Recover,
            PeerCommands.VersionOfPeer, HealthCommands.Group, IpfsCommands.Group, PlacementCommands.Repair, PlacementCommands.Rebalance,
            ScrubCommand.Command,
            Backups.BackupCommands.Group,
            EventsCommand.Command,
            WebhookCommands.Group,
            LinkCommand.Command, SiteCommands.Group, DenyCommands.Group,
            UserCommands.Group, KeyCommands.Group, UploadCommands.Group, LoginCommands.Login, LoginCommands.Logout,
            new("commands", "Print every command, one a line")
            {
                Arguments = " ",
                Hidden = true,
                Action = async (invocation, _) =>
                {
                    foreach (var line in CommandLineRunner.AllCommands(program!))
                        await invocation.Output.PrintAsync(line + "\n");
                    return ExitCodes.Success;
                },
            },
        ];
        program = new(Name, "control a Cluster.Micro cluster", Version)
        {
            Description = About,
            Options =
            [
                Option.Text("URL or multiaddress of a peer's API; several, with commas, are tried in turn", "host", "l")
                    with { Default = Connection.DefaultHost, Environment = Connection.HostVariable },
                Option.Text("Cluster secret in hex, for a --host with /p2p/ID", "secret") with { IsSecret = true },
                Option.Boolean("Connect with TLS, as a --host that ends in /https does", "https", "s"),
                Option.Text("Also trust the certificate authorities in this `FILE`", "ca-file") with { Environment = "CLUSTER_API_CA_FILE" },
                Option.Boolean("Accept any TLS certificate", "no-check-certificate"),
                Option.Text("Print results as text or json", "encoding", "enc") with { Default = "text" },
                Option.Integer("Give up a request or a wait after this many seconds; 0: never", "timeout", "t"),
                Option.Boolean("Log requests and responses", "debug", "d"),
                Option.Text(
                    "Log in as USER:PASSWORD; turns TLS on unless --force-http is given",
                    "basic-auth") with { Environment = "CLUSTER_CREDENTIALS", IsSecret = true },
                Option.Text("Log in with a key; turns TLS on for other machines unless --force-http is given", "key") with { Environment = Connection.KeyVariable, IsSecret = true },
                Option.Boolean("Send the credentials without TLS", "force-http", "f"),
            ],
            Commands = commands,
            Topics =
            [
                ("Store and read content", ["add", "pin", "folder", "ls", "cat", "get", "uploads"]),
                ("Watch the cluster", ["health", "status", "events", "webhooks", "id", "version"]),
                ("Keep the copies safe", ["recover", "repair", "scrub", "backup"]),
                ("Manage the machines", ["peers", "rebalance", "ipfs"]),
                ("Share with others", ["link", "sites", "deny"]),
                ("Control access", ["users", "keys", "login", "logout"]),
            ],
            Before = StartAsync,
            AdviseOnFormer = FormerCommands.Advise,
        };
        return program;
    }

    private static async Task<int?> StartAsync(Invocation invocation, CancellationToken cancel)
    {
        if (invocation.Boolean("debug"))
            CtlLogger.Write(invocation.Error, "DEBUG", "cluster-ctl", "debug level enabled");
        if (invocation.Argument(0) is "login" or "logout")
            return null;
        try
        {
            invocation.State = await Connection.FromOptionsAndLogin(invocation).OpenAsync(invocation, cancel);
            return null;
        }
        catch (CommandException error)
        {
            return await CtlContext.FailAsync(invocation, error.Operation, error.Message, error.ExitCode);
        }
    }
}
