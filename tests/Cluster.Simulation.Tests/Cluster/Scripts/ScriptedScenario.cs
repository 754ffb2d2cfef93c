using Cluster.Consensus;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Plays one <see cref="Script"/> on two to six trusted peers. Most calls go through the first.</summary>
internal sealed partial class ScriptedScenario(SimCluster cluster)
{
    private static readonly V1.Caller Bob = new() { User = "bob", Role = V1.Role.Pin };

    private PeerProcess Peer => cluster.Machines[0].Process!;

    private Machine Follower => cluster.Machines[^1];

    private Content Subject => cluster.Contents[0];

    private Pin? Recorded => Peer.Consensus.State.Find(Subject.Root.Cid);

    public static ClusterSettings CreateSettings(Script script) =>
        new(CountPeers(script), CountRegions(script), CreateOptions(script), new(), new())
        {
            Followers = script is Script.LoweringDropsLyingFollower or Script.FollowerLosesAllBlocks or Script.LastPublisherIsDrained
                or Script.FollowerHasGapOfLostPeer or Script.SenderOfFollowerIsDrained or Script.FollowerHasOrphanedPin ? 1
                : script is Script.FollowerHasOrphanedChanges ? 2 : 0,
            Crdt = new() { MaxHistoryBytes = script is Script.RequestIsInSharedGap or Script.SharedGapLasts ? 1 << 20 : 0 },

            // A call to a dead peer fails after up to ten seconds, and its last ping must outlast several of them.
            PingInterval = script is Script.DeadPartnerIsDrained ? TimeSpan.FromSeconds(30) : ClusterSettings.DefaultPingInterval,
            Tracker = script switch
            {
                Script.RetentionOutlastsLostRecords => new() { MinRetention = TimeSpan.FromHours(1) },
                Script.PinMovesDuringStopCheck => new() { ReleaseDelay = TimeSpan.FromSeconds(1) },
                Script.SenderLosesPinsetAfterUnpin or Script.ChurnEndsNoOtherGrace or Script.ChurnWithoutQuotaEndsNoOtherGrace
                    or Script.OtherPeerHasUpdate or Script.OtherPeerLacksUpdate or Script.ReplacedVersionStaysCharged =>
                    new() { UnpinGrace = TimeSpan.FromHours(1) },

                // A restart has recent copies hashed in any case, which would hide an inherited hash.
                Script.DamagedDiskReturns or Script.PeerCrashesWhileFillingTable or Script.TableOfBlocksIsLost
                    or Script.BlockOfTwoVersionsStaysRotten or Script.BlocksAreRestored => new() { RecentPinAge = TimeSpan.FromSeconds(1) },
                Script.SharedBlockRots or Script.OldTableOfBlocksReturns =>
                    new() { RecentPinAge = TimeSpan.FromSeconds(1), UnpinGrace = TimeSpan.FromHours(1) },
                _ => new(),
            },
        };

    public static RunFeature[] ListFeatures(Script script) => script switch
    {
        Script.VersionsOutgrowBudget or Script.SilentVolunteerHasLastCopy or Script.VolunteerHasLastCopies or Script.PinOutgrowsBudget
            or Script.VolunteerMissesUpdates => [RunFeature.Volunteers],
        Script.DeltaHasRuledBase or Script.RestoreSpreadsRuledPin => [RunFeature.Rules],
        Script.QuotaHoldsWhileMemberIsOff => [RunFeature.Limits],
        >= Script.OlderHolderReboots and <= Script.OlderPeerMeetsMoves => [RunFeature.OlderPeer],
        Script.RaftLogForks => [RunFeature.Raft],
        Script.FetchOutlastsRestarts => [RunFeature.OwnKubo, RunFeature.Versions],
        _ => [],
    };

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

    private static int CountPeers(Script script) => script switch
    {
        // The peers that are left after the drain must be a majority.
        Script.DeadSenderIsDrained or Script.WitnessPassesRecordOn or Script.KeysChangeInPartition => 4,
        Script.DeadPartnerIsDrained => 2,
        Script.RegionFlaps => 5,
        Script.LinkBetweenRegionsBreaks => 6,
        _ => 3,
    };

