using Cluster.CommandLine;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Connections;
using Cluster.Ctl.Output;

namespace Cluster.Ctl.Commands;

/// <summary><c>keys</c>.</summary>
internal static class KeyCommands
{
    public static Command Group { get; } = new("keys", "Create, list, rotate and revoke the keys of users")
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
                    but if you give one instead of a user, its line is shown. The last use can be a
                    minute behind. Only an administrator sees the keys of others.

                    Example:
                      ipfs-cluster-ctl keys ls alice
                    """,
                Arguments = "[user|key]",
                Action = CtlContext.Command(ListAsync),
            },
            new("rotate", "Replace a key with a new one, and print that once")
            {
                Description = """
                    Replaces the key in use, and stores the new one if you are logged in with it.
                    The old key stops working at once, and so do the share links and upload URLs
                    that were made with it. The new key has the same label and expiry. Only an
                    administrator may name another key.

                    Example:
                      ipfs-cluster-ctl keys rotate
                    """,
                Arguments = "[ID]",
                MaxArguments = 1,
                Options = [Option.Boolean("Do not ask before the links of the key end", "force")],
                Action = CtlContext.Command(RotateAsync),
            },
            new("revoke", "Revoke a key on all peers")
            {
                Description = """
                    Running requests of the key end too. The pins of its user stay. If a key has
                    leaked, you can give the key itself instead of its ID. If it was rotated since,
                    its successor is revoked. Users may revoke their own keys.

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
            await invocation.Error.PrintAsync($"This is the key {created.Key.Id} of {request.User}. Store it: it is not shown again.\n");
        if (created.First)
            await invocation.Error.PrintAsync("All APIs now require credentials: give the key with CLUSTER_API_KEY or --key.\n");
        foreach (var peer in created.UnprotectedPeers)
            await invocation.Error.PrintAsync($"Warning: {peer} is down or too old to check keys; only passwords may protect its APIs.\n");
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
        if (list.UnansweredPeers.Count > 0 && !context.Json)
            await invocation.NoteAsync($"the uses on these peers are not known: {string.Join(", ", list.UnansweredPeers)}");
    }

    private static async Task RotateAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        // An unset variable of a script must not select the key in use.
        if (invocation.Arguments is [var given] && given.Trim().Length == 0)
            throw new CommandException("parsing arguments", "give the ID of a key, or no argument for the key in use");
        const string Effect = "the share links and upload URLs that were made with the key end with it";
        if (!invocation.Boolean("force"))
        {
            if (!invocation.Channels.IsInputTerminal)
                throw new CommandException(string.Empty, $"{Effect}. To rotate it all the same, add --force.");
            if (!await ApiCommand.AskAsync(invocation, $"If you rotate it, {Effect}. Rotate it?", cancellationToken))
                throw new CommandException(string.Empty, "the key was not rotated, because the question was not answered with y.");
        }

        var request = new RotateKeyRequest { Id = KeySecret.ToId(invocation.Argument(0)) };
        var rotated = await context.Client.CallAsync<RotateKeyResponse>(request, cancellationToken);

        // The secret is printed first, so that it is not lost if the login cannot be written.
        await ApiCommand.PrintAsync(invocation, context, rotated, rotated.Secret + "\n");
        await invocation.Output.FlushAsync(cancellationToken);
        var advice = "Store it: it is not shown again";
        if (LoginFile.Find(invocation.Channels.Environment) is { } file && file.Read() is { } login
            && KeySecret.ToId(login.Key) == rotated.Key.PreviousId)
        {
            file.Write(login with { Key = rotated.Secret });
            advice = $"It is stored in {file.Location}";
        }

        var text = $"This is the key {rotated.Key.Id} of {rotated.Key.User}, which replaces {rotated.Key.PreviousId}. {advice}.";
        if (!context.Json)
            await invocation.Error.PrintAsync(TerminalText.Escape(text) + "\n");
    }

    private static async Task RevokeAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        var request = new RevokeKeyRequest { Id = KeySecret.ToId(ApiCommand.GetArgument(invocation, "one key, or its ID from 'keys ls'")) };
        var key = await context.Client.CallAsync<Key>(request, cancellationToken);
        var reach = key.RevocationPending ? " on this peer. The others accept it until the cluster has a leader again" : string.Empty;
        var successor = key.Id is [_, ..] && key.Id != request.Id ? $" and its successor {key.Id}" : string.Empty;
        var text = TerminalText.Escape($"Revoked the key {request.Id} of {key.User}{successor}{reach}.");
        await ApiCommand.PrintAsync(invocation, context, key, text + "\n");
    }
}
