using Cluster.Consensus.RawMessages;
using Cluster.Consensus.Status;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset;
using Grpc.Core;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Services;

/// <summary>Streams the lists of a user with the role <c>pin</c>, at a cost that depends on its own pins only.</summary>
internal sealed class OwnedPinStreamer(PinStore state, PinScope scope, IServerStreamWriter<RawMessage> responses)
{
    // With the largest options of the role, a page stays below the 4 MB that clients accept.
    private const int PageSize = 32;

    public Task WritePinsAsync(PinType types, CancellationToken cancellationToken) => types.HasFlag(PinType.Data)
        ? WriteAsync(page => Task.FromResult(new V1.PinBatch { Pins = { page.Select(pin => pin.ToMessage()) } }), cancellationToken)
        : Task.CompletedTask;

    public Task WriteStatusesAsync(GlobalStatus statuses, V1.StatusAllRequest request, CancellationToken cancellationToken)
    {
        return WriteAsync(CreateBatchAsync, cancellationToken);

        async Task<V1.GlobalPinInfoBatch> CreateBatchAsync(Pin[] page)
        {
            var all = await Task.WhenAll(
                page.Select(pin => statuses.StatusAsync(scope, pin.Cid, request.Local, cancellationToken).AsTask()));
            foreach (var status in all)
            {
                var peers = status.Peers.Where(peer => ((TrackerStatus)peer.Status).Matches((TrackerStatus)request.StatusMask)).ToArray();
                status.Peers.Clear();
                status.Peers.Add(peers);
            }

            return new V1.GlobalPinInfoBatch { Items = { all.Where(status => status is { InPinset: true, Peers.Count: > 0 }) } };
        }
    }

    private async Task WriteAsync<T>(Func<Pin[], Task<T>> createBatch, CancellationToken cancellationToken)
        where T : Google.Protobuf.IMessage
    {
        using var snapshot = state.CreateSnapshot();
        using var message = new RawMessage(PinRecordStreamer.MessageBytes);
        foreach (var page in snapshot.Owned.List(scope.Owner!).Chunk(PageSize))
        {
            message.Clear();
            message.Message(await createBatch(page));
            if (message.Length > 0)
                await responses.WriteAsync(message, cancellationToken);
        }
    }
}
