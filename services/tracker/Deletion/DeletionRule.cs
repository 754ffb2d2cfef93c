using Cluster.Contracts.Api.V1;

namespace Cluster.Tracker.Deletion;

/// <summary>Decides whether a spare copy may be deleted. The clauses are explained in docs/internals/safety.md. Does no I/O.</summary>
public static class DeletionRule
{
    /// <summary>The time after which a majority stops waiting for a silent member.</summary>
    public static readonly TimeSpan MaxSilence = TimeSpan.FromHours(24);

    /// <summary>Returns the reason to keep a copy, or null if it may be deleted.</summary>
    public static Obstacle? FindObstacle(DeletionFacts facts) => facts switch
    {
        { IsInRetention: true } => new(SpareReason.Retention),
        { IsInGrace: true } => new(SpareReason.Grace),
        { IsNeededByUpdate: true } => new(SpareReason.Update),
        { IsVoid: true } or { MatchesPinset: false } => new(SpareReason.Checking),
        { UnsettledUpload: { } upload } => upload,
        { Displacement.IsSkipped: false } => new(SpareReason.Checking),
        { Displacement: { } share } => share.Unconfirmed is { } why ? new(SpareReason.Confirmation, Detail: why) : null,
        { Unconfirmed: { } reason } => new(SpareReason.Confirmation, Detail: reason),
        { Kind: SpareKind.Moved } => null,
        { Round: { } round } => FindAwaitedMember(round, facts.IsUrgent) is { } member ? new(SpareReason.Member, member.Peer) : null,
        _ => new(SpareReason.Checking),
    };

    private static MissingMember? FindAwaitedMember(Round round, bool isUrgent) =>
        round.Missing.FirstOrDefault(member => !round.HasMajority || (!isUrgent && member.Silence < MaxSilence));
}

/// <summary>The reason why a spare copy stays.</summary>
/// <param name="Reason">The kind of the reason.</param>
/// <param name="Peer">The ID of the peer that the copy waits for, if there is one.</param>
/// <param name="Detail">An error or the answer of another peer.</param>
public sealed record Obstacle(SpareReason Reason, string Peer = "", string Detail = "")
{
    /// <summary>Returns the obstacle of an unsettled upload. A lost one names no peer, because no answer or drain can settle it.</summary>
    public static Obstacle OfUpload(string sender, bool isLost) => isLost ? new(SpareReason.LostRecord) : new(SpareReason.Upload, sender);
}
