using System.Text.Json;
using Ipld;
using KuboRpc.Json;

namespace KuboRpc;

public sealed partial class KuboClient
{
    /// <summary>Returns the size that the root of UnixFS content states, which may be wrong. Fetches the root.</summary>
    /// <param name="cid">The root.</param>
    /// <param name="missingOnly">Whether to subtract the blocks that the IPFS daemon has. It reads them for this.</param>
    /// <param name="cancellationToken">Stops the work of the IPFS daemon.</param>
    public async Task<ulong> GetStatedSizeAsync(Cid cid, bool missingOnly, CancellationToken cancellationToken = default)
    {
        using var timeout = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var response = await _transport.PostAsync($"files/stat?arg=/ipfs/{cid}{(missingOnly ? "&with-local=true" : "")}", timeout);
        using var document = await response.ReadDocumentAsync();
        var size = JsonFields.Size(document.RootElement, "CumulativeSize");
        return size - Math.Min(size, JsonFields.Size(document.RootElement, "SizeLocal"));
    }

    /// <summary>Returns the size that a path of the MFS states, which includes the blocks that are not stored.</summary>
    public async Task<ulong> GetFilesSizeAsync(string path, CancellationToken cancellationToken = default)
    {
        using var timeout = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var response = await _transport.PostAsync($"files/stat?arg={JsonFields.Escape(path)}&offline=true", timeout);
        using var document = await response.ReadDocumentAsync();
        return JsonFields.Size(document.RootElement, "CumulativeSize");
    }

    /// <summary>Returns the names in the root directory of the MFS.</summary>
    public async Task<List<string>> ListFilesAsync(CancellationToken cancellationToken = default)
    {
        using var timeout = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var response = await _transport.PostAsync("files/ls?arg=/&U=true&offline=true", timeout);
        using var document = await response.ReadDocumentAsync();
        return document.RootElement.TryGetProperty("Entries", out var entries) && entries.ValueKind == JsonValueKind.Array
            ? [.. entries.EnumerateArray().Select(static entry => entry.GetProperty("Name").GetString() ?? "")]
            : [];
    }

    /// <summary>Links a stored UnixFS node into the MFS. Garbage collections then keep all blocks that they reach from it.</summary>
    public async Task LinkFileAsync(Cid cid, string path, CancellationToken cancellationToken = default)
    {
        await _collection.WaitAsync(cancellationToken);
        await ChangeFilesAsync($"files/cp?arg=/ipfs/{cid}&arg={JsonFields.Escape(path)}&parents=true&offline=true", cancellationToken);
    }

    /// <summary>Removes a file or directory from the MFS, if it exists.</summary>
    public Task RemoveFileAsync(string path, CancellationToken cancellationToken = default) =>
        ChangeFilesAsync($"files/rm?arg={JsonFields.Escape(path)}&force=true", cancellationToken);

    private async Task ChangeFilesAsync(string target, CancellationToken cancellationToken)
    {
        using var timeout = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var response = await _transport.PostAsync(target, timeout);
        await response.ReadBytesAsync(MaxShortAnswer);
    }
}
