using System.Net.Sockets;
using Cluster.CommandLine;
using Cluster.Ctl.Commands;
using Cluster.Model;
using Cluster.Outgoing;
using Cluster.RestClient;

namespace Cluster.Ctl.Connections;

/// <summary>The peer that commands go to, and the way to log in there. The global options, their variables and a login give it.</summary>
/// <param name="Host">URLs or multiaddresses, with commas.</param>
/// <param name="Key">The key; empty for none.</param>
/// <param name="ForceHttp">Whether credentials may travel without TLS.</param>
/// <param name="SkipCertificateCheck">Whether any TLS certificate is accepted.</param>
/// <param name="CaFile">The full path of a file with further certificate authorities; empty for none.</param>
internal sealed record Connection(string Host, string Key, bool ForceHttp, bool SkipCertificateCheck, string CaFile)
{
    public const string DefaultHost = "/ip4/127.0.0.1/tcp/9094";

    public const string HostVariable = "CLUSTER_API_URL";

    public const string KeyVariable = "CLUSTER_API_KEY";

    private const string HostAdvice = ". --host takes the address of a peer's API, such as https://cluster.example.net or " + DefaultHost;

    private const string SecretAdvice = ". --secret takes the 64 hex digits of cluster.secret in service.json";

    /// <summary>Returns the connection that the options and variables describe.</summary>
    public static Connection FromOptions(Invocation invocation) => new(
        invocation.Text("host"),
        invocation.Text("key"),
        invocation.Boolean("force-http"),
        invocation.Boolean("no-check-certificate"),
        invocation.Text("ca-file") is { Length: > 0 } path ? Path.GetFullPath(path) : string.Empty);

    /// <summary>Returns the same, completed by the stored login. Its key and its exceptions from TLS hold for its own URL only.</summary>
    /// <exception cref="CommandException">The login cannot be read.</exception>
    public static Connection FromOptionsAndLogin(Invocation invocation)
    {
        var (given, hasHost) = (FromOptions(invocation), invocation.IsGiven("host"));
        if ((hasHost && !ApiUrl.IsUrl(given.Host)) || LoginFile.Find(invocation.Channels.Environment)?.Read() is not { } login
            || (hasHost && !ApiUrl.AreSame(given.Host, login.Host)))
        {
            return given;
        }

        return new(
            login.Host,
            invocation.IsGiven("key") || invocation.IsGiven("basic-auth") ? given.Key : login.Key,
            invocation.IsGiven("force-http") ? given.ForceHttp : login.ForceHttp,
            invocation.IsGiven("no-check-certificate") ? given.SkipCertificateCheck : login.SkipCertificateCheck,
            invocation.IsGiven("ca-file") ? given.CaFile : login.CaFile);
    }

    /// <summary>Removes the byte order mark and the line end that a key has if it was read from a file.</summary>
    public static string CleanKey(string key) => key.Trim().TrimStart('\uFEFF');

