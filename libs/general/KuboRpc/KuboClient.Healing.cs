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
    public IAsyncEnumerable<Cid> FindCorruptBlocksAsync(CancellationToken cancellationToken = default) =>
        VerifyRepoAsync("repo/verify", cancellationToken);

    /// <summary>Does the same, and has the IPFS daemon delete those blocks, although they are pinned.</summary>
    public IAsyncEnumerable<Cid> RemoveCorruptBlocksAsync(CancellationToken cancellationToken = default) =>
        VerifyRepoAsync("repo/verify?drop=true", cancellationToken);

    private async IAsyncEnumerable<Cid> VerifyRepoAsync(string target, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var timeout = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var response = await _transport.PostAsync(target, timeout);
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
