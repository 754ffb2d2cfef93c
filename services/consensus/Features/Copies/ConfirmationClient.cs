using Cluster.Consensus.Census;
using Cluster.Consensus.Clients;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Cluster.Model;
using Google.Protobuf;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>Requests confirmations of copies from a peer, which may be the local one. Thread-safe.</summary>
public sealed class ConfirmationClient(
    IPeerCalls calls, IConsensus consensus, IRemotePeers peers, SampleClient samples, TimeProvider timeProvider) : ICopyConfirmer
{
    private const int MaxConcurrentStatuses = 8;

    /// <summary>Returns the response for each pin. An error is the obstacle of all pins that have no response.</summary>
    public Task<PeerConfirmation[]> RequestAsync(PeerId peer, IReadOnlyList<Pin> pins, CancellationToken cancellationToken) =>
        RequestAsync(peer, pins, ByteString.CopyFrom(consensus.GetPosition()), cancellationToken);

    /// <summary>Returns the responses of a peer that has first merged the changes up to a position.</summary>
    public Task<PeerConfirmation[]> RequestAsync(
        PeerId peer, IReadOnlyList<Pin> pins, ByteString position, CancellationToken cancellationToken) =>
        RequestAsync(peer, pins, new V1.ConfirmCopiesRequest { Position = position }, cancellationToken);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<bool>> ConfirmForStopAsync(
        PeerId peer, IReadOnlyList<Pin> pins, V1.ConfirmCopiesRequest.Types.Stop terms, CancellationToken cancellationToken) =>
        Array.ConvertAll(
            await RequestAsync(peer, pins, new V1.ConfirmCopiesRequest { Stop = terms }, cancellationToken),
            static each => each.Obstacle is null);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<bool?>> ProbeAsync(PeerId peer, IReadOnlyList<Pin> pins, CancellationToken cancellationToken)
    {
        var request = CreateRequest(pins);
        request.Probe = true;
        var result = await calls.CallAsync(peer, ConfirmationHandler.Method, request, cancellationToken);
        if (result.Value is not { } response || response.Confirmations.Count != pins.Count)
            return new bool?[pins.Count];
        return [.. response.Confirmations.Select(static each => each.HasPinned ? each.Pinned : (bool?)null)];
    }

    /// <inheritdoc/>
    public async Task<long> ReadHashedBytesAsync(IEnumerable<PeerId> holders, CancellationToken cancellationToken)
    {
        var results = await calls.CallAllAsync(holders, HashingHandler.Method, new(), cancellationToken);
        return long.CreateSaturating(results.Sum(static each => (double)Math.Max(0, each.Result.Value?.Bytes ?? 0)));
    }

    internal static V1.ConfirmCopiesRequest.Types.Copy ToCopy(Pin pin) =>
        new() { Cid = pin.Cid.ToByteString(), Direct = pin.MaxDepth == 0 };

    private static V1.ConfirmCopiesRequest CreateRequest(IEnumerable<Pin> pins) => new() { Copies = { pins.Select(ToCopy) } };

    /// <summary>Another copy may go because of a confirmation, so that of a follower needs a sample too.</summary>
    private async Task<PeerConfirmation[]> RequestAsync(
        PeerId peer, IReadOnlyList<Pin> pins, V1.ConfirmCopiesRequest request, CancellationToken cancellationToken)
    {
        const string Unproven = "it is a follower, and its copy has not passed a sample";
        var responses = await CallAsync(peer, pins, request, cancellationToken);
        Pin[] confirmed = [.. pins.Where((_, i) => responses[i].Obstacle is null)];
        var proven = (await samples.ListProvenAsync(peer, confirmed, cancellationToken)).Select(static pin => pin.Cid).ToHashSet();
        return [.. responses.Select((each, i) => proven.Contains(pins[i].Cid) ? each : each with { Obstacle = each.Obstacle ?? Unproven })];
    }

    private async Task<PeerConfirmation[]> CallAsync(
        PeerId peer, IReadOnlyList<Pin> pins, V1.ConfirmCopiesRequest request, CancellationToken cancellationToken)
    {
        request.Copies.Add(pins.Select(ToCopy));
        var result = await calls.CallAsync(peer, ConfirmationHandler.Method, request, cancellationToken);
        if (result.Error?.Kind == PeerFailure.Unsupported)
            return await RequestStatusesAsync(peer, pins, cancellationToken);
        if (result.Value is not { } response || response.Confirmations.Count != pins.Count)
            return [.. pins.Select(_ => new PeerConfirmation(string.Empty, result.Error?.Message ?? "its response is incomplete"))];
        return [.. response.Confirmations.Select(each => new PeerConfirmation(response.IpfsPeerId, each.Confirmed ? null : each.Reason))];
    }

    /// <summary>Takes the status <c>pinned</c> as the confirmation of a peer that lacks the protocol, such as v1.1.6.</summary>
    private async Task<PeerConfirmation[]> RequestStatusesAsync(PeerId peer, IReadOnlyList<Pin> pins, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(ConfirmationHandler.Method.Timeout, timeProvider, cancellationToken);
        var options = new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentStatuses, CancellationToken = deadline.Token };
        var results = new PeerConfirmation?[pins.Count];
        var failure = string.Empty;
        try
        {
            await Parallel.ForAsync(0, pins.Count, options, async (i, stopped) =>
            {
                var info = await peers.TrackerOf(peer).StatusAsync(pins[i].Cid, 0, stopped);
                var isPinned = info.Status == V1.TrackerStatus.Pinned && !LegacyStatus.IsOutdated(info, pins[i]);
                results[i] = new PeerConfirmation(info.IpfsPeerId, isPinned ? null : "it has not pinned the CID yet");
            });
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested)
        {
            failure = Failures.ToClusterException(error).Message;
        }

        return [.. results.Select(result => result ?? new PeerConfirmation(string.Empty, failure))];
    }
}
