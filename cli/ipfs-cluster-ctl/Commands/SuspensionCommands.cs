using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Output;

namespace Cluster.Ctl.Commands;

/// <summary><c>users suspend</c> and <c>users resume</c>.</summary>
internal static class SuspensionCommands
{
    public static Command Suspend { get; } = new("suspend", "Stop the keys and links of a user, and keep the content")
    {
        Description = """
            The user's keys, share links and upload URLs stop working until 'users resume'.
            Pins stay, but still expire at their dates, so the command lists those.

            Example:
              ipfs-cluster-ctl users suspend --dry-run alice
            """,
        Arguments = "<name>",
        Options =
        [
            Option.Boolean("Show what would expire, and change nothing", "dry-run"),
            Option.Boolean("Go on although a peer does not answer, or runs v1.1.6", "force"),
        ],
        Action = CtlContext.Command(SuspendAsync),
    };

    public static Command Resume { get; } = new("resume", "End the suspension of a user")
    {
        Description = """
            The keys, share links and upload URLs that have not expired work again.

            Example:
              ipfs-cluster-ctl users resume alice
            """,
        Arguments = "<name>",
        Action = CtlContext.Command(ResumeAsync),
    };

    private static async Task SuspendAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var request = new SuspendUserRequest
        {
            Name = ApiCommand.GetArgument(invocation, "the name of one user"),
            ValidateOnly = invocation.Boolean("dry-run"),
            Force = invocation.Boolean("force"),
        };
        var response = await context.Client.CallAsync<SuspendUserResponse>(request, cancellationToken);
        var name = TerminalText.Escape(response.User.Name);
        var count = response.ExpiringCount;
        var text = $"{(request.ValidateOnly ? "Would suspend" : "Suspended")} {name}. Pins kept: {response.User.UsedPins}; "
            + (count == 0 ? "none of them expires.\n" : $"pins that still expire: {count}\n{UserOutput.Format(response.ExpiringPins)}")
            + (count > response.ExpiringPins.Count ? $"'pin ls --owner {name}' shows all pins with their expiries.\n" : string.Empty);
        await ApiCommand.PrintAsync(invocation, context, response, text);
        if (response.UnconfirmedPeers.Count > 0)
        {
            await invocation.NoteAsync($"these peers have not confirmed the suspension: {string.Join(", ", response.UnconfirmedPeers)}. "
                + $"Each accepts the keys, links and upload URLs of {name} until it reaches a peer that knows of it, even after a restart. "
                + "One that runs v1.1.6 ignores the suspension until it is upgraded.");
        }
    }

    private static async Task ResumeAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var request = new ResumeUserRequest { Name = ApiCommand.GetArgument(invocation, "the name of one user") };
        var user = await context.Client.CallAsync<User>(request, cancellationToken);
        await ApiCommand.PrintAsync(invocation, context, user, $"Resumed {TerminalText.Escape(user.Name)}.\n");
    }
}
