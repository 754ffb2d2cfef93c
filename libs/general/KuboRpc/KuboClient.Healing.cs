using System.Runtime.CompilerServices;
using Ipld;
using KuboRpc.Json;

namespace KuboRpc;

public sealed partial class KuboClient
{
    /// <summary>Removes blocks. Kubo walks all pins for this, and waits for any block that one of them lacks.</summary>
    /// <returns>The blocks that were kept, each with the pin that holds it; with null for any other reason.</returns>
    public async Task<IReadOnlyList<(Cid Block, Cid? Pin)>> RemoveBlocksAsync(
        IEnumerable<Cid> blocks, CancellationToken cancellationToken = default)
    {
        using var timeout = _transport.Limit(_options.PinTimeout, cancellationToken);
        using var response = await _transport.PostAsync($"block/rm?force=true&arg={string.Join("&arg=", blocks)}", timeout);
        var kept = new List<(Cid, Cid?)>();
        await foreach (var value in response.ReadValuesAsync())
        {
            using var line = JsonFields.Parse(value);
            if (JsonFields.Text(line.RootElement, "Error") is not { Length: > 0 } error)
                continue;
            var block = KuboCidParser.Parse(JsonFields.Text(line.RootElement, "Hash"));
            kept.Add((block, KuboErrorClassifier.FindHoldingPin(error, block)));
        }

        return kept;
    }

    /// <summary>Hashes the whole repository and streams its corrupt blocks, as raw CIDs.</summary>
    /// <param name="remove">Whether the IPFS daemon deletes them, although they are pinned.</param>
    /// <param name="cancellationToken">Stops the work of the IPFS daemon.</param>
    public async IAsyncEnumerable<Cid> VerifyRepoAsync(bool remove, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        using var timeout = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var response = await _transport.PostAsync(remove ? "repo/verify?drop=true" : "repo/verify", timeout);
        await foreach (var value in response.ReadValuesAsync(tolerateLateError: true))
        {
            using var line = JsonFields.Parse(value);
            if (JsonFields.Text(line.RootElement, "Msg").Split(' ') is ["block", var block, ..])
            {
                timeout.Pause();
                yield return KuboCidParser.Parse(block);
            }

            timeout.Restart();
        }

        // A complete run that found corrupt blocks ends with an error too.
        if (response.LateError is { } error && KuboErrorClassifier.Classify(error) != KuboErrorCause.CorruptBlocksFound)
            throw new InvalidKuboResponseException(error);
    }
}
