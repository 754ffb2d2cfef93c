using Ipld;

namespace Cluster.Gateway.Adder;

/// <summary>
/// Passes on the blocks of a CAR file, and refuses the file if it lacks one. A file that was cut between two blocks is well-formed, so only
/// the links show that. Not thread-safe.
/// </summary>
internal sealed class WholeDagCheck : IBlockSink, IDisposable
{
    private readonly BlockNoteFile _overflow = new(Path.GetTempPath());
    private readonly DagCompleteness _completeness;
    private readonly IBlockSink _next;

    public WholeDagCheck(IBlockSink next)
    {
        _completeness = new(_overflow);
        _next = next;
    }

    public ValueTask WriteAsync(IpldBlock block, CancellationToken cancellationToken)
    {
        _completeness.Add(block);
        return _next.WriteAsync(block, cancellationToken);
    }

    /// <exception cref="AddException">The roots link a block that has not arrived, or that is unknown.</exception>
    public void ThrowIfIncomplete(IReadOnlyList<Cid> roots)
    {
        if (_completeness.IsWhole(roots))
            return;
        var text = !_completeness.IsUnknown ? "the CAR file lacks blocks of its content, so nothing was pinned. Export or download it again"
            : _completeness.FileError is { } error ? $"the peer cannot check so large a CAR file in its TMPDIR: {error}"
            : "the CAR file may lack blocks: it has too many to check, or one that is not raw, dag-pb or dag-cbor";
        throw new AddException($"{text}. To add it as it is, use --partial") { IsMistake = true };
    }

    public void Dispose() => _overflow.Dispose();
}
