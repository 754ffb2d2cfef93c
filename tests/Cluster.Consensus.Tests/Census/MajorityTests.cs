using Cluster.Consensus.Census;
using Cluster.Consensus.Copies;
using Cluster.Consensus.Placement;
using Cluster.Consensus.Tests.PeerRpc;
using Cluster.Contracts;
using Cluster.Pinset.SystemRecords;
using Microsoft.Extensions.DependencyInjection;
using static Cluster.Consensus.Tests.TestPeer;

namespace Cluster.Consensus.Tests.Census;

public sealed class MajorityTests
{
    [Theory]
    [InlineData(true, 3, "", true)]
    [InlineData(true, 3, "down", false)]
    [InlineData(true, 3, "lags", false)]
    [InlineData(true, 3, "is in maintenance", false)]
    [InlineData(true, 3, "has no IPFS daemon", true)]
    [InlineData(true, 2, "", false)]
    [InlineData(true, 4, "down", false)]
    [InlineData(true, 5, "down", true)]
    [InlineData(false, 3, "down", true)]
    [InlineData(true, 3, "is relayed by the one that stops", false)]
    [InlineData(true, 3, "is relayed by one that stays", true)]
    [InlineData(true, 5, "is relayed by the one that stops", true)]
    [InlineData(false, 3, "is relayed by the one that stops", true)]
    public async Task A_stop_and_a_maintenance_must_leave_a_Raft_majority(bool isRaft, int members, string lastMember, bool isAllowed)
    {
        var reports = new FakeReportSource();
        Detour[] detours = lastMember switch
        {
            "is relayed by the one that stops" => [new(Id(members - 1), Id(0), Id(1))],
            "is relayed by one that stays" => [new(Id(members - 1), Id(1), Id(0))],
            _ => [],
        };
        await using var peer = new TestPeer(
            wrap: inner => new FakePeersetConsensus(inner, Self) { HasExplicitPeerset = isRaft },
            replace: services => services.AddSingleton<ICopyReportSource>(reports).AddSingleton<ICopyCensus, CopyCensus>()
                .AddSingleton<IUnreportedUploads, NoUploads>().AddSingleton<IDetourSource>(new FixedDetours(detours)));
        var consensus = (FakePeersetConsensus)peer.Consensus;
        for (var member = 0; member < members; member++)
        {
            consensus.Members.Add(Id(member));
            consensus.Trusted.Add(Id(member));
            reports.Set(member);
        }

        if (lastMember == "down")
            reports.Errors[Id(members - 1)] = new ClusterException(ClusterErrorKind.Unavailable, "down");
        if (lastMember is "lags" or "has no IPFS daemon")
            reports.Set(members - 1)[0].Header.Presence = lastMember == "lags" ? PeerPresence.Lagging : PeerPresence.IpfsDown;
        if (lastMember == "is in maintenance")
            await peer.Get<ClusterJobWriter>().SetAsync(ClusterJobType.Maintenance, Id(members - 1), TimeSpan.FromHours(1), default);

        Exception?[] errors =
        [
            await Record.ExceptionAsync(() =>
                peer.Get<CopyQueries>().SummarizeAsync(new() { Stopping = { Id(1).ToByteString() } }, default)),
            await Record.ExceptionAsync(() => peer.Get<PlacementCommands>().StartMaintenanceAsync(Id(1), TimeSpan.FromHours(1), default)),
        ];

        Assert.All(errors, error => Assert.Matches(isAllowed ? "^$" : "would refuse all changes", error?.Message ?? ""));
    }

    private sealed class NoUploads : IUnreportedUploads
    {
        public Task<Contracts.V1.BeginCheckResponse.Types.Upload[]?> FindAsync(Libp2p.PeerId peer, CancellationToken cancellationToken) =>
            Task.FromResult<Contracts.V1.BeginCheckResponse.Types.Upload[]?>([]);

        public Task<bool> HasOpenAsync(Libp2p.PeerId peer, CancellationToken cancellationToken) => Task.FromResult(false);
    }
}
