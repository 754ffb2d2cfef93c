using Cluster.CommandLine;
using Cluster.Contracts.V1;
using Cluster.Hosting.Configuration;
using Cluster.Model.Configuration;
using Cluster.Pinset;
using Cluster.Service.Setup;

namespace Cluster.Service.Configuration;

/// <summary>The list of what a user has given without effect. The start of a peer logs it, and <c>doctor</c> prints it.</summary>
internal static class IgnoredInput
{
    private const string Empty = "has no effect: it is empty, so a new peer founds a cluster of its own instead of joining by an invite";

    /// <summary>Returns the lines for a start, whose options count too.</summary>
    public static string[] ListAtStart(Invocation daemon, ClusterConfiguration configuration) =>
    [
        .. from option in (string[])["invite", "invite-file"]
           where daemon.IsGiven(option) && daemon.Text("invite") + daemon.Text("invite-file") == string.Empty
           select $"--{option} {Empty}",
        .. List(configuration, daemon.Channels.Environment, isInvited: daemon.Text("invite") + daemon.Text("invite-file") != string.Empty),
    ];

    /// <summary>Returns the notes of <c>doctor</c>. They include the warnings of the loader, which a start logs while it loads.</summary>
    public static IEnumerable<Finding> Diagnose(ClusterConfiguration configuration, IReadOnlyDictionary<string, string> environment) =>
        configuration.Log.Where(static line => line.Level == "WARN").Select(static line => line.Message)
            .Concat(List(configuration, environment, isInvited: false))
            .Select(IgnoredInputNotes.Create);

    private static string[] List(ClusterConfiguration configuration, IReadOnlyDictionary<string, string> environment, bool isInvited)
    {
        string[] invites = [SetupOptions.InviteVariable, SetupOptions.InviteVariable + "_FILE"];
        isInvited |= invites.Any(variable => environment.GetValueOrDefault(variable) is { Length: > 0 });
        return
        [
            .. invites.Where(variable => !isInvited && environment.ContainsKey(variable)).Select(static variable => $"{variable} {Empty}"),
            .. IneffectiveSettings.Describe(configuration),
            .. IneffectiveSettings.DescribeVariables(configuration, environment),
            .. DatabaseFolder.DescribeUnused(configuration.Folder, configuration, PinStore.FolderName),
        ];
    }
}
