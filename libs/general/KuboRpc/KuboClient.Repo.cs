using System.Runtime.CompilerServices;
using Ipld;
using KuboRpc.Json;

namespace KuboRpc;

/// <summary>The size of the IPFS repository in bytes.</summary>
/// <param name="RepoSize">Used size.</param>
/// <param name="StorageMax">Configured maximum; 0 if unknown.</param>
public readonly record struct RepoStat(ulong RepoSize, ulong StorageMax)
{
    /// <summary>The bytes that the disk of the blocks can still take. Null unless measured, since Kubo does not say.</summary>
    public ulong? DiskRoom { get; init; }

    /// <summary>Whether the caller sees the disk of the blocks as read-only. The IPFS daemon may have another view of it.</summary>
    public bool SeemsReadOnly { get; init; }

    /// <summary>The error of the IPFS daemon if it is known to be unable to write although it has space; otherwise null.</summary>
    public string? StoreError { get; init; }

    /// <summary>Whether deleted blocks are known to keep their space until the datastore compacts its files.</summary>
    public bool NeedsCompaction { get; init; }

    /// <summary>The bytes that still fit, both below the maximum and on the disk.</summary>
    public ulong Room =>
        Math.Min(DiskRoom ?? ulong.MaxValue, StorageMax == 0 ? ulong.MaxValue : StorageMax - Math.Min(StorageMax, RepoSize));

    /// <summary>Whether the disk leaves no more room than the maximum does.</summary>
    public bool IsLimitedByDisk => DiskRoom == Room;
}

/// <summary>One object that a garbage collection removed, or why it could not.</summary>
/// <param name="Key">What was removed; null with an error.</param>
/// <param name="Error">Empty, or why.</param>
public readonly record struct RepoGcItem(Cid? Key, string Error)
{
    /// <summary>The block of a pin that the error names as missing or corrupt. Kubo removes nothing while there is one.</summary>
    public Cid? UnreadableBlock => KuboErrorClassifier.FindUnreadableBlock(Error);
}

public sealed partial class KuboClient
{
    /// <summary>Returns the size of the repository. JS-IPFS scans its blocks for this, which takes 0.1 to 0.8 s.</summary>
    public async Task<RepoStat> RepoStatAsync(CancellationToken cancellationToken = default)
    {
        using var limit = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var answer = await _transport.PostAsync("repo/stat?size-only=true", limit);
        using var document = await answer.ReadDocumentAsync();
        return new RepoStat(JsonFields.Size(document.RootElement, "RepoSize"), JsonFields.Size(document.RootElement, "StorageMax"));
    }

    /// <summary>Removes what is not pinned; each object as it goes.</summary>
    public IAsyncEnumerable<RepoGcItem> RepoGcAsync(CancellationToken cancellationToken = default) =>
        RepoGcAsync(isLimited: true, cancellationToken);

    /// <summary>Does the same, with or without <see cref="KuboOptions.RepoGcTimeout"/>.</summary>
    /// <remarks>Kubo says nothing while it marks, which can take days, and an interrupted collection has freed nothing by then.</remarks>
    public async IAsyncEnumerable<RepoGcItem> RepoGcAsync(bool isLimited, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var limit = _transport.Limit(isLimited ? _options.RepoGcTimeout : TimeSpan.MaxValue, cancellationToken);
        _collection.Begin();
        try
        {
            using var answer = await _transport.PostAsync("repo/gc?stream-errors=true", limit);
            var errors = false;
            await foreach (var value in answer.ReadValuesAsync(tolerateLateError: true))
            {
                var item = ReadGcItem(value);
                errors |= item.Error.Length > 0;
                yield return item;
            }
            // After error objects Kubo's trailer only repeats that there were errors; alone it is the error.
            if (!errors && answer.LateError is { } late)
                throw new InvalidKuboResponseException(late);
        }
        finally
        {
            _collection.End();
            _observer.RepoGcEnded();
        }
    }

    private static RepoGcItem ReadGcItem(ReadOnlyMemory<byte> value)
    {
        using var document = JsonFields.Parse(value);
        var error = JsonFields.Text(document.RootElement, "Error");
        var key = JsonFields.Find(document.RootElement, "Key");
        if (key == null)
            return new RepoGcItem(null, error);
        return new RepoGcItem(KuboCidParser.Parse(JsonFields.Text(key.Value, "/")), error);
    }
}
