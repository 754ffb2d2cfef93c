using System.Security.Cryptography;
using Cluster.Consensus.Figures;
using Cluster.Consensus.Peering;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Contracts.V1;
using Cluster.Hosting;
using Cluster.Hosting.Clocks;
using Cluster.Hosting.Configuration;
using Cluster.Hosting.Workers;
using Google.Protobuf;
using Grpc.Core;
using Libp2p;

namespace Cluster.Consensus.Services;

/// <summary>The gRPC service behind <c>doctor</c> and <c>invite</c>.</summary>
internal sealed class SetupApiService(
    ServiceContext service, PeeringManager peering, IConsensus consensus, WorkerRunner workers, ExpiryDiagnosis expiry,
    PeerNotices notices, ClockGuard clock, Stores.PinsetRecorder recorder, IClosureWatcher closure,
    Serving.LocalIpfsGateway gateway, Names.NameDiagnosis names, ContentAccess contentAccess, PeerFiguresReader figures,
    KnownMembers knownMembers) : SetupService.SetupServiceBase
{
    private const int MaxLocalAddresses = 8;
    private const int MaxOtherPeers = 2;

    public override async Task<DiagnoseResponse> Diagnose(DiagnoseRequest request, ServerCallContext context)
    {
        var members = await consensus.PeersAsync(context.CancellationToken);

        // In CRDT mode, a peer that is cut off is the only one in its peerset.
        if (members.Count == 1)
            members = [.. (await knownMembers.GetQuorumAsync(context.CancellationToken)).Members];
        var response = new DiagnoseResponse();
        response.Findings.Add(await new ConnectionDiagnosis(peering).RunAsync(members, context.CancellationToken));
        var isClosed = closure.LacksKeys || consensus.State.Access.Current.IsClosed;
        response.Findings.Add(Findings.FromConfiguration(service.Configuration, hasKeys: isClosed));
        response.Findings.Add(IgnoredInputNotes.Parse(service.Options.Variable(IgnoredInputNotes.Variable)));
        response.Findings.Add(new[] { recorder.Diagnose(closure.LacksKeys), notices.ClockJump, notices.IpfsReplacement }.OfType<Finding>());
        response.Findings.Add(WorkerFindings.Create(workers.GetStatuses()));
        if (await expiry.RunAsync(context.CancellationToken) is { } waiting)
            response.Findings.Add(waiting);
        if (await gateway.DiagnoseAsync(context.CancellationToken) is { } unserved)
            response.Findings.Add(unserved);
        response.Findings.Add(GatewayAccessRule.Diagnose(await figures.ReadAsync(context.CancellationToken)));
        response.Findings.Add(await names.RunAsync(context.CancellationToken));
        return response;
    }

    public override Task<ConfirmClockResponse> ConfirmClock(ConfirmClockRequest request, ServerCallContext context)
    {
        var before = clock.Confirm();
        clock.Flush();
        return Task.FromResult(new ConfirmClockResponse { HadJumped = before.Jump != TimeSpan.Zero });
    }

    public override async Task<Invite> DraftInvite(DraftInviteRequest request, ServerCallContext context)
    {
        var configuration = service.Configuration;
        if (!CryptographicOperations.FixedTimeEquals(request.SecretDigest.Span, SHA256.HashData(configuration.Cluster.Secret.Span)))
        {
            throw new RpcException(new(
                StatusCode.FailedPrecondition, "the peer runs with another secret: set CLUSTER_SECRET as it is set for the peer"));
        }

        var peers = await figures.ReadAsync(context.CancellationToken);

        // The new peer shares this one's network, so it then follows the keys too, and needs no setting that would outlast them.
        var followsKeys = consensus.State.Access.Current.IsClosed && await contentAccess.FollowsKeysAsync(context.CancellationToken);
        var invite = new Invite
        {
            Consensus = configuration.Consensus,
            ClusterName = configuration.Crdt.ClusterName,
            ReplicationFactorMin = configuration.Cluster.Replication.Minimum,
            ReplicationFactorMax = configuration.Cluster.Replication.Maximum,
            Protections = ContentProtection.Export(configuration, !followsKeys && GatewayAccessRule.AnyNeedsKey(peers)),
        };
        var host = peering.Network.Host;
        if (configuration is { Consensus: "crdt", Crdt.TrustAll: false })
            invite.TrustedPeers.Add(configuration.Crdt.TrustedPeers.Union([host.Id]).Select(static id => ByteString.CopyFrom(id.Bytes)));

        // With other members in it, the invite outlives this machine. The new peer trusts the peers that it joins.
        var others = (await consensus.PeersAsync(context.CancellationToken))
            .Where(peer => host.IsConnected(peer) && consensus.IsTrusted(peer))
            .Take(MaxOtherPeers)
            .SelectMany(peer => SelectReachable(peering.Peerstore.AddressesOf(peer)).Take(2).Select(address => address.WithPeer(peer)));
        var addresses = SelectReachable(peering.Network.Addresses).Take(MaxLocalAddresses).Concat(others);
        invite.Addresses.Add(addresses.Select(static address => ByteString.CopyFrom(address.Bytes)));
        return invite;
    }

    /// <summary>Returns the addresses for other machines, public ones first, or loopback if there are none.</summary>
    private static IEnumerable<Multiaddr> SelectReachable(IReadOnlyList<Multiaddr> addresses) =>
        addresses.Where(static address => !address.IsLoopback && !address.IsIp6LinkLocal).ToList() is { Count: > 0 } remote
            ? remote.OrderByDescending(static address => address.IsPublic)
            : addresses;
}
