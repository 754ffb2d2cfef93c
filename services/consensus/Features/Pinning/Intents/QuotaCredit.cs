namespace Cluster.Consensus.Pinning;

/// <summary>The content that the end of a write will unpin. It counts already, so that a user can free a full quota.</summary>
/// <param name="FreesPin">Whether a pin goes.</param>
/// <param name="Bytes">The bytes that go.</param>
/// <param name="OnlyShrinks">Whether the root replaces content of which it is a part, and so needs no room at all.</param>
public sealed record QuotaCredit(bool FreesPin, long Bytes, bool OnlyShrinks)
{
    /// <summary>Returns a charge less this credit.</summary>
    public QuotaCharge Reduce(QuotaCharge charge) => charge with
    {
        Growth = charge.Growth with { Pins = FreesPin ? 0 : charge.Growth.Pins, Bytes = OnlyShrinks ? 0 : charge.Growth.Bytes - Bytes },
        IsNewContent = charge.IsNewContent && !OnlyShrinks,
    };
}
