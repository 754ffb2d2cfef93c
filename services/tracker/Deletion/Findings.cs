using Cluster.Tracker.Operations;
using Ipld;

namespace Cluster.Tracker.Deletion;

/// <summary>The responses of the connector, the other peers and the pinset during the check of some copies.</summary>
/// <param name="Records">The records of those copies that the pinset lists at the end of the check.</param>
public sealed record Findings(IReadOnlyDictionary<Cid, PinsetEntry> Records)
{
    public ReadOnlyMemory<byte> Ticket { get; init; }

    /// <summary>The obstacle of each upload that is not settled.</summary>
    public IReadOnlyDictionary<Cid, Obstacle> Unsettled { get; init; } = new Dictionary<Cid, Obstacle>();

    /// <summary>The answer for each copy whose holders were asked: null if they have confirmed, and otherwise the reason.</summary>
    public IReadOnlyDictionary<Cid, string?> Confirmations { get; init; } = new Dictionary<Cid, string?>();

    public IReadOnlyDictionary<Cid, Displacement> Displacements { get; init; } = new Dictionary<Cid, Displacement>();

    /// <summary>The removed pins that a volunteer keeps for updates of which it has missed the versions in between.</summary>
    public IReadOnlySet<Cid> Awaited { get; init; } = new HashSet<Cid>();

    public Round? Round { get; init; }

    public bool IsDiskFull { get; init; }

    internal DeletionFacts AddTo(DeletionFacts facts, Cid cid)
    {
        var record = Records.GetValueOrDefault(cid);
        return facts with
        {
            MatchesPinset = facts.Kind == GetKind(record),
            IsNeededByUpdate = facts.IsNeededByUpdate || Awaited.Contains(cid),
            UnsettledUpload = Unsettled.GetValueOrDefault(cid),
            Unconfirmed = record is { ShouldBePinnedHere: false } ? Confirmations.GetValueOrDefault(cid, "no holder was asked") : null,
            Displacement = Displacements.GetValueOrDefault(cid),
            Round = Round,
            IsUrgent = facts.IsUrgent || IsDiskFull,
        };
    }

    /// <summary>The root of a sharded file stays while it is listed, because no peer can confirm it.</summary>
    private static SpareKind? GetKind(PinsetEntry? record) => record switch
    {
        null => SpareKind.Removed,
        { Kind: PinsetEntryType.Meta } => null,
        { ShouldBePinnedHere: false } => SpareKind.Moved,
        { MaxDepth: 0 } => SpareKind.Narrowed,
        _ => null,
    };
}
