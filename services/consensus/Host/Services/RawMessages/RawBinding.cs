using Cluster.Consensus.RawMessages;
using Cluster.Hosting.Server;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using ServiceDescriptor = Google.Protobuf.Reflection.ServiceDescriptor;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Services;

/// <summary>Binds the state service: as generated, but the lists in wire form.</summary>
public static class StateBinding
{
    private const string Name = "ipfscluster.v1.State";

    /// <summary>Descriptor of the service, for reflection.</summary>
    public static ServiceDescriptor Descriptor => V1.State.Descriptor;

    /// <summary>Called by the server.</summary>
    public static void BindService(ServiceBinderBase binder, StateService? service)
    {
        V1.State.BindService(new FilteringServiceBinder(binder, nameof(V1.State.StateBase.List), nameof(V1.State.StateBase.Watch)), service);
        binder.AddRaw<V1.StateListRequest>(Name, nameof(V1.State.StateBase.List), service is null ? null : service.List);
        binder.AddRaw<V1.StateWatchRequest>(Name, nameof(V1.State.StateBase.Watch), service is null ? null : service.Watch);
    }
}

/// <summary>Binds the cluster service: as generated, but the lists in wire form.</summary>
public static class ClusterBinding
{
    private const string Name = "ipfscluster.v1.Cluster";

    /// <summary>Descriptor of the service, for reflection.</summary>
    public static ServiceDescriptor Descriptor => V1.Cluster.Descriptor;

    /// <summary>Called by the server.</summary>
    public static void BindService(ServiceBinderBase binder, ClusterService? service)
    {
        V1.Cluster.BindService(
            new FilteringServiceBinder(
                binder, nameof(V1.Cluster.ClusterBase.Allocations), nameof(V1.Cluster.ClusterBase.StatusAll), nameof(V1.Cluster.ClusterBase.RecoverAll)),
            service);
        binder.AddRaw<V1.AllocationsRequest>(
            Name, nameof(V1.Cluster.ClusterBase.Allocations), service is null ? null : service.Allocations);
        binder.AddRaw<V1.StatusAllRequest>(Name, nameof(V1.Cluster.ClusterBase.StatusAll), service is null ? null : service.StatusAll);
        binder.AddRaw<V1.RecoverAllRequest>(Name, nameof(V1.Cluster.ClusterBase.RecoverAll), service is null ? null : service.RecoverAll);
    }
}

/// <summary>Binds the peer network service: as generated, but uploaded blocks in pooled memory.</summary>
public static class PeerNetworkBinding
{
    private const string Name = "ipfscluster.v1.PeerNetwork";

    /// <summary>Descriptor of the service, for reflection.</summary>
    public static ServiceDescriptor Descriptor => V1.PeerNetwork.Descriptor;

    /// <summary>Called by the server.</summary>
    public static void BindService(ServiceBinderBase binder, PeerNetworkService? service)
    {
        const string PutBlocks = nameof(V1.PeerNetwork.PeerNetworkBase.PutBlocks);
        V1.PeerNetwork.BindService(new FilteringServiceBinder(binder, PutBlocks), service);
        var responses = Marshallers.Create<V1.NetworkPutBlocksResponse>(
            static (message, context) =>
            {
                context.SetPayloadLength(message.CalculateSize());
                message.WriteTo(context.GetBufferWriter());
                context.Complete();
            },
            static _ => throw new NotSupportedException("responses are only sent"));
        binder.AddMethod(
            new Method<PutBlocksMessage, V1.NetworkPutBlocksResponse>(
                MethodType.DuplexStreaming, Name, PutBlocks, PutBlocksMessage.Marshaller, responses),
            service is null ? null : service.PutBlocks);
    }
}

/// <summary>Registers methods with undecoded responses.</summary>
internal static class RawMethods
{
    internal static void AddRaw<TRequest>(
        this ServiceBinderBase binder, string service, string name, ServerStreamingServerMethod<TRequest, RawMessage>? handler)
        where TRequest : class, IMessage<TRequest>, new()
    {
        var parser = new MessageParser<TRequest>(static () => new TRequest());
        var requests = Marshallers.Create<TRequest>(
            static (_, _) => throw new NotSupportedException("requests are only received"),
            context => parser.ParseFrom(context.PayloadAsReadOnlySequence()));
        binder.AddMethod(
            new Method<TRequest, RawMessage>(
                MethodType.ServerStreaming, service, name,
                requests, RawMessage.Marshaller),
            handler);
    }
}
