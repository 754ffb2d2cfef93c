namespace Cluster.Simulation.Tests.Clusters;

/// <summary>A history that a random run has once found. It is written out because every change of the code changes all seeds.</summary>
public enum Script
{
    RestoreOutlastsWeakerPin,
    RestoreOutlastsWeakerShard,
    AddIsOutranked,
    BackupHasBaseOfUpload,
    LoweringDropsLyingFollower,
    FollowerLosesAllBlocks,
    ClockIsBrieflyBehind,
    BlankPeerAcceptsPin,
    RenewalMeetsExpiry,
    VersionWaitsForSilentPeer,
    NewWriteReplacesEmptyHolder,
}
