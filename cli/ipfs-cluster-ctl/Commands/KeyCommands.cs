using Cluster.CommandLine;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Output;

namespace Cluster.Ctl.Commands;

/// <summary><c>keys</c>.</summary>
internal static class KeyCommands
{
    public static Command Group { get; } = new("keys", "Create, list and revoke the keys of users")
    {
        Subcommands =
        [
            new("create", "Create a key and print it once")
            {
                Description = """
                    The key is a bearer token for every API of every peer. The first one closes all
                    APIs to clients without credentials, so it must be that of an administrator.

                    Example:
                      ipfs-cluster-ctl keys create --label laptop --expire-in 720h alice
                    """,
                Arguments = "<user>",
                Options =
                [
                    Option.Text("Note what the key is for", "label"),
                    Option.Duration("Reject the key after this time", "expire-in"),
                    Option.Boolean("Create the first key although some peers will ignore it", "force"),
                ],
                Action = CtlContext.Command(CreateAsync),
            },
            new("ls", "List the keys of one user or of all")
            {
                Description = """
                    Shows the IDs that 'keys revoke' takes. The keys themselves are not stored,
                    but if you give one instead of a user, its line is shown.

                    Example:
                      ipfs-cluster-ctl keys ls alice
                    """,
                Arguments = "[user|key]",
                Action = CtlContext.Command(ListAsync),
            },
            new("revoke", "Revoke a key on all peers")
            {
                Description = """
                    Running requests of the key end too. The pins of its user stay. If a key has
                    leaked, you can give the key itself instead of its ID.

                    Example:
                      ipfs-cluster-ctl keys revoke 3f9a0c1d5e7b2a48
                    """,
                Arguments = "<ID|key>",
                Action = CtlContext.Command(RevokeAsync),
            },
        ],
    };

    private static async Task CreateAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var request = new CreateKeyRequest
        {
            User = ApiCommand.GetArgument(invocation, "the name of one user"),
            Label = invocation.Text("label"),
            Ttl = ApiCommand.GetDuration(invocation, "expire-in"),
            Force = invocation.Boolean("force"),
        };
        var created = await context.Client.CallAsync<CreateKeyResponse>(request, cancellationToken);
        await ApiCommand.PrintAsync(invocation, context, created, created.Secret + "\n");
        await invocation.Output.FlushAsync(cancellationToken);
        if (!context.Json)
            await invocation.Error.WriteAsync($"This is the key {created.Key.Id} of {request.User}. Store it: it is not shown again.\n");
        if (created.First)
            await invocation.Error.WriteAsync("All APIs now require credentials: give the key with CLUSTER_API_KEY or --key.\n");
        foreach (var peer in created.UnprotectedPeers)
            await invocation.Error.WriteAsync($"Warning: {peer} is down or too old to check keys; only passwords may protect its APIs.\n");
    }

    private static async Task ListAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        // A secret is turned into its ID here, so that no proxy can log it.
        var given = invocation.Argument(0).Trim();
        var request = KeySecret.ToId(given) is var id && id != given ? new ListKeysRequest { Id = id } : new() { User = given };
        var list = await context.Client.CallAsync<ListKeysResponse>(request, cancellationToken);
        if (request.Id.Length > 0 && list.Keys.Count == 0)
            throw new CommandException(string.Empty, $"this key has the ID {id}, which the cluster does not know or has revoked");
        await ApiCommand.PrintAsync(invocation, context, list, UserOutput.Format(list.Keys, context.Clock.GetUtcNow()));
    }

    private static async Task RevokeAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var request = new RevokeKeyRequest { Id = KeySecret.ToId(ApiCommand.GetArgument(invocation, "one key, or its ID from 'keys ls'")) };
        var key = await context.Client.CallAsync<Key>(request, cancellationToken);
        var reach = key.RevocationPending ? " on this peer. The others accept it until the cluster has a leader again" : string.Empty;
        await ApiCommand.PrintAsync(invocation, context, key, $"Revoked the key {request.Id} of {TerminalText.Escape(key.User)}{reach}.\n");
    }
}
