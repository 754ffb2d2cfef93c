using System.Text;
using Cluster.CommandLine;
using Cluster.CommandLine.Platform;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Commands;

namespace Cluster.Ctl.Connections;

/// <summary><c>login</c> and <c>logout</c>. They do not use the stored login, so a damaged one cannot stop them.</summary>
internal static class LoginCommands
{
    private const int MaxKeyLength = 4096;

    public static Command Login { get; } = new("login", "Remember the URL of a cluster and a key for later commands")
    {
        Description = """
            Asks for a key, checks it with the peer, and stores both in a file that only you
            can read. The key can also be piped in. Leave it empty for a cluster without keys.
            --host, --key and their variables override the login.

            Example:
              ipfs-cluster-ctl login https://cluster.example.net
            """,
        Arguments = "<URL>",
        Action = async (invocation, cancellationToken) =>
        {
            try
            {
                return await LoginAsync(invocation, cancellationToken);
            }
            catch (CommandException error)
            {
                return await CtlContext.FailAsync(invocation, error.Operation, error.Message, error.ExitCode);
            }
        },
    };

    public static Command Logout { get; } = new("logout", "Forget the URL and the key of the login")
    {
        Description = """
            The key itself stays valid until it is revoked with 'keys revoke'.

            Example:
              ipfs-cluster-ctl logout
            """,
        Arguments = " ",
        MaxArguments = 0,
        Action = async (invocation, _) =>
        {
            var path = LoginFile.Find(invocation.Channels.Environment)?.Location;
            var exists = File.Exists(path);
            if (exists)
                File.Delete(path!);
            await invocation.Error.WriteAsync(exists ? $"Logged out, and removed {TerminalText.Escape(path!)}\n" : "No login is stored.\n");
            return ExitCodes.Success;
        },
    };

    private static async Task<int> LoginAsync(Invocation invocation, CancellationToken cancellationToken)
    {
        if (invocation.Arguments is not [var text] || !ApiUrl.IsUrl(text) || text.Contains(','))
        {
            var example = ApiUrl.Guess(invocation.Argument(0)) ?? "https://cluster.example.net";
            throw new CommandException(string.Empty, $"give one URL, as in \"login {example}\". The command then asks for the key.");
        }

        if (invocation.IsGiven("basic-auth"))
            throw new CommandException(string.Empty, "login stores a key and no password. Leave out --basic-auth (CLUSTER_CREDENTIALS).");
        var url = ApiUrl.Format(ApiUrl.Parse(text));
        var file = LoginFile.Find(invocation.Channels.Environment)
            ?? throw new CommandException(string.Empty, $"this user has no home directory. Name a file in {LoginFile.Variable}.");

        // The variable is passed over, because it may hold the key of another cluster, which this URL must not get.
        var variable = invocation.Channels.Environment.GetValueOrDefault(Connection.KeyVariable, string.Empty);
        var key = invocation.Text("key") != variable ? invocation.Text("key") : await AskForKeyAsync(invocation, url, cancellationToken);
        var login = Connection.FromOptions(invocation) with { Host = url, Key = Connection.CleanKey(key) };
        await using var context = await login.OpenAsync(invocation, cancellationToken);
        invocation.State = context;
        return await CtlContext.Command((_, _, token) => CheckAndStoreAsync(invocation, login, file, token))(invocation, cancellationToken);
    }

    private static async Task CheckAndStoreAsync(
        Invocation invocation, Connection login, LoginFile file, CancellationToken cancellationToken)
    {
        var context = CtlContext.Get(invocation);
        var user = (await context.Client.CallAsync<GetCallerResponse>(new GetCallerRequest(), cancellationToken)).User ?? new();

        // An open API lets everybody in, so it has not checked the key.
        var isOpen = user.Name.Length == 0;
        file.Write(isOpen ? login with { Key = string.Empty } : login);
        var result = isOpen
            ? $"{login.Host} needs no key, so only its URL was stored in {file.Location}"
            : $"Logged in to {login.Host} as {user.Name}. The key is stored in {file.Location}";
        await ApiCommand.PrintAsync(invocation, context, user, TerminalText.Escape(result) + "\n");
        foreach (var name in (string[])[Connection.HostVariable, Connection.KeyVariable])
        {
            if (invocation.Channels.Environment.GetValueOrDefault(name) is { Length: > 0 })
                await invocation.NoteAsync($"{name} is set, and overrides the login until you unset it.");
        }
    }

    private static async Task<string> AskForKeyAsync(Invocation invocation, string url, CancellationToken cancellationToken)
    {
        var isTyped = invocation.Channels.IsInputTerminal;
        using var hidden = isTyped ? new HiddenTyping(invocation.Channels.Input) : null;
        if (isTyped)
            await invocation.Error.PrintAsync($"Key for {url} (it is not shown): ");

        // Neither read can be cancelled, so Ctrl-C leaves the thread behind.
        using var piped = new StreamReader(invocation.Channels.InputBytes, leaveOpen: true);
        Func<int> read = hidden is null ? piped.Read : hidden.Read;
        var key = await Task.Run(() => ReadLine(read), cancellationToken).WaitAsync(cancellationToken);
        if (isTyped)
            await invocation.Error.PrintAsync("\n");
        return key;
    }

    private static string ReadLine(Func<int> read)
    {
        var line = new StringBuilder();
        while (read() is not (-1 or '\r' or '\n' or '\u0004') and var letter)
        {
            if (letter is '\b' or '\u007f')
                line.Length = Math.Max(0, line.Length - 1);
            else if (letter != 0)
                line.Append((char)letter);
            if (line.Length > MaxKeyLength)
                throw new CommandException("parsing key", "the input is too long for a key. Give the word that 'keys create' has printed.");
        }

        return line.ToString();
    }
}
