using System.Runtime.CompilerServices;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Google.Protobuf;
using KuboRpc;

namespace Cluster.IpfsUploads;

/// <summary>Keeps the first blocks of an upload in memory until it is known whether the upload is small. Not thread-safe.</summary>
internal sealed class UploadBuffer : IAsyncDisposable
{
    private readonly CancellationTokenSource _stopping;
    private readonly IAsyncEnumerator<KuboBlock> _source;
    private readonly List<KuboBlock> _copies = [];
    private bool _hasEnded;

    /// <summary>Prepares to read blocks, whose memory is valid only until the next one is requested.</summary>
    public UploadBuffer(IAsyncEnumerable<KuboBlock> blocks, CancellationToken cancellationToken)
    {
        _stopping = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        _source = blocks.GetAsyncEnumerator(_stopping.Token);
    }

    /// <summary>Reads until the upload ends or exceeds the <see cref="SmallUploadLimits"/>. Call it once.</summary>
    /// <param name="getEnd">Called after the last block; returns null if the sender names no roots.</param>
    /// <returns>The whole upload, or null if it is too large or has no blocks.</returns>
    public async Task<PutBlocksRequest?> TryReadWholeAsync(Func<UploadEnd?> getEnd)
    {
        long bytes = 0;
        while (await _source.MoveNextAsync())
        {
            var block = _source.Current;
            bytes += block.Data.Length;
            if (!SmallUploadLimits.Allow(_copies.Count + 1, bytes, roots: 0))
                return null;
            _copies.Add(block with { Data = block.Data.ToArray() });
        }

        _hasEnded = true;
        var end = getEnd();
        return _copies.Count > 0 && SmallUploadLimits.Allow(_copies.Count, bytes, end?.Roots.Count ?? 0)
            ? new PutBlocksRequest { Blocks = { _copies.Select(ToMessage) }, End = end }
            : null;
    }

    /// <summary>Returns all blocks of the upload: those that <see cref="TryReadWholeAsync"/> has read, and then the rest.</summary>
    public async IAsyncEnumerable<KuboBlock> ReadAllAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        // A reader that gives up must be able to interrupt the wait for the next block.
        await using var stop = cancellationToken.Register(_stopping.Cancel);
        foreach (var copy in _copies)
            yield return copy;
        _copies.Clear();
        if (_hasEnded)
            yield break;
        do
        {
            yield return _source.Current;
        }
        while (await _source.MoveNextAsync());
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _source.DisposeAsync();
        _stopping.Dispose();
    }

    private static Block ToMessage(KuboBlock block) =>
        new() { Cid = block.Cid.ToByteString(), Data = UnsafeByteOperations.UnsafeWrap(block.Data) };
}
