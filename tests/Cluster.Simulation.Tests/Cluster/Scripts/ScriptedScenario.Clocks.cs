using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Simulation.Tests.Clusters;

// The histories in which a retry or an expiry falls due at a bad moment.
internal sealed partial class ScriptedScenario
{
    /// <summary>The retry of a pin falls due while the clock is behind. It must not go on waiting when the clock is right again.</summary>
    private async Task RetryAfterWrongClockAsync()
    {
        var holder = cluster.Machines[1];
        Subject.IsPublished = true;
        holder.SetIpfs(false);
        await PutAsync(CreatePin(Subject, holder));
        await PassAsync(70);
        holder.SetIpfs(true);
        await PassAsync(1);
        holder.ClockError = TimeSpan.FromHours(-3);
        await PassAsync(20);
        holder.ClockError = TimeSpan.Zero;

        await UntilAsync(() => holder.Repo.Keeps(Subject));
    }

    /// <summary>The holder's clock is hours ahead for a moment. A member sends one more ping afterwards, dies and is drained.</summary>
    private async Task DrainAfterWrongClockAsync()
    {
        var (holder, dead) = (Peer.Machine, cluster.Machines[2]);
        await HoldAndWaitAsync(holder);
        await PassAsync(1);
        holder.ClockError = TimeSpan.FromHours(3);
        await PassAsync(cluster.Settings.PingInterval.TotalSeconds);
        holder.ClockError = TimeSpan.Zero;
        await PassAsync(cluster.Settings.PingInterval.TotalSeconds);
        dead.KillPeer();

        await DrainAsync(dead);
        await Peer.Consensus.CommitAsync([StateOperation.Remove(Subject.Root.Cid)], default);

        await UntilAsync(() => !holder.Repo.Pins.Contains(Subject));
    }

    /// <summary>The expirer reads a request just before its user uploads the content again, and commits the removal just after.</summary>
    private async Task RenewAtExpiryAsync()
    {
        var expiring = Copies(1) with { ExpireAt = GoTime.FromDateTimeOffset(Peer.Clock.GetUtcNow().AddSeconds(60)) };
        await new SimGateway(Peer, Bob).AddAsync(new() { Options = expiring }, Subject, Subject.Blocks);
        await PassAsync(58);
        using var before = Peer.Consensus.State.CreateSnapshot();
        await new SimGateway(Peer, Bob).AddAsync(new() { Options = Copies(1) }, Subject, Subject.Blocks);
        await Peer.Consensus.CommitAsync(RequestPlanner.PlanRemoval([before.Owned.ListExpiring().Single()]), default);
        await PassAsync(30);

        Assert.Equal(1, Peer.Consensus.State.Requests.GetTally(Subject.Root.Cid).Count);
        Assert.Contains(cluster.Machines, machine => machine.Repo.Keeps(Subject));
    }

    /// <summary>A version has waited for days, but a peer that could have made it live is down.</summary>
    private async Task KeepWaitingVersionAsync()
    {
        var (sites, silent) = (new Api.SiteService.SiteServiceClient(Peer.Channel), cluster.Machines[2]);
        await PutAsync(CreatePin(cluster.Contents[1], silent));
        await sites.CreateSiteAsync(new() { Name = "docs" });
        await sites.PublishSiteAsync(new() { Name = "docs", Cid = $"{Subject.Root.Cid}" });
        silent.KillPeer();
        await PassAsync(20);
        cluster.Leap(TimeSpan.FromDays(2));
        await PassAsync(100);
        Assert.NotNull(Recorded);

        silent.StartPeer();
        await UntilAsync(() => Recorded is null);
    }
}
