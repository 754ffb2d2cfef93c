using System.Net;
using Cluster.Gateway.Access;
using Cluster.Gateway.Budgets;
using Cluster.Gateway.Transport;
using Cluster.Hosting.Lifetime;
using Cluster.Hosting.Tls;

namespace Cluster.Gateway.Http;

/// <summary>Settings of one HTTP API: addresses, limits, credentials and common headers.</summary>
public sealed record ApiServerOptions
{
    /// <summary>Name of the component, e.g. "restapi".</summary>
    public required string Name { get; init; }

    /// <summary>Addresses to listen on. Names have been resolved.</summary>
    public required IReadOnlyList<EndPoint> Endpoints { get; init; }

    /// <summary>The part of the process's open files that clients may take. The rest is for the other APIs and the IPFS daemon.</summary>
    public int MaxDescriptors { get; init; } = ProcessLimits.OpenFiles / 2;

    /// <summary>The API's own libp2p host, which serves it as well; null if there is none.</summary>
    public Libp2pListenerOptions? Libp2p { get; init; }

    /// <summary>The files of the certificate. If they are set, all endpoints accept TLS only.</summary>
    public TlsPaths? Tls { get; init; }

    /// <summary>
    /// Whether the listeners use TLS as a web server does today: they prefer HTTP/2 and offer <see cref="TlsSuites.Modern"/>. The routes of
    /// v1.1.6 need HTTP/1.1, and keep its cipher suites.
    /// </summary>
    public bool HasModernTls { get; init; }

    /// <summary>Time limit for receiving a request; zero means none.</summary>
    public TimeSpan ReadTimeout { get; init; }

    /// <summary>Time limit for receiving the head of a request; zero means none.</summary>
    public TimeSpan ReadHeaderTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Time limit for a response; zero means none.</summary>
    public TimeSpan WriteTimeout { get; init; }

    /// <summary>Time after which an idle connection is closed; zero means never.</summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>Maximum size of request line and headers, at least 4096 bytes. Another 4096 bytes are tolerated, as in v1.1.6.</summary>
    public int MaxHeaderBytes { get; init; } = 4096;

    /// <summary>Maximum size of request line and headers together, if that exceeds the limit of <see cref="MaxHeaderBytes"/>.</summary>
    public int MaxRequestLineBytes { get; init; }

    /// <summary>Names under which web pages may reach an API without credentials.</summary>
    public IReadOnlyList<string> Hosts { get; init; } = [];

    internal RequestBudgets Budgets { get; init; } = RequestBudgets.Shared;

    /// <summary>Headers that are added to every response of a handler.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> ExtraHeaders { get; init; } = [];

    /// <summary>Handles requests that no route matches, exactly as they were received; null responds with 404 or 405.</summary>
    public RequestHandler? Fallback { get; init; }

    /// <summary>Handles every request in place of the routes, credentials, CORS rules and redirects; null for an API with routes.</summary>
    public RequestHandler? Handler { get; init; }

    /// <summary>
    /// Whether a handler runs on the thread that has read its request, and sends on its own thread. That saves two changes of threads, but
    /// the connection receives nothing while the handler computes, so it does not suit uploads.
    /// </summary>
    public bool RunsInline { get; init; }

    /// <summary>Finds the route of a web page for a path that the API does not have; null if no pages are served.</summary>
    public Func<RequestContext, Route?>? FindPage { get; init; }

    /// <summary>A second API on the same listeners; null if there is none.</summary>
    public IApiExtension? Extension { get; init; }

    /// <summary>Multiaddress of the server that <see cref="Fallback"/> forwards to, for the log.</summary>
    public string? ForwardsTo { get; init; }

    /// <summary>Passwords by user; null if no credentials are needed.</summary>
    public IReadOnlyDictionary<string, string>? Credentials { get; init; }

    /// <summary>The keys of the cluster; null if they do not apply.</summary>
    public KeyRing? Keys { get; init; }

    /// <summary>Statuses and format of the errors.</summary>
    public required ApiErrors Errors { get; init; }

    /// <summary>Cross-origin rules; null leaves cross-origin requests to the handlers.</summary>
    public required CorsOptions? Cors { get; init; }
}
