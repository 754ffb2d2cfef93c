using System.Text;
using Cluster.Consensus;
using Cluster.Consensus.Census;
using Cluster.Consensus.Copies;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Transfer;
using Cluster.Storage;
using Google.Protobuf;
using Grpc.Core;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Plays one <see cref="Script"/> on three or four trusted peers. Most calls go through the first.</summary>
internal sealed partial class ScriptedScenario(SimCluster cluster)
{
    private static readonly V1.Caller Bob = new() { User = "bob", Role = V1.Role.Pin };

    private PeerProcess Peer => cluster.Machines[0].Process!;

    private Machine Follower => cluster.Machines[^1];

    private Content Subject => cluster.Contents[0];

    private Pin? Recorded => Peer.Consensus.State.Find(Subject.Root.Cid);

    public static ClusterSettings CreateSettings(Script script) =>
        new(CountPeers(script), Regions: 1, CreateOptions(script), new(), new())
        {
            Followers = script is Script.LoweringDropsLyingFollower or Script.FollowerLosesAllBlocks or Script.LastPublisherIsDrained
                or Script.FollowerHasGapOfLostPeer ? 1 : 0,
            Crdt = new() { MaxHistoryBytes = script is Script.RequestIsInSharedGap or Script.SharedGapLasts ? 1 << 20 : 0 },
            Tracker = script switch
            {
                Script.RetentionOutlastsLostRecords => new() { MinRetention = TimeSpan.FromHours(1) },
                Script.PinMovesDuringStopCheck => new() { ReleaseDelay = TimeSpan.FromSeconds(1) },
                Script.SenderLosesPinsetAfterUnpin => new() { UnpinGrace = TimeSpan.FromHours(1) },

                // A restart has recent copies hashed in any case, which would hide an inherited hash.
                Script.DamagedDiskReturns => new() { RecentPinAge = TimeSpan.FromSeconds(1) },
                _ => new(),
            },
        };

    public static RunFeature[] ListFeatures(Script script) =>
        script is Script.VersionsOutgrowBudget or Script.SilentVolunteerHasLastCopy ? [RunFeature.Volunteers] : [];

    /// <summary>Runs the script on the only thread of the pool. A violation is left in <see cref="SimCluster.Failure"/>.</summary>
    public async Task RunAsync(Script script)
    {
        cluster.Scheduler.SeedSharedRandom();
        var play = PlayAsync(script);
        await cluster.Scheduler.RunUntilAsync(() => play.IsCompleted || cluster.Failure is not null);
        if (!play.IsCompletedSuccessfully)
            cluster.Fail($"the script has not ended: {play.Exception?.InnerException}");
        cluster.Machines.ForEach(machine => machine.KillPeer());
        await Scheduler.DrainAsync();
    }

    /// <summary>The peers that are left after the drain must be a majority.</summary>
    private static int CountPeers(Script script) => script is Script.DeadSenderIsDrained or Script.WitnessPassesRecordOn ? 4 : 3;

    private static ClusterOptions CreateOptions(Script script) => new()
    {
        DisableRepinning = true,
        StateSyncInterval = TimeSpan.FromSeconds(15),
        PinOnlyOnUntrustedPeers = script is Script.LastPublisherIsDrained or Script.FollowerHasGapOfLostPeer,
    };

    private static PinOptions Copies(int count) => new() { Replication = new(count, count) };

