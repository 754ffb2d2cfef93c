namespace Cluster.Simulation.Tests.Clusters;

/// <summary>A history that a random run has once found. It is written out because every change of the code changes all seeds.</summary>
public enum Script
{
    // In release 2.2.0, the seeds 7300467, 7500579, 7501176 and 7600292 promise copies that the record does not name.
    RestoreOutlastsWeakerPin,
    RestoreOutlastsWeakerShard,
    AddIsOutranked,

    // In that release, the seed 7400421 leaves a copy that no party wants.
    BackupHasBaseOfUpload,

    // In that release, the seeds 7500657 and 7501256 count copies that do not exist.
    LoweringDropsLyingFollower,
    FollowerLosesAllBlocks,

    ClockIsBrieflyBehind,
    BlankPeerAcceptsPin,
    RenewalMeetsExpiry,
    VersionWaitsForSilentPeer,
    NewWriteReplacesEmptyHolder,
    NewWriteReplacesBlankPeer,
    NewWriteSpreadsLostContent,
    NewWriteNamesHoldersOfLostContent,
    RetentionOutlastsLostRecords,
    NewIdentityFindsOldBlocks,
    OldBlocksArePartial,
    OfferIsRefusedOnce,
    OfferIsAlwaysRefused,
    LeftoverPinsAreListed,
    RejectedFetchBecomesWhole,
    LonePeerCollects,
    WaitsOutlastRestarts,
    UnpinnableCidStopsNoCollection,
    UnsettledUploadIsListed,
    DamagedDiskReturns,
    VersionsOutgrowBudget,
    SenderLosesPinset,
    SenderLosesPinsetAndHolderRestarts,
    SenderLosesPinsetAfterUnpin,
    SenderKeepsPinset,
    DeadSenderIsDrained,
    DeadWitnessIsDrained,
    WitnessPassesRecordOn,
    LastPublisherIsDrained,
    RequestOutlastsUnpin,
    SilentVolunteerHasLastCopy,
    VolunteerHasLastCopies,
    PinOutgrowsBudget,
    VolunteerMissesUpdates,
    DeltaHasRuledBase,
    RestoreSpreadsRuledPin,
    NewWriteMeetsHash,
    BlankPeerFindsDamageAgain,
    FollowerHasGapOfLostPeer,
    PinMovesDuringStopCheck,
    SiteIsInSharedGap,
    RequestIsInSharedGap,
    ExpiryMeetsSharedGap,
    SharedGapLasts,
    RenewalIsInSharedGap,
    LimitedUserLosesHolder,
}
