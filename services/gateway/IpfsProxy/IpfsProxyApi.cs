using Cluster.Gateway.Access;
using Cluster.Gateway.Adder;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Cluster.Model.Configuration;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.IpfsProxy;

/// <summary>The IPFS proxy: an IPFS daemon to its clients. Commands on pins, adds and repositories are executed by the cluster, all other
/// requests are forwarded to the IPFS daemon of this peer.</summary>
internal sealed class IpfsProxyApi : IAsyncDisposable
{
    private const string Root = "/api/v0";

    // Old clients use GET and PUT.
    private static readonly string[] Methods = ["POST", "GET", "PUT"];

    private readonly IpfsRpcClient daemon;
    private readonly IpfsForwarder forwarder;
    private readonly ExportGuard exports;
    private readonly IpfsHeaderExtractor headers;

    /// <exception cref="FormatException"><c>node_multiaddress</c> is not the address of an IPFS daemon.</exception>
    public IpfsProxyApi(ServiceClients peer, IpfsProxySection section, ILoggerFactory loggers)
    {
        ILogger logger = loggers.CreateLogger("ipfsproxy");
        daemon = new IpfsRpcClient(section);
        forwarder = new IpfsForwarder(peer, daemon, logger);
        exports = new ExportGuard(peer, daemon);
        headers = new IpfsHeaderExtractor(daemon, section, peer.Time, logger);
        var pins = new PinCommands(peer);
        var list = new PinListCommand(peer, pins);
        var add = new AddCommand(peer, new AddEndpoint(peer, loggers.CreateLogger("adder")), new ImportSettingsReader(peer, daemon, logger));
        var repo = new RepoCommands(peer, logger);
        var stored = new StoredBlockAdder(peer, daemon, exports, loggers.CreateLogger("adder"));
        var put = new PutCommands(daemon, stored);
        var import = new DagImportCommand(daemon, stored, pins);
        Routes =
        [
            // Open on all APIs; here the IPFS daemon responds.
            new("GET", "/health", Permission.Public, forwarder.ForwardAsync),
            .. Hijack("/pin/add", Permission.WritePins, pins.AddAsync),
            .. Hijack("/pin/add/{arg}", Permission.WritePins, pins.AddAsync),
            .. Hijack("/pin/rm", Permission.WritePins, pins.RemoveAsync),
            .. Hijack("/pin/rm/{arg}", Permission.WritePins, pins.RemoveAsync),
            .. Hijack("/pin/ls", Permission.ReadOwnPins, list.ListAsync),
            .. Hijack("/pin/ls/{arg}", Permission.ReadOwnPins, list.ListAsync),
            .. Hijack("/pin/update", Permission.WritePins, pins.UpdateAsync),
            .. Hijack("/add", Permission.WritePins, add.AddAsync),
            .. Hijack("/repo/stat", Permission.ReadCluster, repo.StatAsync),
            .. Hijack("/repo/gc", Permission.Admin, repo.CollectAsync),
            .. Hijack("/block/put", Permission.Admin, put.PutBlockAsync, PutCommands.Pins),
            .. Hijack("/dag/put", Permission.Admin, put.PutDagAsync, PutCommands.Pins),
            .. Hijack("/dag/import", Permission.Admin, import.ImportAsync, DagImportCommand.Pins),
        ];
    }

    /// <summary>The commands that the cluster executes.</summary>
    public IReadOnlyList<Route> Routes { get; }

    /// <summary>Whether only the <see cref="ReadingCommands"/> are forwarded.</summary>
    public bool ForwardsOnlyReads { get; init; }

    /// <summary>Forwards any other request.</summary>
    public async ValueTask ForwardAsync(RequestContext exchange)
    {
        if (ForwardsOnlyReads) ReadingCommands.ThrowIfOther(exchange);
        await exports.RequireSafeAsync(exchange);
        await forwarder.ForwardAsync(exchange);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await forwarder.DisposeAsync();
        daemon.Dispose();
    }

    private IEnumerable<Route> Hijack(string path, Permission permission, RequestHandler handler, Predicate<RequestContext>? condition = null) =>
        Methods.Select(method => new Route(method, Root + path, permission, exchange => condition?.Invoke(exchange) == false ? ForwardAsync(exchange) : HandleAsync(exchange, handler)));

    private async ValueTask HandleAsync(RequestContext exchange, RequestHandler handler)
    {
        if (await headers.PrepareAsync(exchange)) await handler(exchange);
    }
}