    private async Task PlayAsync(Script script)
    {
        foreach (var machine in cluster.Machines)
        {
            machine.SetIpfs(true);
            machine.StartPeer();
        }

        await PassAsync(10);
        await new Api.UserService.UserServiceClient(Peer.Channel).CreateUserAsync(new() { Name = Bob.User });
        await (script switch
        {
            Script.RestoreOutlastsWeakerPin => RestoreWhileUnpinningAsync(PinType.Data, PinDepth.Recursive),
            Script.RestoreOutlastsWeakerShard => RestoreWhileUnpinningAsync(PinType.Shard, depth: 1),
            Script.AddIsOutranked => AddBelowHigherWriteAsync(),
            Script.BackupHasBaseOfUpload => RestoreBaseAsync(),
            Script.LoweringDropsLyingFollower => LowerBesideLiarAsync(),
            Script.FollowerLosesAllBlocks => LoseAllBlocksAsync(),
            Script.ClockIsBrieflyBehind => RetryAfterWrongClockAsync(),
            Script.BlankPeerAcceptsPin => CollectOnBlankPeerAsync(),
            Script.RenewalMeetsExpiry => RenewAtExpiryAsync(),
            Script.VersionWaitsForSilentPeer => KeepWaitingVersionAsync(),
            Script.NewWriteReplacesEmptyHolder => ReplaceEmptyHolderAsync(),
            Script.NewWriteReplacesBlankPeer => ReplaceBlankPeerAsync(),
            Script.NewWriteSpreadsLostContent => RewriteAfterDeathAsync(isOnAllPeersFirst: false),
            Script.NewWriteNamesHoldersOfLostContent => RewriteAfterDeathAsync(isOnAllPeersFirst: true),
            Script.RetentionOutlastsLostRecords => RetainUnknownBlocksAsync(),
            Script.DamagedDiskReturns => ReturnDamagedDiskAsync(),
            Script.VersionsOutgrowBudget => OutgrowBudgetAsync(),
            Script.SenderLosesPinset => LoseSendersPinsetAsync(restartsHolder: false),
            Script.SenderLosesPinsetAndHolderRestarts => LoseSendersPinsetAsync(restartsHolder: true),
            Script.SenderLosesPinsetAfterUnpin => LoseRecordAfterUnpinAsync(),
            Script.SenderKeepsPinset => RestartSenderAsync(),
            Script.DeadSenderIsDrained => DrainDeadSenderAsync(),
            Script.DeadWitnessIsDrained => DrainDeadWitnessAsync(),
            Script.WitnessPassesRecordOn => PassRecordOnAsync(),
            Script.LastPublisherIsDrained => RetireLastPublisherAsync(),
            Script.RequestOutlastsUnpin => RestoreBesideRequestAsync(),
            Script.SilentVolunteerHasLastCopy => RetireSilentVolunteerAsync(),
            Script.NewWriteMeetsHash => RewriteDuringHashAsync(),
            Script.BlankPeerFindsDamageAgain => ForgetDamageAsync(),
            Script.FollowerHasGapOfLostPeer => LeaveGapOnFollowerAsync(),
            Script.PinMovesDuringStopCheck => MoveDuringStopCheckAsync(),
            Script.SiteIsInSharedGap => KeepVersionWithoutSiteAsync(),
            Script.RequestIsInSharedGap => KeepPinWithoutRequestAsync(),
            Script.ExpiryMeetsSharedGap => ExpireBesideMissingRequestAsync(),
            Script.SharedGapLasts => OutwaitGapAsync(),
            _ => throw new ArgumentOutOfRangeException(nameof(script)),
        });
    }

    /// <summary>The restore is planned for a pin with one copy. That is unpinned, so the saved pin with two is committed.</summary>
    private async Task RestoreWhileUnpinningAsync(PinType type, int depth)
    {
        var holder = cluster.Machines[1];
        await PutAsync(CreatePin(Subject, holder, cluster.Machines[2]) with { Type = type, MaxDepth = depth });
        var saved = Save();
        await PutAsync(CreatePin(Subject, holder) with { Type = type, MaxDepth = depth });
        await PassAsync(15);

        holder.IsSlow = true;
        var restore = new SimGateway(Peer, caller: null).RestoreAsync(saved);
        await UntilAsync(() => holder.Repo.Has(Subject.Leaf));
        await Peer.Consensus.CommitAsync([StateOperation.Remove(Subject.Root.Cid)], default);
        holder.IsSlow = false;

        Assert.Equal(Api.RestoreOutcome.Restored, (await restore).Outcome);
        Assert.Equal(2, cluster.Machines.Count(machine => Recorded!.IsAllocatedTo(machine.Id) && machine.Repo.Secures(Subject)));
    }

