using Cluster.Contracts.Api.V1;

namespace Cluster.Ctl.Pulling;

/// <summary>
/// Builds a stored file in a temporary one. It fetches no leaf that an interrupted pull has left there, or that the older file has at the
/// same place. Every such leaf is hashed first.
/// </summary>
/// <param name="file">The stored file.</param>
/// <param name="temporary">The temporary file, which exists.</param>
/// <param name="isResumed">Whether an earlier run has written to it.</param>
/// <param name="older">The local file that it will replace; null if there is none.</param>
internal sealed class FetchJob(RemoteNode file, string temporary, bool isResumed, string? older) : FileJob(file)
{
    private UInt128? _digest;

    /// <summary>Is called when the temporary file is complete, with its digest if that is known.</summary>
    public required Action<UInt128?> OnFinish { get; init; }

    public required Action<string> OnFailure { get; init; }

    public required Action OnProgress { get; init; }

    protected override bool TryLocally(FilePart part) => part.Size == 0 || (isResumed && part.Matches(temporary) == true) || TryReuse(part);

    protected override void Take(long offset, ReadOnlyMemory<byte> data, ContentNode node)
    {
        Write(offset, data);
        if (data.Length == Node.Size)
            _digest = ContentDigest.Compute(data.Span);
    }

    protected override void Finish()
    {
        if (isResumed)
        {
            using var handle = OpenTemporary();
            RandomAccess.SetLength(handle, Node.Size);
        }

        OnFinish(_digest);
    }

    protected override void Fail(string reason) => OnFailure(reason);

    private bool TryReuse(FilePart part)
    {
        try
        {
            return older is not null && part.Matches(older, data => Write(part.Offset, data)) == true;
        }
        catch (Exception error) when (LocalFiles.ConcernsOneEntry(error))
        {
            // The older file only saves traffic, and the block will be fetched instead.
            older = null;
            return false;
        }
    }

    private void Write(long offset, ReadOnlyMemory<byte> data)
    {
        if (data.IsEmpty)
            return;
        using var handle = OpenTemporary();
        RandomAccess.Write(handle, data.Span, offset);
        OnProgress();
    }

    private Microsoft.Win32.SafeHandles.SafeFileHandle OpenTemporary() => File.OpenHandle(temporary, FileMode.Open, FileAccess.Write);
}
