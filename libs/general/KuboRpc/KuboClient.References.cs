using System.Runtime.CompilerServices;
using Ipld;
using KuboRpc.Json;

namespace KuboRpc;

public sealed partial class KuboClient
{
    /// <summary>Lists the distinct blocks below some roots. The IPFS daemon reads all of them, and fetches none.</summary>
    /// <exception cref="KuboException">A block is missing or cannot be decoded.</exception>
    public async IAsyncEnumerable<Cid> ListReferencesAsync(
        IEnumerable<Cid> roots, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        using var timeout = _transport.Limit(_options.RequestTimeout, cancellationToken);
        var arguments = string.Concat(roots.Select(static root => $"&arg={root}"));
        using var response = await _transport.PostAsync($"refs?recursive=true&unique=true&offline=true{arguments}", timeout);
        await foreach (var value in response.ReadValuesAsync())
        {
            using var line = JsonFields.Parse(value);
            yield return Cid.TryParse(JsonFields.Text(line.RootElement, "Ref"), out var cid, out _)
                ? cid
                : throw new InvalidKuboResponseException($"could not list the blocks: {JsonFields.Text(line.RootElement, "Err")}");
        }
    }
}
