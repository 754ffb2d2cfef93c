using System.Threading.Channels;
using Grpc.Core;

namespace Cluster.Testing.Services;

/// <summary>The part of a Dapr sidecar that publishes events.</summary>
public sealed class FakeSidecar : Dapr.DaprBase
{
    /// <summary>Decides whether an event is accepted.</summary>
    public Func<PublishEventRequest, Task<bool>> Accepts { get; set; } = static _ => Task.FromResult(true);

    /// <summary>The accepted events.</summary>
    public Channel<PublishEventRequest> Events { get; } = Channel.CreateUnbounded<PublishEventRequest>();

    /// <inheritdoc/>
    public override async Task<Google.Protobuf.WellKnownTypes.Empty> PublishEvent(PublishEventRequest request, ServerCallContext context)
    {
        if (!await Accepts(request))
            throw new RpcException(new Status(StatusCode.Internal, "the broker is away"));
        Events.Writer.TryWrite(request);
        return new Google.Protobuf.WellKnownTypes.Empty();
    }
}
