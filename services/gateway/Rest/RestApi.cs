using Cluster.Gateway.Access;
using Cluster.Gateway.Adder;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Rest;

/// <summary>The routes of the REST API.</summary>
public sealed class RestApi
{
    private readonly ServiceClients _peer;
    private readonly ILoggerFactory _loggers;

    /// <summary>Creates the API.</summary>
    public RestApi(ServiceClients peer, ILoggerFactory loggers)
    {
        _peer = peer;
        _loggers = loggers;
    }

    /// <summary>All routes. If several match, the first one is used: <c>POST /pins/recover</c> must not be read as a CID.</summary>
    public IEnumerable<Route> Routes =>
    [
        .. new PeerEndpoints(_peer).Routes,
        .. new ListEndpoints(_peer).Routes,
        .. new PinEndpoints(_peer).Routes,
        .. new AddEndpoint(_peer, _loggers.CreateLogger("adder")).Routes,
        .. TokenEndpoint.Routes,
    ];
}
