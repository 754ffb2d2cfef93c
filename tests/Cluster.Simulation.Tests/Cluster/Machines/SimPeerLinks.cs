using System.Runtime.CompilerServices;
using Cluster.Consensus;
using Cluster.Consensus.Clients;
using Cluster.Consensus.Copies;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Peerset;
using Cluster.Consensus.Replication;
using Grpc.Core;
using Libp2p;
using PeerInfo = Cluster.Contracts.V1.PeerInfo;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>What the features get in place of libp2p.</summary>
internal sealed class SimPeerLinks(PeerProcess process) : IPeerTransport, IRemotePeers, INetworkView, IClosureWatcher
{
    private readonly SimNetwork _network = process.Machine.Cluster.Network;

    public PeerId LocalPeer => process.Machine.Id;

    public IReadOnlyList<Multiaddr> Addresses => [];

    public TimeSpan ClockLead => process.Monitor.Clocks.Lead();

    public Task<bool> NamesPeers { get; } = Task.FromResult(true);

    public bool LacksKeys => false;

    public Task WhenChanged { get; } = new TaskCompletionSource().Task;

    public Task WhenContacted => Task.CompletedTask;

    public bool HasAnnounced(PeerId peer, StateOperationKind kind) => !LacksProtocols(peer);

    public bool HasAnnounced(PeerId peer, string protocol) => !LacksProtocols(peer);

    public bool IsConnected(PeerId peer) => _network.FindNeighbor(process, peer) is not null;

    public async IAsyncEnumerable<byte[]> ExchangeAsync(
        PeerId peer, PeerMethod method, byte[] request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var frames = new List<byte[]>();
        var isForShare = method.Protocol == DisplacementHandler.Method.Protocol;
        if (LacksProtocols(peer) || (isForShare && process.Machine.Cluster.BrokenFeature == BrokenFeature.BelievesPings))
            throw new PeerError(PeerFailure.Unsupported, "it passes for an older peer").ToException();
        await CallAsync(peer, ServeAsync, cancellationToken);
        _network.Traffic?.CountCall(process.Machine, peer, method.Protocol, request.Length, frames.Select(frame => frame.Length));
        foreach (var frame in frames)
            yield return frame;

        Task ServeAsync(PeerProcess server)
        {
            if (method.Protocol != ConfirmationHandler.Method.Protocol)
                return CollectAsync(server, request);
            var cluster = process.Machine.Cluster;
            var received = cluster.BrokenFeature == BrokenFeature.ConfirmsWithoutMerging ? BrokenDeletions.DropPosition(request) : request;
            return cluster.Deletions.CheckConfirmationAsync(server, request, () => CollectAsync(server, received));
        }

        async Task<List<byte[]>> CollectAsync(PeerProcess server, byte[] received)
        {
            await foreach (var frame in server.Get<PeerCallServer>().ServeAsync(LocalPeer, method, received, cancellationToken))
                frames.Add(frame);
            if (isForShare)
                process.Machine.Cluster.Volunteers.OnAsked(server.Machine);
            return frames;
        }
    }

    public IPinTracker TrackerOf(PeerId peer) => process.Machine.Cluster.OlderPeers.Ids.Contains(peer)
        ? new OlderTrackerClient(process.Machine.Cluster, this, peer)
        : new SimTrackerClient(CreateChannel(peer));

    public IIpfsConnector DaemonOf(PeerId peer) => new IpfsConnectorClient(CreateChannel(peer));

    public IReadOnlyList<Multiaddr> AddressesOf(PeerId peer) => [];

    public async ValueTask<PeerInfo> IdAsync(PeerId peer, CancellationToken cancellationToken)
    {
        var info = new PeerInfo();
        await CallAsync(
            peer,
            async server => info = await server.Get<LocalPeer>().DescribeAsync(cancellationToken),
            cancellationToken);
        return info;
    }

    public ValueTask<PeerInfo> CallBackAsync(PeerId joining, CancellationToken cancellationToken) => throw new NotSupportedException();

    public ValueTask<PeerInfo> JoinAsync(PeerId peer, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task RemoveAsync(PeerId peer, PeerId removed, CancellationToken cancellationToken) =>
        CallAsync(peer, server => server.Get<PeerRemover>().RemoveAsync(removed, force: true, cancellationToken), cancellationToken);

    public IAsyncEnumerable<PeerInfo> MembersOfAsync(PeerId peer, CancellationToken cancellationToken) => throw new NotSupportedException();

    private bool LacksProtocols(PeerId peer) => process.Machine.Cluster.Machines.Exists(each => each.LacksProtocols && each.Id == peer);

    /// <summary>Creates a channel for the calls of v1.1.6 that another peer passes on to its tracker or connector.</summary>
    private CallInvoker CreateChannel(PeerId peer) => process.CreateChannel(
        method => async (requests, send, context) =>
        {
            var responses = new List<byte[]>();
            await CallAsync(peer, server => server.Server.Find(method)(requests, Collect, context), context.CancellationToken);
            _network.Traffic?.CountCall(process.Machine, peer, method.Name, 0, responses.Select(response => response.Length));
            foreach (var response in responses)
                await send(response);

            Task Collect(byte[] response)
            {
                responses.Add(response);
                return Task.CompletedTask;
            }
        },
        static () => TimeSpan.Zero);

    /// <summary>Sends a request, runs its handler at the other peer, and waits for the response to come back.</summary>
    public async Task CallAsync(PeerId peer, Func<PeerProcess, Task> serve, CancellationToken cancellationToken)
    {
        var server = await _network.RequestAsync(process, peer, cancellationToken);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, server.Killed);
        try
        {
            await serve(server).WaitAsync(ended.Token);
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested && (!server.IsAlive || Failures.IsExpected(error)))
        {
            throw new PeerError(PeerFailure.Unreachable, $"the stream was reset: {error.Message}").ToException();
        }

        await _network.TravelAsync(process, server, cancellationToken);
    }
}
