using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi.Pins;

/// <summary>The handlers of <see cref="PinService"/>.</summary>
internal sealed class PinApi(ServiceClients peer) : PinService.PinServiceBase
{
    public ApiService Service => new(PinService.Descriptor, binder => PinService.BindService(binder, this), new()
    {
        [nameof(GetPin)] = Permission.ReadPins,
    });

    public override async Task<Pin> GetPin(GetPinRequest request, ServerCallContext context)
    {
        var cid = ApiFields.ParseCid(request.Cid, "cid");
        var pin = (await peer.CallAsync(new() { Allocation = new() { Cid = cid } }, context.CancellationToken)).Pin;
        return new Pin
        {
            Cid = ApiFields.FormatCid(pin.Cid),
            Name = pin.Options.Name,
            Metadata = { pin.Options.Metadata },
            CreateTime = pin.Timestamp?.ToDateTimeOffset().ToTimestamp(),
        };
    }
}
