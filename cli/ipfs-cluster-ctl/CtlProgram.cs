using Cluster.CommandLine;
using Cluster.Ctl.Commands;
using Cluster.Model;
using Cluster.RestClient;

namespace Cluster.Ctl;

/// <summary>The command line of <c>ipfs-cluster-ctl</c>: global options and commands.</summary>
public static class CtlProgram
{
    public const string Name = "ipfs-cluster-ctl";

    public const string Version = "1.1.6";

    private const string DefaultHost = "/ip4/127.0.0.1/tcp/9094";

    private const string HostAdvice = ". --host takes the address of a peer's API, such as " + DefaultHost;

    private const string SecretAdvice = ". --secret takes the 64 hex digits of cluster.secret in service.json";

    private const string About = """

        Sends commands to one peer, which acts for its whole cluster. Global options go
        before the command. "COMMAND --help" explains each.

        Exit codes: 0 success, 1 wrong usage, no response or a failed check, 2 an error
        from the peer, 3 unknown command, 62 a wait timed out, 125 interrupted.

        Examples:
          ipfs-cluster-ctl add photo.jpg
          ipfs-cluster-ctl health copies
          ipfs-cluster-ctl --host /dns/cluster.example.org/tcp/443/https --enc json pin ls

        """;

    public static CommandLine.CommandLineApplication Create()
    {
        CommandLine.CommandLineApplication? program = null;
        Command[] commands =
        [
            PeerCommands.Id, PeerCommands.Group, AddCommand.Create(), ContentCommands.Get, ContentCommands.Cat,
            PinCommands.Group, StatusCommands.Status, StatusCommands.Recover,
            PeerCommands.VersionOfPeer, HealthCommands.Group, IpfsCommands.Group, PlacementCommands.Repair, PlacementCommands.Rebalance,
            ScrubCommand.Command,
            EventsCommand.Command,
            WebhookCommands.Group,
            SiteCommands.Group, DenyCommands.Group,
            UserCommands.Group, KeyCommands.Group,
            new("commands", "Print every command, one a line")
            {
                Arguments = " ",
                Hidden = true,
                Action = async (invocation, _) =>
                {
                    foreach (var line in CommandLineRunner.AllCommands(program!))
                        await invocation.Output.WriteAsync(line + "\n");
                    return ExitCodes.Success;
                },
            },
        ];
        program = new(Name, "control a Cluster.Micro cluster", Version)
        {
            Description = About,
            Options =
            [
                Option.Text("Multiaddress of a peer's API; several, with commas, are tried in turn", "host", "l") with { Default = DefaultHost },
                Option.Text("Cluster secret in hex, for a --host with /p2p/ID", "secret") with { IsSecret = true },
                Option.Boolean("Connect with TLS, as a --host that ends in /https does", "https", "s"),
                Option.Boolean("Accept any TLS certificate", "no-check-certificate"),
                Option.Text("Print results as text or json", "encoding", "enc") with { Default = "text" },
                Option.Integer("Give up a request or a wait after this many seconds; 0: never", "timeout", "t"),
                Option.Boolean("Log requests and responses", "debug", "d"),
                Option.Text(
                    "Log in as USER:PASSWORD; turns TLS on unless --force-http is given",
                    "basic-auth") with { Environment = "CLUSTER_CREDENTIALS", IsSecret = true },
                Option.Text("Log in with a key; turns TLS on for other machines unless --force-http is given", "key") with { Environment = "CLUSTER_API_KEY", IsSecret = true },
                Option.Boolean("Send the credentials without TLS", "force-http", "f"),
            ],
            Commands = commands,
            Before = StartAsync,
            AdviseOnFormer = FormerCommands.Advise,
        };
        return program;
    }

