using System.Globalization;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Grpc.Core;
using Ipld;
using KuboRpc;
using Libp2p;
using DaemonPin = Cluster.Contracts.V1.DaemonPin;

namespace Cluster.Connector.Services;

/// <summary>Converts messages to and from the types of the IPFS client.</summary>
internal static class ConnectorMapper
{
    /// <exception cref="RpcException">A CID or an address is none, or the depth is below -1.</exception>
    public static KuboPinRequest Pin(ConnectorPinRequest request) => new()
    {
        Cid = request.Cid.ToCid(),
        MaxDepth = request.MaxDepth >= -1
            ? request.MaxDepth
            : throw GrpcErrors.BadArgument(string.Create(CultureInfo.InvariantCulture, $"max_depth {request.MaxDepth} is below -1")),
        Origins = [.. request.Origins.Select(static origin => origin.ToMultiaddr().ToString())],
        UpdateFrom = request.PinUpdate.IsEmpty ? null : request.PinUpdate.ToCid("pin_update"),
        IsAllocated = request.Allocated,
        IsMetered = request.Metered,
        IsBatchOnly = request.BatchOnly,
    };

    public static IpfsId Id(KuboId id)
    {
        var message = new IpfsId { Id = id.Id.ToString() };
        message.Addresses.Add(id.Addresses);
        return message;
    }

    public static DaemonHealth Health(Cluster.Connector.HostedServices.IpfsHealth state) => new()
    {
        Up = state.Up,
        Error = state.Error,
        Id = state.Id is { } id ? Id(id) : null,
        Since = state.Since.ToMessage(),
        RequestError = state.RequestError,
        CollectingGarbage = state.CollectingGarbage,
        AnnouncesCollection = state.AnnouncesCollection,
    };

    /// <exception cref="RpcException">UNKNOWN: the daemon uses a pin type that this program does not know.</exception>
    public static DaemonPin PinKind(KuboPinStatus kind) => kind switch
    {
        KuboPinStatus.Unpinned => DaemonPin.Unpinned,
        KuboPinStatus.Recursive => DaemonPin.Recursive,
        KuboPinStatus.Direct => DaemonPin.Direct,
        KuboPinStatus.Indirect => DaemonPin.Indirect,
        _ => throw new RpcException(new Status(StatusCode.Unknown, "the daemon names a pin type that this program does not know")),
    };

    public static RepoStatResponse.Types.WaitingPin WaitingPin((Cid Cid, ulong Bytes) pin) =>
        new() { Cid = pin.Cid.ToByteString(), Bytes = pin.Bytes };

    public static PinProgress Progress(KuboPinProgress progress) => new()
    {
        Nodes = (ulong)Math.Max(0, progress.Nodes),
        Bytes = (ulong)Math.Max(0, progress.Bytes),
        Batched = progress.IsBatched,
        TakenOver = progress.IsTakenOver,
        Route = progress.Help switch
        {
            KuboFetchHelp.Reconnected => FetchRoute.Reconnect,
            KuboFetchHelp.BlocksSupplied => FetchRoute.Cluster,
            _ => FetchRoute.Unspecified,
        },
    };
}
