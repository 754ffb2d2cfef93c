using Cluster.Consensus;
using Cluster.Consensus.Events;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Users;
using Cluster.Contracts;
using Cluster.Hosting;
using Cluster.Model;
using Grpc.Core;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Simulation.Tests.Clusters;

// The histories in which a user's content changes hands beside crashes, partitions, suspensions and other handovers.
internal sealed partial class ScriptedScenario
{
    private static readonly V1.Caller Alice = new() { User = "alice", Role = V1.Role.Pin };

    /// <summary>
    /// The peer dies after the first commit of a handover to a user whose quota is far too small. Meanwhile the giver unpins a content
    /// through a peer that is cut off. The giver is then removed, and every content must keep its copies for days.
    /// </summary>
    private async Task HandOverAcrossCrashAsync()
    {
        var first = cluster.Machines[0];
        var second = cluster.Machines[1];
        var parted = cluster.Machines[2];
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

        // Bob keeps both pins of the shared content, because a peer does not answer.
        Assert.Equal(4, (await HandOverAsync(second)).After.UsedPins);
        await new Api.UserService.UserServiceClient(second.Process!.Channel).DeleteUserAsync(new() { Name = Alice.User, Unpin = true });

        parted.Side = 0;
        await PassDaysAsync();
        Assert.All(contents, content => Assert.Equal(2, cluster.Machines.Count(machine => machine.Repo.Keeps(content))));
        foreach (var state in cluster.Machines.Select(machine => machine.Replica!.State))
        {
            Assert.Equal((default, 4, 0), (state.Owners.GetUsage(Alice.User), GetBobs().Pins, GetBobs().Hidden));
            Assert.All(contents, content => Assert.Equal(Bob.User, state.Find(content.Root.Cid)!.Author));
            Assert.Equal(new(Bob.User, "docs"), Assert.Single(state.Folders.Current.Histories).Key);
            Assert.Equal(contents[2].Root.Cid, state.Sites.Current.GetServed(state.Sites.Current.Sites.Single().Id)!.Cid);

            Pinset.SystemRecords.OwnerUsage GetBobs() => state.Owners.GetUsage(Bob.User);
        }
    }

    /// <summary>
    /// Alice keeps the subject for good, and Bob for an hour. One peer gives her pins to Bob while another gives his to Ann, which rewrites
    /// his request with its old expiry. The subject must outlast that hour.
    /// </summary>
    private async Task HandOverTwiceAsync(Script script)
    {
        var near = cluster.Machines[0];
        var far = cluster.Machines[2];
        await AddUsersAsync(Alice, Ann);
        Subject.IsPublished = true;
        await PinAsUserAsync(Alice, Subject, copies: 2);
        var brief = Copies(1) with { ExpireAt = GoTime.FromDateTimeOffset(Peer.Clock.GetUtcNow().AddHours(1)) };
        await Peer.Get<PinOperations>().PinAsync(PinScope.FromCaller(Bob), Pin.WithOptions(Subject.Root.Cid, brief), default);
        await PassAsync(60);
        Subject.IsPublished = false;

        if (script != Script.HandoversBeginAtOnce)
        {
            // In the second case the far peer has agreed to the handover, and misses its first write.
            var isCutOff = script == Script.HandoversCrossInPartition;
            far.Side = isCutOff ? 1 : 0;
            near.Process!.Written += () =>
            {
                if (!isCutOff)
                {
                    isCutOff = true;
                    far.Side = 1;
                }
            };
            Assert.Contains("do not answer", Assert.Single((await HandOverAsync(near, caller: Operator)).Warnings));
            await PassAsync(60);

            // Further writes make those of the far side the higher ones, which win.
            var users = far.Process!.Get<UserAdministration>();
            for (var limit = 1; limit < 10; limit++)
                await users.UpdateUserAsync(Operator, new() { Name = Ann.User, Limits = new() { MaxPins = limit } }, default);
            await HandOverAsync(far, Bob, Ann, Operator);
            far.Side = 0;
        }
        else
        {
            var errors = await Task.WhenAll(
                Record.ExceptionAsync(() => HandOverAsync(near)).AsTask(),
                Record.ExceptionAsync(() => HandOverAsync(far, Bob, Ann)).AsTask());
            Assert.Contains(errors, error => error is RpcException refusal && refusal.Status.Detail.Contains("another handover"));
            await HandOverAsync(near);
            await HandOverAsync(far, Bob, Ann);
            Assert.Equal(1, far.Replica!.State.Owners.GetUsage(Ann.User).Pins);
        }

        await PassDaysAsync();
        Assert.Equal(2, cluster.Machines.Count(machine => machine.Repo.Keeps(Subject)));
        Assert.All(cluster.Machines, machine => Assert.True(machine.Replica!.State.Contains(Subject.Root.Cid)));
    }

