using Ipld;

namespace Cluster.Fuzzing.IpldTargets;

/// <summary>A block of a stored directory, which is also returned for each of its links. A change that is accepted must show.</summary>
public static class FolderEditorTarget
{
    /// <summary>The target.</summary>
    public static void Fuzz(ReadOnlySpan<byte> input)
    {
        try
        {
            // Nothing here completes asynchronously.
            EditAsync(input.ToArray()).GetAwaiter().GetResult();
        }
        catch (Exception error) when (error is ImportException or InvalidDataException or IpldDecodeException)
        {
            // Refused, as it should be.
        }
    }

    private static async Task EditAsync(byte[] block)
    {
        var sink = new WrittenBlocks();
        var editor = await OpenAsync(CidPrefix.V1.Sum(Multicodec.DagPb, block));
        await editor.PutAsync(["new"], ImportPartKind.File, Stream.Null, default);
        editor = await OpenAsync(await editor.FinishAsync(default));
        Check.That(await editor.IsDirectoryAsync(["new"], default) == false, "a new file is missing");
        await editor.RemoveAsync(["new"], default);
        editor = await OpenAsync(await editor.FinishAsync(default));
        Check.That(await editor.IsDirectoryAsync(["new"], default) is null, "a removed file is still there");

        Task<FolderEditor> OpenAsync(Cid root) => FolderEditor.OpenAsync(
            root, (cids, _) => [.. cids.Select(cid => Task.FromResult(sink.All.GetValueOrDefault(cid, block)))], new(), sink, default);
    }

    private sealed class WrittenBlocks : IBlockSink
    {
        public Dictionary<Cid, byte[]> All { get; } = [];

        public ValueTask WriteAsync(IpldBlock block, CancellationToken cancellationToken)
        {
            All[block.Cid] = block.Data.ToArray();
            return ValueTask.CompletedTask;
        }
    }
}