    // Checks the global options and creates the client; errors come in v1.1.6's order.
    private static async Task<int?> StartAsync(Invocation invocation, CancellationToken cancel)
    {
        var debug = invocation.Boolean("debug");
        if (debug)
            CtlLogger.Write(invocation.Error, "DEBUG", "cluster-ctl", "debug level enabled");

        var secret = invocation.Text("secret");
        if (HexComplaint(secret) is { } badSecret)
            return await CtlContext.FailAsync(invocation, "parsing secret", badSecret + SecretAdvice, ExitCodes.Failure);
        if (invocation.Text("encoding") is not ("text" or "json"))
            return await CtlContext.FailAsync(invocation, string.Empty, "unsupported encoding: --enc is text or json", ExitCodes.Failure);

        var credentials = Credentials(invocation.Text("basic-auth"));
        // A key that was read from a file may have a byte order mark and a line end.
        var key = invocation.Text("key").Trim().TrimStart('\uFEFF');
        if (key.AsSpan().ContainsAnyExceptInRange('!', '~'))
            return await CtlContext.FailAsync(invocation, "parsing key", "a key is one word of ASCII, as 'keys create' prints it", ExitCodes.Failure);
        if (key.Length > 0 && credentials is not null)
            return await CtlContext.FailAsync(invocation, "parsing key", "give --key (CLUSTER_API_KEY) or --basic-auth (CLUSTER_CREDENTIALS), not both", ExitCodes.Failure);
        var sendsSecret = credentials is not null || (key.Length > 0 && !invocation.Text("host").Split(',').All(IsLocal));
        var endpointOptions = new EndpointOptions
        {
            Https = invocation.Boolean("https") || (sendsSecret && !invocation.Boolean("force-http")),
            SkipCertificateCheck = invocation.Boolean("no-check-certificate"),
            Environment = invocation.Channels.Environment,
        };
        var endpoints = new List<RestEndpoint>();
        Libp2pTransport? libp2p = null;
        foreach (var host in invocation.Text("host").Split(','))
        {
            if (!GoAddressParser.TryParseMultiaddr(host, out var address, out var complaint))
                return await CtlContext.FailAsync(invocation, "parsing host multiaddress", complaint + AdviseOnHost(host), ExitCodes.Failure);
            try
            {
                if (!EndpointResolver.IsLibp2p(address))
                {
                    endpoints.AddRange(await EndpointResolver.ResolveAsync(address, endpointOptions, cancel));
                    continue;
                }

                if (secret.Length is not (0 or 64))
                    return await CtlContext.FailAsync(invocation, "creating API client", "the secret has the wrong length" + SecretAdvice, ExitCodes.Failure);
                libp2p ??= Libp2pTransport.Create(secret);
                endpoints.AddRange(await libp2p.ResolveAsync(address, cancel));
            }
            catch (InvalidRequestException e)
            {
                return await CtlContext.FailAsync(invocation, "creating configs", e.Message + HostAdvice, ExitCodes.Failure);
            }
        }

        var timeout = invocation.Integer("timeout");
        var client = new ClusterClient(endpoints, new ClusterClientOptions
        {
            Credentials = credentials,
            Key = key,
            Timeout = timeout > 0 ? TimeSpan.FromSeconds(timeout) : null,
            Log = (isError, text) =>
            {
                if (debug)
                    CtlLogger.Write(invocation.Error, isError ? "ERROR" : "DEBUG", "apiclient", text);
            },
        });
        invocation.State = new CtlContext(client, invocation.Text("encoding") == "json", endpointOptions, libp2p, TimeProvider.System);
        return null;
    }

    /// <summary>Returns the multiaddress of a URL or of HOST:PORT, which most other programs expect.</summary>
    private static string AdviseOnHost(string host)
    {
        var url = host.Contains("://", StringComparison.Ordinal) ? host : "http://" + host;
        if (host.StartsWith('/') || !Uri.TryCreate(url, UriKind.Absolute, out var parsed) || parsed.IsDefaultPort || parsed.Host.Length == 0)
            return HostAdvice;
        var protocol = parsed.HostNameType switch { UriHostNameType.IPv4 => "ip4", UriHostNameType.IPv6 => "ip6", _ => "dns" };
        return $". Use --host /{protocol}/{parsed.DnsSafeHost}/tcp/{parsed.Port}{(parsed.Scheme == Uri.UriSchemeHttps ? " --https" : string.Empty)}";
    }

    private static bool IsLocal(string host) => host.StartsWith("/ip4/127.", StringComparison.Ordinal)
        || host.Split('/') is [_, "unix", ..] or [_, "ip6", "::1", ..] or [_, "dns" or "dns4" or "dns6", "localhost", ..];

    private static (string User, string Password)? Credentials(string text)
    {
        if (text.Length == 0)
            return null;
        var colon = text.IndexOf(':', StringComparison.Ordinal);
        return colon < 0 ? (text, string.Empty) : (text[..colon], text[(colon + 1)..]);
    }

    private static string? HexComplaint(string text)
    {
        foreach (var c in text)
        {
            if (!char.IsAsciiHexDigit(c))
                return $"'{c}' is no hex digit";
        }

        return text.Length % 2 == 0 ? null : "the number of digits is odd";
    }
}
