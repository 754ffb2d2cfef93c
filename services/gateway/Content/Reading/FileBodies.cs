using System.IO.Compression;
using Cluster.Gateway.Budgets;
using Cluster.Gateway.Content.Caching;
using Cluster.Web.Routing;

namespace Cluster.Gateway.Content.Reading;

/// <summary>Bytes in memory, which the cache counts until they are disposed.</summary>
internal readonly record struct LeasedBytes(ReadOnlyMemory<byte> Bytes, IDisposable? Lease) : IDisposable
{
    public void Dispose() => Lease?.Dispose();
}

/// <summary>Keeps small files in memory, hashed, with their compressed forms. Thread-safe.</summary>
internal sealed class FileBodies(ContentCache cache, DagWalks walks, TimeProvider timeProvider)
{
    /// <summary>The largest file that is kept as it is. Larger ones are streamed.</summary>
    public const int MaxPlainBytes = 1 << 20;

    /// <summary>The largest file that is compressed.</summary>
    public const int MaxCompressedBytes = 8 << 20;

    // Level 11 would take fifty times as long.
    private const int BrotliQuality = 5;
    private const int BrotliWindowBits = 22;

    private readonly SharedReads<byte[]?> _reads = new(timeProvider);
    private int _isCompressing;

    /// <summary>Returns the bytes of a file; null if it must be streamed, because it is too large or there is no room.</summary>
    public async ValueTask<LeasedBytes?> GetAsync(Download download, SiteEntry file, int maxBytes)
    {
        if (file.Node is { Links.Count: 0, Fields.BlockSizes.Count: 0 } or { IsSymbolicLink: true })
            return Lease(new(file.Cid, CacheForm.Node), file.Node.Data, isRequired: file.Node.IsSymbolicLink);
        if (!download.IsPinned || file.Node!.Size > maxBytes)
            return null;
        var key = new CacheKey(file.Cid, CacheForm.Body);
        if (!cache.TryGet<byte[]?>(key, out var body))
            body = await LoadAsync(download, file, key);
        return body is null ? null : Lease(key, body, isRequired: false);
    }

    /// <summary>Returns a file in a compressed form; null while another file is being compressed, or if there is no room.</summary>
    public async ValueTask<LeasedBytes?> GetCompressedAsync(Download download, SiteEntry file, CacheForm form)
    {
        var key = new CacheKey(file.Cid, form);
        if (cache.TryGet<byte[]>(key, out var known))
            return Lease(key, known, isRequired: false);
        using var plain = await GetAsync(download, file, MaxCompressedBytes);

        // One compression at a time leaves the other cores to the readers.
        if (plain is not { Bytes: var bytes } || Interlocked.Exchange(ref _isCompressing, 1) == 1)
            return null;
        try
        {
            var compressed = await Task.Run(() => Compress(bytes.Span, form), CancellationToken.None);
            cache.Add(key, compressed, compressed.Length);
            return Lease(key, compressed, isRequired: false);
        }
        finally
        {
            Volatile.Write(ref _isCompressing, 0);
        }
    }

    /// <summary>Reads the first bytes of a file past the cache.</summary>
    public async Task<ReadOnlyMemory<byte>> ReadStartAsync(
        Download download, SiteEntry file, int length, CancellationToken cancellationToken)
    {
        length = (int)Math.Min(length, file.Node!.Size);
        return file.Node.Data.Length >= length ? file.Node.Data[..length] : await ReadAsync(download, file, length, cancellationToken);
    }

    private static byte[] Compress(ReadOnlySpan<byte> bytes, CacheForm form)
    {
        if (form == CacheForm.Brotli)
        {
            var buffer = new byte[BrotliEncoder.GetMaxCompressedLength(bytes.Length)];
            return BrotliEncoder.TryCompress(bytes, buffer, out var length, BrotliQuality, BrotliWindowBits)
                ? buffer[..length]
                : throw new InvalidOperationException("Brotli needs a larger buffer than it has stated");
        }

        using var output = new MemoryStream();
        using (var gzip = new GZipStream(output, CompressionLevel.Optimal))
            gzip.Write(bytes);
        return output.ToArray();
    }

    private Task<byte[]?> LoadAsync(Download download, SiteEntry file, CacheKey key) => _reads.RunAsync(key, download, async token =>
    {
        byte[] body;
        using (var room = cache.TryReserve(file.Node!.Size))
        {
            if (room is null)
                return null;
            body = await ReadAsync(download, file, (int)file.Node.Size, token);
        }

        cache.Add(key, body, body.Length);
        return body;
    });

    private async Task<byte[]> ReadAsync(Download download, SiteEntry file, int length, CancellationToken cancellationToken)
    {
        var bytes = new byte[length];
        using var output = new MemoryStream(bytes);
        await walks.WriteFileAsync(download, file.Cid, file.Node, 0, length, output, cancellationToken);
        return bytes;
    }

    /// <summary>A small body is copied to the connection at once, so only a larger one is counted while it is sent.</summary>
    private LeasedBytes? Lease(CacheKey key, ReadOnlyMemory<byte> bytes, bool isRequired)
    {
        var lease = bytes.Length <= BudgetLease.FreeBytes ? null : cache.TryLease(key, bytes.Length);
        return lease is not null || isRequired || bytes.Length <= BudgetLease.FreeBytes ? new(bytes, lease) : null;
    }
}
