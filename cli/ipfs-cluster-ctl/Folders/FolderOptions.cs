using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Commands;
using Option = Cluster.CommandLine.Option;

namespace Cluster.Ctl.Folders;

/// <summary>The options and arguments that several <c>folder</c> commands have.</summary>
internal static class FolderOptions
{
    public static Option Unpin { get; } = Option.Boolean("Unpin the old version once the new one has its copies", "unpin");

    public static Option Message { get; } = Option.Text("A note of up to 1,000 characters for the list of versions", "message", "m");

    public static Option Owner { get; } = Option.Text("Mean the folder of this `USER`, instead of your own", "owner");

    public static Option NoClobber { get; } = Option.Boolean("Fail and change nothing if a file would be replaced", "no-clobber", "n");

    /// <summary>The options of a folder's pins, which later changes inherit.</summary>
    public static Option[] Pin { get; } =
    [
        Option.Integer("Fewest copies to accept; -1: all peers, 0: as configured", "replication-min", "rmin"),
        Option.Integer("Copies to aim for; -1: all peers, 0: as configured", "replication-max", "rmax"),
        Option.Text("Remove the pin after this time, such as 72h", "expire-in"),
        Option.Texts("Attach KEY=VALUE to the pin; repeat for more", "metadata"),
        .. PinOptionArguments.RuleOptions,
    ];

    public static Option[] Change { get; } = [Unpin, Message, Owner, ProfileOption.Option];

    public static string GetName(Invocation invocation) => ApiCommand.GetArgument(invocation, "the name of one folder; see \"folder ls\"");

    /// <summary>Returns the format for a command that makes no files, so that only a profile matters.</summary>
    public static FolderFormat ReadProfile(Invocation invocation) => new() { Profile = ProfileOption.Read(invocation)?.Name ?? "" };
}