    /// <summary>Checks the global options and creates the client; errors come in v1.1.6's order.</summary>
    /// <exception cref="CommandException">An option is invalid.</exception>
    public async Task<CtlContext> OpenAsync(Invocation invocation, CancellationToken cancellationToken)
    {
        var secret = invocation.Text("secret");
        if (FindHexError(secret) is { } badSecret)
            throw new CommandException("parsing secret", badSecret + SecretAdvice);
        if (invocation.Text("encoding") is not ("text" or "json"))
            throw new CommandException(string.Empty, "unsupported encoding: --enc is text or json");
        var (credentials, key) = (ParseCredentials(invocation.Text("basic-auth")), CleanKey(Key));
        if (key.AsSpan().ContainsAnyExceptInRange('!', '~'))
            throw new CommandException("parsing key", "a key is one word of ASCII, as 'keys create' prints it");
        if (key.Length > 0 && credentials is not null)
            throw new CommandException("parsing key", "give --key (CLUSTER_API_KEY) or --basic-auth (CLUSTER_CREDENTIALS), not both");

        var hosts = Host.Split(',');
        var sendsSecret = credentials is not null || (key.Length > 0 && !hosts.All(IsLocal));
        string? lastWarning = null;
        var options = new EndpointOptions
        {
            Https = invocation.Boolean("https") || (sendsSecret && !ForceHttp),
            SkipCertificateCheck = SkipCertificateCheck,
            Authorities = CaFile.Length > 0 ? OptionFile.Read("ca-file", CaFile, AuthorityFile.Parse) : [],
            Environment = invocation.Channels.Environment,
            Warn = text =>
            {
                if (Interlocked.Exchange(ref lastWarning, text) != text)
                    invocation.Error.Write($"note: {text}\n");
            },
        };
        var libp2p = new Lazy<Libp2pTransport>(() => secret.Length is 0 or 64
            ? Libp2pTransport.Create(secret)
            : throw new CommandException("creating API client", "the secret has the wrong length" + SecretAdvice));
        var endpoints = new List<RestEndpoint>();
        foreach (var host in hosts)
        {
            endpoints.AddRange(ApiUrl.IsUrl(host)
                ? [ResolveUrl(ApiUrl.Parse(host), options, invocation.Boolean("https"))]
                : await ResolveMultiaddressAsync(host, options, libp2p, cancellationToken));
        }

        var (timeout, debug) = (invocation.Integer("timeout"), invocation.Boolean("debug"));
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
        var isJson = invocation.Text("encoding") == "json";
        return new(client, isJson, options, libp2p.IsValueCreated ? libp2p.Value : null, TimeProvider.System)
        {
            HasKey = key.Length > 0,
            IsPeerLocal = hosts.All(IsLocal),
        };
    }

    /// <summary>A multiaddress gets TLS when credentials are sent. A URL names its scheme, so it is rejected instead.</summary>
    private static RestEndpoint ResolveUrl(Uri url, EndpointOptions options, bool wantsTls)
    {
        if (url.Scheme == Uri.UriSchemeHttp && wantsTls)
            throw new CommandException(string.Empty, $"--https contradicts {ApiUrl.Format(url)}. Write https:// in the URL.");
        if (url.Scheme == Uri.UriSchemeHttp && options.Https && !url.IsLoopback)
        {
            const string Advice = "Use https://, or add --force-http if you trust the network.";
            throw new CommandException(string.Empty, $"{ApiUrl.Format(url)} would get your credentials unencrypted. {Advice}");
        }

        return EndpointResolver.FromUrl(url, options) with { BasePath = ApiUrl.GetBasePath(url) };
    }

    private static async Task<IReadOnlyList<RestEndpoint>> ResolveMultiaddressAsync(
        string host, EndpointOptions options, Lazy<Libp2pTransport> libp2p, CancellationToken cancellationToken)
    {
        if (!GoAddressParser.TryParseMultiaddr(host, out var address, out var error))
        {
            var advice = ApiUrl.Guess(host) is { } url ? $". Use --host {url}" : HostAdvice;
            throw new CommandException("parsing host multiaddress", error + advice);
        }

        try
        {
            return EndpointResolver.IsLibp2p(address)
                ? await libp2p.Value.ResolveAsync(address, cancellationToken)
                : await EndpointResolver.ResolveAsync(address, options, cancellationToken);
        }
        catch (InvalidRequestException invalid)
        {
            var advice = invalid.InnerException is SocketException ? $". {Output.PeerErrors.UnknownHostAdvice}" : HostAdvice;
            throw new CommandException("creating configs", invalid.Message + advice);
        }
    }

    private static bool IsLocal(string host) => ApiUrl.IsUrl(host)
        ? ApiUrl.Parse(host).IsLoopback
        : host.StartsWith("/ip4/127.", StringComparison.Ordinal)
            || host.Split('/') is [_, "unix", ..] or [_, "ip6", "::1", ..] or [_, "dns" or "dns4" or "dns6", "localhost", ..];

    private static (string User, string Password)? ParseCredentials(string text) => text.Split(':', 2) switch
    {
        [""] => null,
        var parts => (parts[0], parts.ElementAtOrDefault(1) ?? string.Empty),
    };

    private static string? FindHexError(string text)
    {
        foreach (var c in text)
        {
            if (!char.IsAsciiHexDigit(c))
                return $"'{c}' is no hex digit";
        }

        return text.Length % 2 == 0 ? null : "the number of digits is odd";
    }
}