    private static ClusterOptions CreateOptions(Script script) => new()
    {
        DisableRepinning = script is not (Script.LimitedUserLosesHolder or Script.HolderReturnsDuringRepair
            or Script.CrowdHasShortBacklog or Script.CrowdHasLongBacklog or Script.UnfindableRequestOutlastsOutage
            or Script.RepairWaitsForRoom or Script.RegionFlaps or Script.LinkBetweenRegionsBreaks),
        GcInterval = script is Script.WaitsOutlastRestarts or Script.CollectionAwaitsLostHead or Script.LongCollectionIsRare
            or Script.ChurnEndsNoOtherGrace or Script.ChurnWithoutQuotaEndsNoOtherGrace
            or Script.OtherPeerHasUpdate or Script.OtherPeerLacksUpdate
            ? TimeSpan.FromHours(3)
            : TimeSpan.Zero,
        StateSyncInterval = TimeSpan.FromSeconds(15),
        PinOnlyOnUntrustedPeers = script is Script.LastPublisherIsDrained or Script.FollowerHasGapOfLostPeer
            or Script.FollowerHasOrphanedChanges or Script.SenderOfFollowerIsDrained or Script.FollowerHasOrphanedPin,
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
            Script.DrainedPeerAcceptsUpload => UploadToDrainedPeerAsync(isDrainLate: false),
            Script.DrainBeginsDuringUpload => UploadToDrainedPeerAsync(isDrainLate: true),
            Script.RaftLogForks => ForkRaftLogAsync(),
            Script.StagedRootMeetsLastingPin => StageBesideLastingPinAsync(),
            Script.UploadMeetsStrongerPin => UploadBesideStrongerPinAsync(),
            Script.ChangeLosesTurnBeforeStage => LoseTurnAsync<V1.CommitRequest>(),
            Script.ChangeLosesTurnAfterStage => LoseTurnAsync<V1.AwaitCopiesRequest>(),
            Script.UpdateFitsOnlyAsVersion => UpdateNearQuotaAsync(),
            Script.HandoverMeetsCrash => HandOverAcrossCrashAsync(),
            Script.HandoversBeginAtOnce or Script.HandoversCrossInPartition or Script.PartitionBeginsDuringHandover =>
                HandOverTwiceAsync(script),
            Script.HandoverMeetsSuspension => HandOverWhileSuspendedAsync(),
            Script.LatePeerSeesHandedOverFetch => HandOverUnfoundFetchAsync(),
            Script.PeersRestartAfterSuspension => RestartAfterSuspensionAsync(),
            Script.OlderMemberImportsOlderExport => ImportOlderExportAsync(),
            Script.OlderMemberMeetsSuspension => SuspendBesideOlderMemberAsync(),
            _ when cluster.Has(RunFeature.OlderPeer) => PlayBesideOlderPeerAsync(script),
            Script.RestoreOutlastsWeakerPin => RestoreWhileUnpinningAsync(PinType.Data, PinDepth.Recursive),
            Script.RestoreOutlastsWeakerShard => RestoreWhileUnpinningAsync(PinType.Shard, depth: 1),
            Script.AddIsOutranked => AddBelowHigherWriteAsync(),
            Script.RestoredVersionHasBase => RestoreVersionAsync(losesBase: false),
            Script.RestoredVersionLosesBase => RestoreVersionAsync(losesBase: true),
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
            Script.NewIdentityFindsOldBlocks => StartBesideOldBlocksAsync(),
            Script.OldBlocksArePartial => KeepPartialCopyAsync(),
            Script.OfferIsRefusedOnce => RefuseOfferAsync(isLasting: false),
            Script.OfferIsAlwaysRefused => RefuseOfferAsync(isLasting: true),
            Script.LeftoverPinsAreListed => ListLeftoversAsync(),
            Script.RejectedFetchBecomesWhole => CompleteRejectedFetchAsync(),
            Script.LonePeerCollects => RetireAllButOneAsync(),
            Script.WaitsOutlastRestarts => RestartEveryHourAsync(),
            Script.UnpinnableCidStopsNoCollection => CollectBesideUnpinnableAsync(),
            Script.UnsettledUploadIsListed => ListUnsettledUploadAsync(),
            Script.UploadOvertakesUnpin => UploadBeforeUnpinAsync(),
            Script.DamagedDiskReturns => ReturnDamagedDiskAsync(),
            Script.RecordsAreRestored => RestoreRecordsAsync(),
            Script.BlocksAreRestored => RestoreBlocksAsync(),
            Script.PinListIsRestored => RestorePinListAsync(),
            Script.SpareCopyLosesPin => LoseSparePinAsync(),
            Script.ReplacedVersionStaysCharged => ChargeReplacedVersionAsync(),
            Script.VersionsOutgrowBudget => OutgrowBudgetAsync(),
            Script.SenderLosesPinset => LoseSendersPinsetAsync(restartsHolder: false),
            Script.SenderLosesPinsetAndHolderRestarts => LoseSendersPinsetAsync(restartsHolder: true),
            Script.SenderLosesPinsetAfterUnpin => LoseRecordAfterUnpinAsync(),
            Script.SenderKeepsPinset => RestartSenderAsync(),
            Script.DeadSenderIsDrained => DrainDeadSenderAsync(),
            Script.SenderOfFollowerIsDrained => DrainSenderOfFollowerAsync(),
            Script.DeadWitnessIsDrained => DrainDeadWitnessAsync(),
            Script.WitnessPassesRecordOn => PassRecordOnAsync(),
            Script.LastPublisherIsDrained => RetireLastPublisherAsync(),
            Script.RequestOutlastsUnpin => RestoreBesideRequestAsync(),
            Script.SilentVolunteerHasLastCopy => RetireSilentVolunteerAsync(),
            Script.VolunteerHasLastCopies => DisplaceLastCopiesAsync(),
            Script.PinOutgrowsBudget => AllocateOversizedPinAsync(),
            Script.VolunteerMissesUpdates => MissTwoUpdatesAsync(),
            Script.PeerMissesVersions => MissVersionsAsync(caller: null),
            Script.PeerMissesVersionsOfUser => MissVersionsAsync(Bob),
            Script.OtherPeerHasUpdate => NeedSpaceOfOldVersionAsync(isUpdateWhole: true),
            Script.OtherPeerLacksUpdate => NeedSpaceOfOldVersionAsync(isUpdateWhole: false),
            Script.HolderReturnsDuringRepair => ReturnDuringRepairsAsync(),
            Script.RegionFlaps => FlapRegionAsync(),
            Script.LinkBetweenRegionsBreaks => BreakLinksAsync(),
            Script.RepairWaitsForRoom => RepairWithoutRoomAsync(),
            Script.DeltaHasRuledBase => AddOnRuledBaseAsync(),
            Script.RestoreSpreadsRuledPin => RestoreRuledOnAllPeersAsync(),
            Script.NewWriteMeetsHash => RewriteDuringHashAsync(),
            Script.BlankPeerFindsDamageAgain => ForgetDamageAsync(),
            Script.PeerCrashesWhileFillingTable => CrashWhileFillingAsync(),
            Script.TableOfBlocksIsLost => LoseTableAsync(),
            Script.SharedBlockRots => RotSharedBlockAsync(restoresTable: false),
            Script.BlockOfTwoVersionsStaysRotten => LeaveSharedBlockRottenAsync(),
            Script.OldTableOfBlocksReturns => RotSharedBlockAsync(restoresTable: true),
            Script.FetchOutlastsRestarts => FetchAcrossRestartsAsync(),
            Script.FollowerHasGapOfLostPeer => LeaveGapOnFollowerAsync(),
            Script.FollowerHasOrphanedChanges => FreeBesideOrphanedChangesAsync(),
            Script.FollowerHasOrphanedPin => StopBesideOrphanedPinAsync(),
            Script.HoldersMissDropOfHolder => MissDropOfHolderAsync(),
            Script.PinMovesDuringStopCheck => MoveDuringStopCheckAsync(),
            Script.SiteIsInSharedGap => KeepVersionWithoutSiteAsync(),
            Script.RequestIsInSharedGap => KeepPinWithoutRequestAsync(),
            Script.ExpiryMeetsSharedGap => ExpireBesideMissingRequestAsync(),
            Script.SharedGapLasts => OutwaitGapAsync(),
            Script.RenewalIsInSharedGap => KeepRenewedRequestAsync(),
            Script.LimitedUserLosesHolder => ReplaceCopyOfLimitedUserAsync(),
            Script.UnfindableRequestIsNoLoss => FailFirstFetchAsync(),
            Script.UnfindableRequestIsDrained => DrainFirstFetchAsync(),
            Script.UnfindableRequestOutlastsOutage => RepairFirstFetchAsync(),
            Script.QuotaHoldsWhileMemberIsOff => PauseBeyondQuotaAsync(),
            Script.ChurnEndsNoOtherGrace => ChurnBesideMistakeAsync(quota: Subject.Bytes),
            Script.ChurnWithoutQuotaEndsNoOtherGrace => ChurnBesideMistakeAsync(quota: 0),
            Script.NewPeerDrainsAwaitedMember => DrainUnknownMemberAsync(),
            Script.MemberDiesAfterClockIsSetRight => DrainAfterWrongClockAsync(),
            Script.CollectionAwaitsLostHead => CollectAfterLostHeadAsync(),
            Script.UploadsMeetLongCollection => UploadDuringCollectionAsync(),
            Script.LongCollectionIsRare => RestAfterLongCollectionAsync(),
            Script.CollectionMeetsSharedGap => CollectBesideGapAsync(),
            Script.OldBlocksMeetSharedGap => AllowCollectionBesideGapAsync(),
            Script.DeadPartnerIsDrained => DrainDeadPartnerAsync(),
            Script.CrowdHasShortBacklog => PinBesideCrowdAsync(pinsOfEach: 2),
            Script.CrowdHasLongBacklog => PinBesideCrowdAsync(pinsOfEach: 20),
            Script.KeysChangeInPartition => ChangeKeysInPartitionAsync(),
            Script.UserUnpinsNeededBase => UnpinBaseDuringWalkAsync(Bob),
            Script.AdministratorUnpinsNeededBase => UnpinBaseDuringWalkAsync(caller: null),
            _ => throw new ArgumentOutOfRangeException(nameof(script)),
        });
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
