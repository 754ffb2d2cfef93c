using Ipld;

namespace Cluster.Backup;

/// <summary>The cluster that a backup is restored into. With <c>validateOnly</c>, a method only reports what it would do.</summary>
public interface IRestoreTarget
{
    /// <summary>Restores up to 1,000 lines of records that belong to no pin, and returns one result for each.</summary>
    Task<IReadOnlyList<ItemResult>> RestoreRecordsAsync(ReadOnlyMemory<byte> lines, bool validateOnly, CancellationToken cancellationToken);

    /// <summary>Restores up to 1,000 pins, and returns one result for each.</summary>
    Task<IReadOnlyList<ItemResult>> RestorePinsAsync(
        IAsyncEnumerable<PinPart> parts, bool validateOnly, CancellationToken cancellationToken);

    /// <summary>Has the holders of a pin hash their copies and heal each other, and waits for the result.</summary>
    /// <param name="pin">The pin, which need not be in the pinset.</param>
    /// <param name="isRestored">Whether the pin was just restored, so that its holders may need a moment to learn of it.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<CopyCheck> CheckCopiesAsync(Cid pin, bool isRestored, CancellationToken cancellationToken);
}

/// <summary>The result of hashing the copies of a pin.</summary>
/// <param name="Damage">The damage that is left in a copy; null if none was found.</param>
/// <param name="Doubt">The reason why a copy was not hashed; null if all were.</param>
/// <param name="HasHealed">Whether a damaged copy was healed.</param>
public sealed record CopyCheck(string? Damage = null, string? Doubt = null, bool HasHealed = false);

/// <summary>A part of the stream that restores pins.</summary>
public abstract record PinPart
{
    /// <summary>Begins a pin with its line and the lines of its records.</summary>
    public sealed record Start(ReadOnlyMemory<byte> Lines) : PinPart
    {
        /// <summary>A version that an earlier call has restored, if blocks are left out; otherwise undefined.</summary>
        public Cid Base { get; init; }
    }

    /// <summary>A block of the current pin. Its bytes are valid until the next part.</summary>
    public sealed record Content(Cid Cid, ReadOnlyMemory<byte> Data) : PinPart;
}

/// <summary>The outcome of restoring a pin or a record.</summary>
public sealed record ItemResult(ItemOutcome Outcome, string Reason = "")
{
    /// <summary>Of a pin with a base, whether its holders have shown that they have all blocks. An older peer never says so.</summary>
    public bool IsCompleted { get; init; }

    /// <summary>Of a record, its kind, such as <c>user</c> or <c>key</c>.</summary>
    public string Kind { get; init; } = string.Empty;

    /// <summary>Of a record, words that identify it.</summary>
    public string Name { get; init; } = string.Empty;
}

public enum ItemOutcome
{
    Failed,

    /// <summary>It has failed, because the cluster has fewer peers than it needs copies.</summary>
    TooFewPeers,
    Restored,
    Present,
    Skipped,

    /// <summary>It belongs to another user than the selected one.</summary>
    NotSelected,
}