    /// <summary>An administrator unpins for all. The request stays, and needs more copies than the claim that the restore writes.</summary>
    private async Task RestoreBesideRequestAsync()
    {
        await new SimGateway(Peer, caller: null).AddAsync(new() { Options = Copies(1) }, Subject, Subject.Blocks);
        await new SimGateway(Peer, Bob).AddAsync(new() { Options = Copies(2) }, Subject, Subject.Blocks);
        var saved = Save();
        await Peer.Get<PinOperations>().UnpinAsync(PinScope.All, Subject.Root.Cid, default);
        await UntilAsync(() => !cluster.Machines.Exists(machine => machine.Repo.Pins.Contains(Subject)));

        var result = await new SimGateway(Peer, caller: null).RestoreAsync(saved);

        Assert.Equal((Api.RestoreOutcome.Restored, ""), (result.Outcome, result.Reason));
        Assert.Equal(2, cluster.Machines.Count(machine => Recorded!.IsAllocatedTo(machine.Id) && machine.Repo.Secures(Subject)));
    }

    /// <summary>A peer that is catching up shows a higher write instead of its own, and that write names a dead holder.</summary>
    private async Task AddBelowHigherWriteAsync()
    {
        var dead = cluster.Machines[2];
        dead.KillPeer();
        await PassAsync(60);
        var gateway = new SimGateway(Peer, Bob) { Committed = _ => ShowHigherWrite() };

        var error = await Assert.ThrowsAsync<RpcException>(() => gateway.AddAsync(new() { Options = Copies(2) }, Subject, Subject.Blocks));
        Assert.StartsWith("stored 1 of 2 copies", error.Status.Detail);

        void ShowHigherWrite()
        {
            using var transaction = Peer.Consensus.State.Begin();
            transaction.Put(CreatePin(Subject, dead, Peer.Machine));
            transaction.Commit(Durability.Buffered);
        }
    }

    /// <summary>A backup is taken while only a running upload keeps its base, and is restored after the root was unpinned.</summary>
    private async Task RestoreBaseAsync()
    {
        var (pins, next) = (Peer.Get<PinOperations>(), cluster.Contents[1]);
        await new SimGateway(Peer, Bob).AddAsync(new() { Options = Copies(2) }, Subject, Subject.Blocks);
        var delta = new V1.CommitDeltaRequest { Pin = CreatePin(next, Peer.Machine).ToMessage(), Base = Subject.Cid, Upload = "key" };
        await new V1.DeltaService.DeltaServiceClient(Peer.Channel).CommitDeltaAsync(delta, [CallerHeader.Create(Bob)]);
        await pins.UnpinAsync(PinScope.FromCaller(Bob), Subject.Root.Cid, default);
        var saved = Save();
        await new Api.UploadService.UploadServiceClient(Peer.Channel).DiscardPiecesAsync(new(), [CallerHeader.Create(Bob)]);
        await pins.UnpinAsync(PinScope.All, next.Root.Cid, default);
        await UntilAsync(() => Recorded is null);

        await new SimGateway(Peer, caller: null).RestoreAsync(saved);
        await PassAsync(60);
        Assert.Null(Recorded);

        // A peer that has missed an announcement deletes only after the next periodic broadcast.
        await UntilAsync(() => !cluster.Machines.Exists(machine => machine.Repo.Pins.Contains(Subject)));
    }