    /// <summary>
    /// Alice is suspended and her pins are handed over while a peer is cut off, through which her key goes on pinning and unpinning. Bob
    /// must lose nothing, every peer must know the key, and the late pin must not fall to a namesake.
    /// </summary>
    private async Task HandOverWhileSuspendedAsync()
    {
        var parted = cluster.Machines[2];
        var late = cluster.Contents[1];
        await AddUsersAsync(Alice);
        var users = Peer.Get<UserAdministration>();
        var key = await CreateKeyAsync(Alice);
        Subject.IsPublished = late.IsPublished = true;
        await PinAsUserAsync(Alice, Subject, copies: 2);
        await PassAsync(60);
        Subject.IsPublished = false;

        parted.Side = 1;
        await Peer.Get<Suspender>().SuspendAsync(Operator, new() { Name = Alice.User, Force = true }, default);
        Assert.Equal(1, (await HandOverAsync(Peer.Machine, caller: Operator)).After.UsedPins);
        await users.DeleteUserAsync(Operator, new() { Name = Alice.User }, default);
        var pins = parted.Process!.Get<PinOperations>();
        var scope = PinScope.FromCaller(new(Alice) { KeyId = key });
        await pins.UnpinAsync(scope, Subject.Root.Cid, default);
        await pins.PinAsync(scope, Pin.WithOptions(late.Root.Cid, Copies(1)), default);
        var refusal = await Assert.ThrowsAsync<ClusterException>(
            () => users.CreateUserAsync(Operator, new() { Name = Alice.User }, default));
        Assert.Contains($"{parted.Id}", refusal.Message);
        parted.Side = 0;
        await UntilAsync(() => cluster.Machines.TrueForAll(machine => machine.Replica!.State.Owners.GetUsage(Alice.User).Pins == 1));

        foreach (var machine in cluster.Machines)
        {
            var request = new Api.ListEventsRequest { Types_ = { EventTypes.RequestAdded }, Cid = late.CidText };
            var events = await new Api.EventService.EventServiceClient(machine.Process!.Channel).ListEventsAsync(request);
            Assert.Equal(key, Assert.Single(events.Events).AuthorKeyId);
            var audited = EventLister.List(machine.Replica!.State, new(), new(EventTypes.Select([AuditTypes.HandedOver])), default).Events;
            Assert.Equal([$"{Alice.User} {Bob.User}"], audited.Select(static each => $"{each.Giver} {each.User}"));
        }

        await Assert.ThrowsAsync<ClusterException>(() => users.CreateUserAsync(Operator, new() { Name = Alice.User }, default));
        Assert.Equal(2, (await HandOverAsync(parted, caller: Operator)).After.UsedPins);
        Assert.Equal(0, (await users.CreateUserAsync(Operator, new() { Name = Alice.User }, default)).UsedPins);

        // While all members are connected, a removal leaves no record of the name.
        await users.DeleteUserAsync(Operator, new() { Name = Alice.User }, default);
        Assert.False(Peer.Get<ReservedNames>().Contains(Alice.User));
        await PassDaysAsync();
        Assert.Equal(2, cluster.Machines.Count(machine => machine.Repo.Keeps(Subject)));
        Assert.All(cluster.Machines, machine => Assert.Equal(2, machine.Replica!.State.Owners.GetUsage(Bob.User).Pins));
    }

    /// <summary>A peer that was down first sees a young request as Bob's, whose fetch timeout must not end it.</summary>
    private async Task HandOverUnfoundFetchAsync()
    {
        var late = cluster.Machines[2];
        await AddUsersAsync(Alice);
        var limits = new Api.UserLimits { FetchTimeout = new() { Seconds = 5 } };
        await Peer.Get<UserAdministration>().UpdateUserAsync(Operator, new() { Name = Bob.User, Limits = limits }, default);
        await PassAsync(5);

        late.Side = 1;
        await PassAsync(60);
        await PinAsUserAsync(Alice, Subject, copies: 2);
        await HandOverAsync(Peer.Machine);
        late.Side = 0;
        await PassAsync(200);
        Subject.IsPublished = true;

        await PassDaysAsync();
        Assert.Equal(2, cluster.Machines.Count(machine => machine.Repo.Keeps(Subject)));
    }

    /// <summary>Hands Alice's content to Bob, unless other users are given.</summary>
    private static async Task<Api.HandOverResponse> HandOverAsync(
        Machine machine, V1.Caller? giver = null, V1.Caller? receiver = null, V1.Caller? caller = null) =>
        await new Api.HandoverService.HandoverServiceClient(machine.Process!.Channel).HandOverAsync(
            new() { Giver = (giver ?? Alice).User, Receiver = (receiver ?? Bob).User },
            caller is null ? [] : [CallerHeader.Create(caller)]);

    private async Task AddUsersAsync(params V1.Caller[] users)
    {
        foreach (var user in users)
            await Peer.Get<UserAdministration>().CreateUserAsync(Operator, new() { Name = user.User }, default);
    }

    /// <summary>Gives Alice the subject, a folder, a site, and a content of which Bob has one copy for an hour.</summary>
    private async Task ProvideAliceAsync(Content folder, Content site, Content shared)
    {
        var users = new Api.UserService.UserServiceClient(Peer.Channel);
        var sites = new Api.SiteService.SiteServiceClient(Peer.Channel);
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
