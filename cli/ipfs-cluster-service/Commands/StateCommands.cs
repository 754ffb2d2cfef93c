using Cluster.CommandLine;

namespace Cluster.Service.Commands;

/// <summary><c>state</c>: commands for the data of a stopped peer.</summary>
internal static class StateCommands
{
    public static Command Create() => new("state", "export, import or remove the pinset of a stopped peer")
    {
        DescribedByUsage = false,
        Subcommands = [StateCrdtCommands.Create(), StateExportCommand.Create(), StateImportCommand.Create(), StateCleanupCommand.Create()],
    };
}