    /// <summary>The only copy was on a follower that has failed its sample. A lower factor must not make the pin look new.</summary>
    private async Task LowerBesideLiarAsync()
    {
        await StoreOnFollowerAsync([Subject]);
        Follower.IsLying = true;
        await DeleteLeavesAsync();
        await PutAsync(CreatePin(Subject, Follower, cluster.Machines[1], cluster.Machines[2]));
        await Peer.Get<PinOperations>().PinAsync(PinScope.All, Pin.WithOptions(Subject.Root.Cid, Copies(1)), default);
        await PassAsync(1);

        var counted = await Peer.Get<ICopyCensus>().CountAsync([Subject.Root.Cid], default);
        Assert.Equal(V1.PinHealth.Unavailable, counted[Subject.Root.Cid].Count.Health);
    }

    /// <summary>An honest follower admits the copy that has failed its sample. That must not make its other copies count.</summary>
    private async Task LoseAllBlocksAsync()
    {
        await StoreOnFollowerAsync(cluster.Contents);
        await DeleteLeavesAsync();
        for (var seconds = 0; seconds < 60; seconds++)
        {
            var summary = await Peer.Get<ICopyCensus>().TakeAsync(new(), null, default);
            Assert.Equal(cluster.Contents.Count, summary.Pins[V1.PinHealth.Unavailable]);
            await PassAsync(1);
        }

        var counted = await Peer.Get<ICopyCensus>().CountAsync(cluster.Contents.Select(content => content.Root.Cid), default);
        Assert.All(counted.Values, pin => Assert.Equal(V1.CopyState.Damaged, pin.Copies.Single().State));
    }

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

    /// <summary>A peer that has kept only its blocks starts while it is cut off, accepts a pin, and is told to collect.</summary>
    private async Task CollectOnBlankPeerAsync()
    {
        var holder = Peer.Machine;
        Array.ForEach(Subject.Blocks, holder.Repo.Put);
        await PutAsync(CreatePin(Subject, holder));
        await PassAsync(5);
        holder.KillPeer();
        holder.ErasePeerDisk();
        holder.Repo.LosePinList();
        holder.Side = 1;
        await PassAsync(1);
        holder.StartPeer();
        await PutAsync(CreatePin(cluster.Contents[1], holder));

        var error = await Assert.ThrowsAsync<RpcException>(CollectAsync);
        Assert.Contains("may lack the pins of its cluster", error.Status.Detail);
        holder.Side = 0;
        await CollectAsync();
        await UntilAsync(() => holder.Repo.Keeps(Subject));
    }

