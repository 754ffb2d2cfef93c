using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Output;

namespace Cluster.Ctl.Commands;

/// <summary><c>users</c>.</summary>
internal static class UserCommands
{
    private static readonly Option[] Settings =
    [
        Option.Text("admin, read, or pin (the default of a new user)", "role"),
        Option.Integer("Allow this many pins; 0: any number", "max-pins"),
        Option.Text("Allow this much content, such as 20GB or 1TiB; 0: any amount", "max-bytes"),
        Option.Integer("Allow replication factors up to this; 0: any", "max-replication"),
        Option.Integer("Allow this many requests a second on each peer; 0: any number", "rate"),
        Option.Duration("Fail a pin whose content is not found in this time; 0: never", "fetch-timeout"),
    ];

    public static Command Group { get; } = new("users", "Manage who may use the APIs, and their quotas")
    {
        Subcommands =
        [
            new("add", "Add a user")
            {
                Description = """
                    The role admin may do everything, read may look at everything, and pin sees and
                    changes only its own pins. A user logs in with a key from 'keys create'.

                    Example:
                      ipfs-cluster-ctl users add --max-bytes 20GB --max-replication 2 alice
                    """,
                Arguments = "<name>",
                Options = [.. Settings, Option.Boolean("Give it the pins that a removed user of this name has left", "adopt-pins")],
                Action = CtlContext.Command(AddAsync),
            },
            new("ls", "List the users with their usage and limits")
            {
                Description = """
                    Sizes count one copy of each pin. Removed users are listed while they have pins.
                    Without --me the role admin is needed.

                    Example:
                      ipfs-cluster-ctl users ls --me
                    """,
                Arguments = " ",
                Options = [Option.Boolean("Show only the user who is logged in, and the ID of its key", "me")],
                Action = CtlContext.Command(ListAsync),
            },
            new("usage", "Print what each user stores, as CSV")
            {
                Description = """
                    Prints exact numbers for a spreadsheet, where a limit of 0 is none. The bytes
                    count one copy of each pin. The role read may do this too.

                    Example:
                      ipfs-cluster-ctl users usage > usage.csv
                    """,
                Arguments = " ",
                Action = CtlContext.Command(PrintUsageAsync),
            },
            new("set", "Change the role or the limits of a user")
            {
                Description = """
                    Changes what is given. A lower limit removes nothing that is pinned. Limits are
                    kept under another role, and apply again with the role pin.

                    Example:
                      ipfs-cluster-ctl users set --max-pins 5000 alice
                    """,
                Arguments = "<name>",
                Options = Settings,
                Action = CtlContext.Command(SetAsync),
            },
            HandoverCommand.Command,
            new("rm", "Remove a user and revoke its keys")
            {
                Description = """
                    A user who has pins is removed only with --unpin or --keep-pins. Before or
                    after the latter, 'users handover' gives the pins to another user.

                    Example:
                      ipfs-cluster-ctl users rm --unpin alice
                    """,
                Arguments = "<name>",
                Options =
                [
                    Option.Boolean("Remove its pins; content that others pinned too stays", "unpin"),
                    Option.Boolean("Keep its pins, which 'users ls' then shows", "keep-pins"),
                    Option.Boolean("With the last user: let everybody use the APIs without passwords again", "open-apis"),
                ],
                Action = CtlContext.Command(RemoveAsync),
            },
            SuspensionCommands.Suspend,
            SuspensionCommands.Resume,
        ],
    };

