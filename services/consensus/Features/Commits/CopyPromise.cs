using Cluster.Contracts.V1;
using Google.Protobuf;

namespace Cluster.Consensus.Commits;

/// <summary>The next step of an add.</summary>
internal enum AddStep
{
    /// <summary>The pin is committed, and then <see cref="AcknowledgementRule"/> decides.</summary>
    Commit,

    /// <summary>Failed destinations are replaced; then as <see cref="Commit"/>.</summary>
    Substitute,

    /// <summary>The add fails.</summary>
    Fail,
}

/// <summary>The copies that the acknowledgement of an upload promises, and whether it is worth committing. Does no I/O.</summary>
/// <param name="Required">Number of copies without which the add fails.</param>
/// <param name="CanWait">Whether peers can pin the root after the commit. They cannot if the upload is a part of a DAG.</param>
internal sealed record CopyPromise(int Required, bool CanWait)
{
    /// <summary>Whether only the contacted peer receives the blocks.</summary>
    public bool IsLocal { get; init; }

    /// <summary>Whether the upload has all blocks below its roots.</summary>
    public bool IsWhole { get; init; }

    /// <summary>The peers of which two get a copy if they can, whatever <see cref="Required"/> is; null without that promise.</summary>
    public IReadOnlyList<ByteString>? Candidates { get; init; }

    /// <summary>Returns the promise of an add that pins.</summary>
    /// <param name="minimum">The minimum replication factor.</param>
    /// <param name="isLocal">Whether only the contacted peer receives the blocks.</param>
    /// <param name="isWhole">Whether the upload has all blocks below its roots.</param>
    /// <param name="requiresMinimum">The setting <c>add_requires_minimum</c>.</param>
    /// <param name="second">The promise that came with the allocation, if any.</param>
    public static CopyPromise Create(int minimum, bool isLocal, bool isWhole, bool requiresMinimum, SecondCopy? second = null)
    {
        var needsOne = isLocal || !requiresMinimum;
        return new(needsOne ? 1 : Math.Max(minimum, 1), isWhole && requiresMinimum)
        {
            IsLocal = isLocal,
            IsWhole = isWhole,
            Candidates = needsOne ? null : second?.Candidates,
        };
    }

    /// <summary>Decides before the commit, from the number of destinations that have the blocks.</summary>
    public AddStep DecideAfterUpload(int receivers)
    {
        if (receivers >= Required)
            return AddStep.Commit;
        return receivers > 0 && CanWait ? AddStep.Substitute : AddStep.Fail;
    }

    /// <summary>Returns the allocations with substitutes in place of failed destinations; null if there are too few.</summary>
    /// <param name="destinations">The peers to which the blocks were sent.</param>
    /// <param name="failed">Those that have failed.</param>
    /// <param name="candidates">The allocator's new choice, the best first.</param>
    public IReadOnlyList<T>? Substitute<T>(IReadOnlyList<T> destinations, IEnumerable<T> failed, IEnumerable<T> candidates)
    {
        T[] allocations = [.. destinations.Concat(candidates).Except(failed).Take(Math.Max(destinations.Count, Required))];
        return allocations.Length >= Required ? allocations : null;
    }

    /// <summary>Returns the route of an upload to some peers.</summary>
    /// <param name="peers">The peers that get the blocks.</param>
    /// <param name="minimum">The minimum replication factor.</param>
    /// <param name="second">The promise of a second copy that the pin has, if any.</param>
    public BlockRoute ToRoute(IEnumerable<ByteString> peers, int minimum, SecondCopy? second) => new()
    {
        Peers = { peers },
        Awaited = Required,
        AwaitsSecondCopy = Candidates is not null,
        MinCopies = minimum,
        SecondCopy = second,
        IsLocal = IsLocal,
    };
}
