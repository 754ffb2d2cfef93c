using Cluster.Contracts.V1;
using Google.Protobuf;
using Ipld;

namespace Cluster.Gateway.Adder;

/// <summary>The next step of an add.</summary>
public enum AddStep
{
    /// <summary>There are enough copies.</summary>
    Acknowledge,

    /// <summary>The add waits until more of the allocated peers have pinned.</summary>
    Wait,

    /// <summary>The pin is committed, and then <see cref="AcknowledgementRule"/> decides.</summary>
    Commit,

    /// <summary>Failed destinations are replaced; then as <see cref="Commit"/>.</summary>
    Substitute,

    /// <summary>The add fails.</summary>
    Fail,
}

/// <summary>Decides whether an add is worth committing, and how long it waits for its copies. Does no I/O.</summary>
/// <param name="Required">Number of copies without which the add fails.</param>
/// <param name="CanWait">Whether peers can pin the root after the commit. They cannot if the upload is a part of a DAG.</param>
public sealed record CopyGoal(int Required, bool CanWait)
{
    /// <summary>Time for which an add waits while no peer pins or has the pin queued. <c>pin_timeout</c> ends a stalled pin.</summary>
    public static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(2);

    /// <summary>Time for which the error of a peer may be older than the record.</summary>
    public static readonly TimeSpan ErrorDelay = TimeSpan.FromSeconds(10);

    /// <summary>Whether only the contacted peer receives the blocks.</summary>
    public bool IsLocal { get; init; }

    /// <summary>Whether the upload has all blocks below its roots.</summary>
    public bool IsWhole { get; init; }

    /// <summary>The peers of which two get a copy if they can, whatever <see cref="Required"/> is; null without that promise.</summary>
    public IReadOnlyList<ByteString>? Candidates { get; init; }

    /// <summary>Returns the goal of an add that pins.</summary>
    /// <param name="minimum">The minimum replication factor.</param>
    /// <param name="isLocal">Whether only the contacted peer receives the blocks.</param>
    /// <param name="isWhole">Whether the upload has all blocks below its roots.</param>
    /// <param name="requiresMinimum">The setting <c>add_requires_minimum</c>.</param>
    /// <param name="second">The promise that came with the allocation, if any.</param>
    public static CopyGoal Create(int minimum, bool isLocal, bool isWhole, bool requiresMinimum, SecondCopy? second = null)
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

    /// <summary>Decides after the commit.</summary>
    /// <param name="pinned">Peers that have pinned, during the upload or since.</param>
    /// <param name="pending">Other allocated peers that report no error.</param>
    /// <param name="idle">Time since the commit in which none of these was pinning or had the pin in its queue.</param>
    public AddStep DecideAfterStatus(int pinned, int pending, TimeSpan idle)
    {
        if (pinned >= Required)
            return AddStep.Acknowledge;
        return idle < (pinned + pending >= Required ? IdleTimeout : ErrorDelay) ? AddStep.Wait : AddStep.Fail;
    }

    /// <summary>Returns the start of the error text of an add with too few copies.</summary>
    public string Describe(int copies, Cid root) => $"stored {copies} of {Required} copies of {root}";
}
