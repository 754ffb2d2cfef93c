using Cluster.Contracts;
using Cluster.Gateway.Access;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi;

/// <summary>A method of the public API. All four kinds are handled as streams of messages, so gRPC and JSON need one path each.</summary>
internal sealed record ApiMethod(MethodDescriptor Descriptor, Permission Permission, DuplexStreamingServerMethod<IMessage, IMessage> Invoke)
{
    /// <summary>The size limit of a request message, as protobuf or as JSON. It is the default of gRPC libraries.</summary>
    public const int MaxMessageSize = 4 * 1024 * 1024;

    /// <summary>The path of its gRPC calls.</summary>
    public string Path { get; } = $"/{Descriptor.Service.FullName}/{Descriptor.Name}";

    /// <summary>Whether the fields of its request narrow down a set of items.</summary>
    public bool HasFilters { get; } = ApiMethodTable.Find(Descriptor.Service.FullName, Descriptor.Name) is { HasFilters: true };
}
