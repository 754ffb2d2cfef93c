using System.Runtime.CompilerServices;
using Ipld;
using KuboRpc.Http;
using KuboRpc.Json;

namespace KuboRpc;

public sealed partial class KuboClient
{
    /// <summary>Returns those of some blocks that the IPFS daemon reports as missing. The others may be stored.</summary>
    public async Task<HashSet<Cid>> FindMissingBlocksAsync(IEnumerable<Cid> blocks, CancellationToken cancellationToken) =>
        (await LookUpBlocksAsync(blocks, cancellationToken)).Missing;

    private async Task<(HashSet<Cid> Missing, bool HasOtherErrors)> LookUpBlocksAsync(
        IEnumerable<Cid> blocks, CancellationToken cancellationToken)
    {
        // Unlike the block commands, refs continues after an argument that fails. It prints nothing for a stored raw block.
        var byRawCid = blocks.ToLookup(static block => Cid.CreateV1(Multicodec.Raw, block.Multihash));
        var arguments = string.Concat(byRawCid.Select(static group => $"&arg={group.Key}"));
        using var timeout = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var response = await _transport.PostAsync($"refs?offline=true{arguments}", timeout);
        var missing = new HashSet<Cid>();
        var hasOtherErrors = false;
        await foreach (var value in response.ReadValuesAsync())
        {
            using var line = JsonFields.Parse(value);
            var error = JsonFields.Text(line.RootElement, "Err");
            if (KuboErrorClassifier.FindMissingBlock(error) is { } raw)
                missing.UnionWith(byRawCid[raw]);
            else
                hasOtherErrors |= error.Length > 0;
        }

        return (missing, hasOtherErrors);
    }

    /// <summary>Lists the distinct blocks below some roots. The IPFS daemon reads all of them, and fetches none.</summary>
    /// <exception cref="KuboException">A block is missing or cannot be decoded.</exception>
    public IAsyncEnumerable<Cid> ListReferencesAsync(IEnumerable<Cid> roots, CancellationToken cancellationToken = default) =>
        ReadReferencesAsync(_transport, $"&offline=true{string.Concat(roots.Select(static root => $"&arg={root}"))}", cancellationToken);

    /// <summary>Has the IPFS daemon fetch a DAG without pinning it, and lists the distinct blocks below its root.</summary>
    /// <exception cref="KuboException">A block has not arrived in time, or cannot be decoded.</exception>
    public IAsyncEnumerable<Cid> FetchDagAsync(Cid root, CancellationToken cancellationToken) =>
        ReadReferencesAsync(_readerTransport, $"&arg={root}", cancellationToken);

    private async IAsyncEnumerable<Cid> ReadReferencesAsync(
        KuboTransport transport, string options, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var timeout = transport.Limit(_options.RequestTimeout, cancellationToken);
        using var response = await transport.PostAsync($"refs?recursive=true&unique=true{options}", timeout);
        await foreach (var value in response.ReadValuesAsync())
        {
            timeout.Pause();
            using var line = JsonFields.Parse(value);
            yield return Cid.TryParse(JsonFields.Text(line.RootElement, "Ref"), out var cid, out _)
                ? cid
                : throw new InvalidKuboResponseException($"could not list the blocks: {JsonFields.Text(line.RootElement, "Err")}");
            timeout.Restart();
        }
    }
}
