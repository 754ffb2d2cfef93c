using Cluster.Contracts.V1;

namespace Cluster.Gateway.Content.Holders;

/// <summary>What a reader has seen of a response that ended too early.</summary>
/// <param name="Bytes">The bytes of content that the response has delivered.</param>
/// <param name="Waited">The time for which the reader had waited for the next bytes.</param>
/// <param name="NamesDamage">Whether the holder has said that it cannot read its copy. HTTP has no way to say that within a body.</param>
internal readonly record struct BrokenRead(long Bytes, TimeSpan Waited, bool NamesDamage = false);

/// <summary>The steps after a <see cref="BrokenRead"/>.</summary>
/// <param name="Resumes">Whether the rest is requested. Otherwise the read fails.</param>
/// <param name="Demotes">Whether the other holders are asked before this one.</param>
/// <param name="Scrubs">Whether the holder is asked to check its copy.</param>
internal readonly record struct ResumeDecision(bool Resumes, bool Demotes, bool Scrubs);

/// <summary>
/// Decides how one read goes on when its holder is slow or breaks off, for both the content gateway and the public API. Does no I/O.
/// Not thread-safe.
/// </summary>
/// <param name="holders">The peers that may have a copy.</param>
/// <param name="isResumable">Whether the rest can be requested by its offset, as that of a file can, and that of an archive cannot.</param>
internal sealed class ResumeRule(IEnumerable<ContentHolder> holders, bool isResumable)
{
    /// <summary>The number of responses in a row that may end without a byte.</summary>
    public const int MaxFruitlessResponses = 3;

    /// <summary>A damaged block ends a response at once. One that ends after such a wait has a slow or silent holder.</summary>
    private static readonly TimeSpan MinStall = TimeSpan.FromSeconds(5);

    private int _alternatives = holders.Count(static holder => holder is { Allocated: true, Offline: false }) - 1;
    private int _fruitless;

    /// <summary>
    /// Whether the reader ends a response that has brought nothing for ten seconds. It does so once for each other holder, and then waits
    /// for as long as the holder shows signs of life, because all of them may be behind the same slow link.
    /// </summary>
    public bool LeavesSlowHolder => isResumable && _alternatives > 0;

    /// <summary>
    /// Judges a response. One that has made progress and then ends says nothing about its holder: a connection may have broken, and Kubo
    /// ends a response whose reader pauses. The same holder is therefore asked again. If it has died, that attempt fails, and if the next
    /// block is damaged, the response ends at once without a byte.
    /// </summary>
    public ResumeDecision Judge(BrokenRead read)
    {
        var hasStalled = read.Waited >= MinStall;
        var isDamaged = read.NamesDamage || (read.Bytes == 0 && !hasStalled);
        if (read.Bytes > 0)
            _fruitless = 0;
        if (hasStalled && LeavesSlowHolder)
            _alternatives--;
        else if (read.Bytes == 0)
            _fruitless++;
        return new(isResumable && _fruitless <= MaxFruitlessResponses, Demotes: hasStalled || isDamaged, Scrubs: isDamaged);
    }
}
