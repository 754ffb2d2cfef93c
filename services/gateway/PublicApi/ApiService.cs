using Cluster.Gateway.Access;
using Cluster.Gateway.Http;
using Cluster.Gateway.PublicApi.Relay;
using Google.Protobuf.Reflection;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi;

/// <summary>A service of the public API.</summary>
/// <param name="Descriptor">The contract, whose HTTP rules become the JSON routes.</param>
/// <param name="Bind">Calls the generated <c>BindService</c> with the handlers.</param>
internal sealed record ApiService(ServiceDescriptor Descriptor, Action<ServiceBinderBase> Bind)
{
    /// <summary>The permission of all methods of a standard service, such as health, which has no lines in the table of methods.</summary>
    public Permission? Permission { get; init; }

    /// <summary>Serves the methods that are marked with <c>relay</c> in the table of methods, in place of their handlers.</summary>
    public MethodRelay? Relay { get; init; }

    /// <summary>Creates further HTTP routes, which may call the methods of all services.</summary>
    public Func<ApiMethod[], Route[]> CreateRoutes { get; init; } = _ => [];
}