    private static async Task AddAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var request = new CreateUserRequest { Name = GetName(invocation), Role = GetRole(invocation), Limits = GetLimits(invocation) };
        request.AdoptPins = invocation.Boolean("adopt-pins");
        var user = await context.Client.CallAsync<User>(request, cancellationToken);
        await ApiCommand.PrintAsync(invocation, context, user, UserOutput.Format([user]));
    }

    private static async Task SetAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var request = new UpdateUserRequest { Name = GetName(invocation), Role = GetRole(invocation), Limits = GetLimits(invocation) };
        var user = await context.Client.CallAsync<User>(request, cancellationToken);
        await ApiCommand.PrintAsync(invocation, context, user, UserOutput.Format([user]));
        if (user.Role != UserRole.Pin && user.Limits is { MaxPins: > 0 } or { MaxBytes: > 0 } or { MaxReplication: > 0 })
            await invocation.NoteAsync($"the limits on pins are kept, but they apply to {user.Name} only with the role pin.");
    }

    private static async Task ListAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        if (invocation.Boolean("me"))
        {
            var caller = await context.Client.CallAsync<GetCallerResponse>(new GetCallerRequest(), cancellationToken);
            await ApiCommand.PrintAsync(invocation, context, caller.User, UserOutput.Format([caller.User]));
            if (caller.Key is { } key && !context.Json)
                await invocation.Error.PrintAsync($"You are using the key {TerminalText.Escape(key.Id)}.\n");
            return;
        }

        var list = await context.Client.CallAsync<ListUsersResponse>(new ListUsersRequest(), cancellationToken);
        await ApiCommand.PrintAsync(invocation, context, list, UserOutput.Format(list.Users.Concat(list.RemovedUsers)));
        if (!list.CredentialsRequired)
            await invocation.Error.PrintAsync("There is no key yet: APIs without passwords are open to everybody. See 'keys create'.\n");
    }

    private static async Task PrintUsageAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        if (invocation.Arguments.Count > 0)
            throw new CommandException("parsing arguments", "this command takes no arguments, and lists all users");
        var usage = await context.Client.CallAsync<ListUsageResponse>(new ListUsageRequest(), cancellationToken);
        await ApiCommand.PrintAsync(invocation, context, usage, UsageCsv.Format(usage.Users));
    }

    private static async Task RemoveAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var request = new DeleteUserRequest
        {
            Name = GetName(invocation),
            Unpin = invocation.Boolean("unpin"),
            KeepPins = invocation.Boolean("keep-pins"),
            OpenApis = invocation.Boolean("open-apis"),
        };
        var response = await context.Client.CallAsync<DeleteUserResponse>(request, cancellationToken);
        var content = response.KeptPins > 0 ? $"Pins kept: {response.KeptPins}; 'users rm --unpin {request.Name}' removes them."
            : response.RemovedPins > 0 ? $"Pins removed: {response.RemovedPins}; content that others pinned too stays."
            : "It had no pins.";
        if (response.PassedSiteVersions > 0)
            content += $" Versions of sites that now count for the owners of those sites: {response.PassedSiteVersions}.";
        await ApiCommand.PrintAsync(invocation, context, response, $"Removed {request.Name} and its keys. {content}\n");
    }

    private static string GetName(Invocation invocation) => ApiCommand.GetArgument(invocation, "the name of one user");

    private static UserRole GetRole(Invocation invocation) => invocation.Text("role") switch
    {
        "" => UserRole.Unspecified,
        "admin" => UserRole.Admin,
        "read" => UserRole.Read,
        "pin" => UserRole.Pin,
        _ => throw new CommandException("parsing role", "give admin, read or pin"),
    };

    private static UserLimits GetLimits(Invocation invocation)
    {
        var limits = new UserLimits { FetchTimeout = ApiCommand.GetDuration(invocation, "fetch-timeout") };
        if (invocation.IsGiven("max-pins"))
            limits.MaxPins = invocation.Integer("max-pins");
        if (invocation.IsGiven("max-replication"))
            limits.MaxReplication = invocation.Integer("max-replication");
        if (invocation.IsGiven("rate"))
            limits.MaxRequestsPerSecond = invocation.Integer("rate");
        if (invocation.IsGiven("max-bytes"))
        {
            limits.MaxBytes = ByteSize.TryParse(invocation.Text("max-bytes"), out var bytes)
                ? bytes
                : throw new CommandException("parsing max-bytes", "give a size such as 500000, 20GB or 1.5TiB");
        }

        return limits;
    }
}
