using Cluster.Contracts;
using Cluster.Contracts.V1;
using Google.Protobuf;
using BlockFailure = Cluster.Contracts.Api.V1.BlockFailure;
using BlockResult = Cluster.Contracts.Api.V1.BlockResult;

namespace Cluster.Connector.Reading;

/// <summary>Packs the results of one call into messages, and remembers which blocks have one. Not thread-safe.</summary>
/// <param name="count">The number of requested blocks.</param>
/// <param name="isHashed">The value of <see cref="StoredBlocks.Hashed"/>.</param>
/// <param name="sendAsync">Sends a message, which is valid only until its task has completed.</param>
internal sealed class StoredBlockWriter(int count, bool isHashed, Func<StoredBlocks, Task> sendAsync)
{
    /// <summary>Smaller results share a message, until it has this size.</summary>
    private const int MessageBytes = 64 << 10;

    private readonly bool[] _isWritten = new bool[count];
    private StoredBlocks _message = new() { Hashed = isHashed };
    private int _bytes;

    /// <summary>The indexes of the blocks that have no result yet.</summary>
    public IEnumerable<int> Remaining => Enumerable.Range(0, count).Where(index => !_isWritten[index]);

    public static BlockResult Fail(int index, string reason) =>
        new() { Index = index, Failure = BlockFailure.Unavailable, Reason = reason };

    /// <summary>Adds a result. The caller may overwrite its bytes when the task has completed.</summary>
    /// <param name="result">The result.</param>
    /// <param name="isMissing">Whether it has failed because the IPFS daemon lacks the block.</param>
    public Task WriteAsync(BlockResult result, bool isMissing = false)
    {
        if (result.Data.Length + result.Links.Sum(static link => link.Length + 2) > BackupLimits.MaxBlockBytes)
            result = Fail(result.Index, "has it, but cannot send a block of more than 3 MiB");
        if (result.Failure != BlockFailure.Unspecified && !isMissing)
            _message.Unreadable.Add(result.Index);
        _isWritten[result.Index] = true;
        _message.Blocks.Add(result);

        // The caller should ask another peer at once for a block that has failed.
        if ((_bytes += result.CalculateSize()) >= MessageBytes || (result.Failure != BlockFailure.Unspecified && !isMissing))
            return FlushAsync();
        result.Data = ByteString.CopyFrom(result.Data.Span);
        return Task.CompletedTask;
    }

    public Task FlushAsync()
    {
        var full = _message;
        _message = new() { Hashed = isHashed };
        _bytes = 0;
        return full.Blocks.Count > 0 ? sendAsync(full) : Task.CompletedTask;
    }
}
