using KuboRpc.Json;

namespace KuboRpc;

public sealed partial class KuboClient
{
    /// <summary>
    /// Hands a signed IPNS record to the routing of the IPFS daemon. Success does not mean that any node has received the record, because
    /// Kubo also succeeds without peers.
    /// </summary>
    public async Task PutNameRecordAsync(string name, ReadOnlyMemory<byte> record, CancellationToken cancellationToken)
    {
        using var limit = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var response = await _transport.PostAsync(
            $"routing/put?allow-offline=true&arg={JsonFields.Escape($"/ipns/{name}")}",
            () => new MultipartFormDataContent { { new ReadOnlyMemoryContent(record), "file", "record" } },
            limit);
        using var result = await response.ReadDocumentAsync();
    }

    /// <summary>Returns the best record that the routing of the IPFS daemon finds for an IPNS name. The caller must verify it.</summary>
    public async Task<byte[]> GetNameRecordAsync(string name, CancellationToken cancellationToken)
    {
        using var limit = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var response = await _transport.PostAsync($"routing/get?arg={JsonFields.Escape($"/ipns/{name}")}", limit);
        using var result = await response.ReadDocumentAsync();
        try
        {
            return Convert.FromBase64String(JsonFields.Text(result.RootElement, "Extra"));
        }
        catch (FormatException error)
        {
            throw new InvalidKuboResponseException($"the IPFS daemon returned a record of {name} that is not base64", error);
        }
    }

    /// <summary>Resolves a path like <see cref="ResolveAsync"/>, but looks up a leading IPNS or DNSLink name without the cache.</summary>
    public async Task<ResolvedPath> ResolveFreshAsync(string path, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(path);
        if (!path.StartsWith("/ipns/", StringComparison.Ordinal))
            return await ResolveAsync(path, cancellationToken);
        using var limit = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var response = await _transport.PostAsync($"name/resolve?nocache=true&arg={JsonFields.Escape(path)}", limit);
        using var result = await response.ReadDocumentAsync();
        return await ResolveAsync(JsonFields.Text(result.RootElement, "Path"), cancellationToken);
    }
}
