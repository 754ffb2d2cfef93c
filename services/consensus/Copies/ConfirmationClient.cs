using Cluster.Consensus.Clients;
using Cluster.Consensus.PeerRpc;
using Cluster.Contracts;
using Cluster.Model;
using Google.Protobuf;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>Requests confirmations of copies from another peer. Thread-safe.</summary>
public sealed class ConfirmationClient(Libp2pHost host, IRemotePeers peers, TimeProvider timeProvider)
{
    /// <summary>The protocol: one length-prefixed <c>ConfirmCopiesRequest</c>, then one <c>ConfirmCopiesResponse</c>.</summary>
    public const string Protocol = "/cluster-micro/copies/1.0.0";

    internal const int MaxMessageBytes = 4 << 20;

    internal static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(20);

    private const int MaxConcurrentStatuses = 8;

    /// <summary>Returns the response for each pin. An error is the obstacle of all pins that have no response.</summary>
    public async Task<PeerConfirmation[]> RequestAsync(PeerId peer, IReadOnlyList<Pin> pins, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(pins);
        using var timeout = new CancellationTokenSource(RequestTimeout, timeProvider);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        var results = new PeerConfirmation?[pins.Count];
        var reason = "its response is incomplete";
        try
        {
            try
            {
                await RequestBatchAsync(peer, pins, results, ended.Token);
            }
            catch (ProtocolNotSupportedException)
            {
                await RequestStatusesAsync(peer, pins, results, ended.Token);
            }
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested)
        {
            reason = PeerRpcErrors.ToClusterException(error).Message;
        }

        return [.. results.Select(result => result ?? new PeerConfirmation(string.Empty, reason))];
    }

    internal static V1.ConfirmCopiesRequest CreateRequest(IEnumerable<Pin> pins)
    {
        var request = new V1.ConfirmCopiesRequest();
        foreach (var pin in pins)
            request.Copies.Add(new V1.ConfirmCopiesRequest.Types.Copy { Cid = pin.Cid.ToByteString(), Direct = pin.MaxDepth == 0 });
        return request;
    }

    private async Task RequestBatchAsync(
        PeerId peer, IReadOnlyList<Pin> pins, PeerConfirmation?[] results, CancellationToken cancellationToken)
    {
        await using var stream = await host.NewStreamAsync(peer, Protocol, cancellationToken);
        stream.Output.WriteFrame(CreateRequest(pins).ToByteArray());
        await stream.Output.FlushAsync(cancellationToken);
        var bytes = await stream.Input.ReadFrameBytesAsync(MaxMessageBytes, cancellationToken);
        var response = V1.ConfirmCopiesResponse.Parser.ParseFrom(bytes ?? []);
        if (response.Confirmations.Count != pins.Count)
            return;
        foreach (var (i, confirmation) in response.Confirmations.Index())
            results[i] = new PeerConfirmation(response.IpfsPeerId, confirmation.Confirmed ? null : confirmation.Reason);
    }

    /// <summary>Takes the status <c>pinned</c> as the confirmation of a peer that lacks the protocol, such as v1.1.6.</summary>
    private Task RequestStatusesAsync(
        PeerId peer, IReadOnlyList<Pin> pins, PeerConfirmation?[] results, CancellationToken cancellationToken)
    {
        var options = new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentStatuses, CancellationToken = cancellationToken };
        return Parallel.ForAsync(0, pins.Count, options, async (i, stopped) =>
        {
            var info = await peers.TrackerOf(peer).StatusAsync(pins[i].Cid, 0, stopped);
            var obstacle = info.Status == V1.TrackerStatus.Pinned ? null : "it has not pinned the CID yet";
            results[i] = new PeerConfirmation(info.IpfsPeerId, obstacle);
        });
    }
}
