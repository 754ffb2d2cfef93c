using Cluster.Consensus;
using Cluster.Consensus.Pinning;
using Cluster.Model;
using Grpc.Core;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Simulation.Tests.Clusters;

// The history in which a user's content changes hands beside a crash and a partition.
internal sealed partial class ScriptedScenario
{
    private static readonly V1.Caller Alice = new() { User = "alice", Role = V1.Role.Pin };

    /// <summary>
    /// The peer dies after the first commit of a handover to a user whose quota is far too small. Meanwhile the giver unpins a content
    /// through a peer that is cut off. The giver is then removed, and every content must keep its copies for days.
    /// </summary>
    private async Task HandOverAcrossCrashAsync()
    {
        var (first, second, parted) = (cluster.Machines[0], cluster.Machines[1], cluster.Machines[2]);
        Content[] contents = [Subject, cluster.Contents[1], cluster.Contents[2], cluster.Contents[4]];
        await ProvideAliceAsync(folder: contents[1], site: contents[2], shared: contents[3]);
        parted.Side = 1;
        await parted.Process!.Get<PinOperations>().UnpinAsync(PinScope.FromCaller(Alice), Subject.Root.Cid, default);

        var dying = Peer;
        dying.Written += () =>
        {
            if (dying.Consensus.State.Sites.Current.Sites.Single().Owner == Bob.User)
                first.KillPeer();
        };
        _ = HandOverAsync(first);
        await UntilAsync(() => first.Process is null);
        Assert.Equal(3, first.Replica!.State.Owners.GetUsage(Alice.User).Pins);

        // A peer that is alone cannot know what there is to hand over.
        await PassAsync(30);
        Assert.Equal(StatusCode.Unavailable, (await Assert.ThrowsAsync<RpcException>(() => HandOverAsync(second))).StatusCode);
        first.StartPeer();
        await PassAsync(30);
        Assert.Equal(3, (await HandOverAsync(second)).After.UsedPins);
        await new Api.UserService.UserServiceClient(second.Process!.Channel).DeleteUserAsync(new() { Name = Alice.User, Unpin = true });

        parted.Side = 0;
        await PassDaysAsync();
        Assert.All(contents, content => Assert.Equal(2, cluster.Machines.Count(machine => machine.Repo.Keeps(content))));
        foreach (var state in cluster.Machines.Select(machine => machine.Replica!.State))
        {
            Assert.Equal((default, 3, 0), (state.Owners.GetUsage(Alice.User), GetBobs().Pins, GetBobs().Hidden));
            Assert.All(contents, content => Assert.Equal(Bob.User, state.Find(content.Root.Cid)!.Author));
            Assert.Equal(new(Bob.User, "docs"), Assert.Single(state.Folders.Current.Histories).Key);
            Assert.Equal(contents[2].Root.Cid, state.Sites.Current.GetServed(state.Sites.Current.Sites.Single().Id)!.Cid);

            Pinset.SystemRecords.OwnerUsage GetBobs() => state.Owners.GetUsage(Bob.User);
        }

        static async Task<Api.HandOverResponse> HandOverAsync(Machine machine) =>
            await new Api.HandoverService.HandoverServiceClient(machine.Process!.Channel)
                .HandOverAsync(new() { Giver = Alice.User, Receiver = Bob.User });
    }

    /// <summary>Gives Alice the subject, a folder, a site, and a content of which Bob has one copy for an hour.</summary>
    private async Task ProvideAliceAsync(Content folder, Content site, Content shared)
    {
        var (users, sites) = (new Api.UserService.UserServiceClient(Peer.Channel), new Api.SiteService.SiteServiceClient(Peer.Channel));
        await users.CreateUserAsync(new() { Name = Alice.User });
        await sites.CreateSiteAsync(new() { Name = "www", Owner = Alice.User, ReplicationMin = 2, ReplicationMax = 2 });
        Content[] contents = [Subject, folder, site, shared];
        Array.ForEach(contents, content => content.IsPublished = true);
        await PinAsync(Bob, shared, Copies(1) with { ExpireAt = GoTime.FromDateTimeOffset(Peer.Clock.GetUtcNow().AddHours(1)) });
        await PinAsync(Alice, shared, Copies(2));
        await PinAsync(Alice, Subject, Copies(2));
        await PinAsync(Alice, folder, Copies(2) with { Name = "docs" });
        await sites.PublishSiteAsync(new() { Name = "www", Cid = site.CidText });
        await new Api.FolderService.FolderServiceClient(Peer.Channel)
            .UpdateFolderAsync(new() { Folder = "docs", Owner = Alice.User, KeepVersions = 1 });
        await PassAsync(60);
        Array.ForEach(contents, content => content.IsPublished = false);
        await users.UpdateUserAsync(new() { Name = Bob.User, Limits = new() { MaxBytes = 1, MaxPins = 1, MaxReplication = 1 } });
        await PassAsync(5);

        async Task PinAsync(V1.Caller caller, Content content, PinOptions options) => await Peer.Get<PinOperations>()
            .PinAsync(PinScope.FromCaller(caller), Pin.WithOptions(content.Root.Cid, options), default);
    }
}