    /// <summary>A peer with a minimum retention has lost all but its blocks, so no record names the removed content among them.</summary>
    private async Task RetainUnknownBlocksAsync()
    {
        await PutAsync(CreatePin(cluster.Contents[1], cluster.Machines[1]));
        Array.ForEach(Subject.Blocks, Peer.Machine.Repo.Put);

        var error = await Assert.ThrowsAsync<RpcException>(CollectAsync);
        Assert.Contains("until it has run for its replicas.min_retention", error.Status.Detail);
        Assert.True(Peer.Machine.Repo.Has(Subject.Root));
        cluster.Leap(TimeSpan.FromHours(2));
        await PassAsync(5);
        await CollectAsync();
        Assert.False(Peer.Machine.Repo.Has(Subject.Root));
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

    /// <summary>The only holder has lost its disk, and a new write names another peer. That must not make the pin look new.</summary>
    private async Task ReplaceEmptyHolderAsync()
    {
        var holder = cluster.Machines[1];
        Array.ForEach(Subject.Blocks, holder.Repo.Put);
        await PutAsync(CreatePin(Subject, holder));
        await UntilAsync(() => holder.Repo.Keeps(Subject));
        holder.SetIpfs(false);
        holder.EraseIpfsDisk();
        await PassAsync(5);
        holder.SetIpfs(true);
        await UntilAsync(() => holder.Process!.FindRow(Subject) is { State: Tracker.Operations.TrackedPinState.PinQueued });
        await PutAsync(CreatePin(Subject, Peer.Machine));

        for (var halves = 0; halves < 20; halves++)
        {
            await PassAsync(0.5);
            var summary = await Peer.Get<ICopyCensus>().TakeAsync(new(), null, default);
            Assert.Equal(1, summary.Pins[V1.PinHealth.Unavailable]);
        }

        Subject.IsPublished = true;
        await UntilAsync(() => Peer.Machine.Repo.Keeps(Subject));
        await UntilAsync(() => holder.Process!.FindRow(Subject) is null);
    }

    /// <summary>The only holder has lost all its disks, so it cannot report the loss after a new write has replaced it.</summary>
    private async Task ReplaceBlankPeerAsync()
    {
        var holder = cluster.Machines[1];
        Array.ForEach(Subject.Blocks, holder.Repo.Put);
        await PutAsync(CreatePin(Subject, holder));
        await UntilAsync(() => holder.Repo.Keeps(Subject));
        holder.KillPeer();
        holder.ErasePeerDisk();
        holder.EraseIpfsDisk();
        await PutAsync(CreatePin(Subject, Peer.Machine));
        await PassAsync(2);
        holder.StartPeer();
        await PassAsync(5);

        var summary = await Peer.Get<ICopyCensus>().TakeAsync(new(), null, default);
        Assert.Equal(1, summary.Pins[V1.PinHealth.Unavailable]);
    }

    /// <summary>The peer with the only copy dies, and a new write changes the pin from or to one on all peers.</summary>
    private async Task RewriteAfterDeathAsync(bool isOnAllPeersFirst)
    {
        var holder = cluster.Machines[1];
        Array.ForEach(Subject.Blocks, holder.Repo.Put);
        holder.Side = isOnAllPeersFirst ? 1 : 0;
        await PutAsync(isOnAllPeersFirst ? OnAllPeers() : CreatePin(Subject, holder));
        await PassAsync(2);
        holder.KillPeer();
        holder.SetIpfs(false);
        await PassAsync(20);
        await PutAsync(isOnAllPeersFirst ? CreatePin(Subject, Peer.Machine) : OnAllPeers());
        await PassAsync(2);

        Assert.True(Peer.FindRow(Subject) is { MayBeLost: true }, "the peer takes the content for a first fetch");
        var summary = await Peer.Get<ICopyCensus>().TakeAsync(new(), null, default);
        Assert.Equal(1, summary.Pins[V1.PinHealth.Unavailable]);

        Pin OnAllPeers() => CreatePin(Subject) with { Options = Copies(-1) };
    }

    /// <summary>A disk rots while its stand-in fetches and hashes the content. That hash must not count when the disk returns.</summary>
    private async Task ReturnDamagedDiskAsync()
    {
        var (holder, disk) = (cluster.Machines[1], cluster.Machines[1].Repo);
        Subject.IsPublished = true;
        await PutAsync(CreatePin(Subject, holder));
        await UntilAsync(() => disk.Keeps(Subject));
        await RebootAsync(holder.EraseIpfsDisk);
        await UntilAsync(() => holder.Repo.Keeps(Subject) && holder.Process!.FindRow(Subject) is { HasCopy: true });
        await PassAsync(10);
        await Peer.Get<IPeerCalls>().CallAsync(holder.Id, ScrubHandler.Method, new() { Cid = Subject.Cid, Start = true }, default);
        await UntilAsync(() => holder.Process!.FindRow(Subject) is { WasRead: true } row && row.CheckedAt > row.Since.AddSeconds(5));

        Subject.IsPublished = false;
        disk.Rot(Subject.Leaf);
        await RebootAsync(() => holder.Mount(disk));
        for (var halves = 0; halves < 20; halves++)
        {
            await PassAsync(0.5);
            var summary = await Peer.Get<ICopyCensus>().TakeAsync(new(), null, default);
            Assert.True(summary.Pins[V1.PinHealth.Healthy] == 0, "the copy on the returning disk counts");
        }

        async Task RebootAsync(Action changeDisk)
        {
            holder.KillPeer();
            holder.SetIpfs(false);
            changeDisk();
            await PassAsync(1);
            holder.SetIpfs(true);
            holder.StartPeer();
        }
    }

    /// <summary>Versions with few common blocks exceed a volunteer's budget. It must not fetch the displaced ones again.</summary>
    private async Task OutgrowBudgetAsync()
    {
        foreach (var version in cluster.Contents)
        {
            version.IsPublished = true;
            await PutAsync(CreatePin(version) with { Options = Copies(-1) with { PinUpdate = Subject.Root.Cid } });
            await PassAsync(15);
        }

        await PassAsync(300);
        Content[] held = [.. Follower.Repo.Pins];
        Assert.NotEmpty(held);
        Assert.InRange(held.SelectMany(version => version.Blocks).Distinct().Sum(block => block.Size), 0, Follower.Budget);
        for (var seconds = 0; seconds < 300; seconds++)
        {
            await PassAsync(1);
            Assert.Equivalent(held.Select(version => $"{version}"), Follower.Repo.Pins.Select(version => $"{version}"), strict: true);
        }
    }

    private async Task CollectAsync()
    {
        using var collection = new V1.Connector.ConnectorClient(Peer.Channel).RepoGc(new());
        await collection.ResponseStream.ReadAllAsync().CountAsync();
    }

    private async Task StoreOnFollowerAsync(IReadOnlyList<Content> contents)
    {
        foreach (var content in contents)
        {
            Array.ForEach(content.Blocks, Follower.Repo.Put);
            await PutAsync(CreatePin(content, Follower));
        }

        await UntilAsync(() => Peer.Get<PassedSamples>().Counts.GetValueOrDefault(Follower.Id) == contents.Count);
    }

    private Task DeleteLeavesAsync()
    {
        Follower.Repo.DeleteLeaves();
        return UntilAsync(() => Peer.Get<SampleMisses>().IsFailing(Follower.Id));
    }

    /// <summary>Returns the pin and the requests of the subject as a backup has them, with its blocks.</summary>
    private Api.RestoreContentRequest Save()
    {
        using var snapshot = Peer.Consensus.State.CreateSnapshot();
        var lines = Encoding.UTF8.GetString([.. BackupLines.Write(snapshot).SelectMany(part => part.ToArray())])
            .Split('\n', StringSplitOptions.RemoveEmptyEntries).Where(line => IsSubject(BackupLines.Read(Encoding.UTF8.GetBytes(line))[0]));
        var blocks = Subject.Blocks.Select(block => new Api.RestoredBlock { Cid = block.Cid.ToByteString(), Data = block.Bytes });
        return new() { Lines = ByteString.CopyFromUtf8(string.Join('\n', lines)), Blocks = { blocks } };

        bool IsSubject(Pin entry) => (PinningRequest.TryFromPin(entry, out var request) ? request!.Cid : entry.Cid) == Subject.Root.Cid;
    }

    private Pin CreatePin(Content content, params Machine[] holders) => Pin.WithOptions(content.Root.Cid, Copies(holders.Length)) with
    {
        Allocations = [.. holders.Select(holder => holder.Id)],
        Timestamp = GoTime.Now(Peer.Clock),
    };

    private async Task PutAsync(Pin pin) => await Peer.Consensus.CommitAsync([StateOperation.Put(pin)], default);

    private Task PassAsync(double seconds) => cluster.Scheduler.DelayAsync(TimeSpan.FromSeconds(seconds));

    private async Task UntilAsync(Func<bool> holds)
    {
        for (var end = cluster.Scheduler.Now + TimeSpan.FromMinutes(2); !holds(); await PassAsync(0.02))
            Assert.True(cluster.Scheduler.Now < end, "the script has waited for two minutes");
    }
}
