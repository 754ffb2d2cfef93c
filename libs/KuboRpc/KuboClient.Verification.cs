using System.Net;
using Ipld;

namespace KuboRpc;

public sealed partial class KuboClient
{
    /// <summary>Reads and hashes the blocks of a CID without fetching any. A pin alone does not show that they are there.</summary>
    /// <returns>The error for the first missing or corrupt block; null if the content is whole.</returns>
    public async Task<string?> FindDamageAsync(Cid cid, bool direct, CancellationToken cancellationToken = default)
    {
        try
        {
            return await FindRootDamageAsync(cid, cancellationToken) ?? (direct ? null : await FindDagDamageAsync(cid, cancellationToken));
        }
        catch (KuboResponseException error)
            when (error is { Status: HttpStatusCode.InternalServerError, IsDaemonAway: false, DaemonMessage.Length: > 0 })
        {
            return error.DaemonMessage;
        }
    }

    // dag/export hashes every block except the root.
    private async Task<string?> FindRootDamageAsync(Cid cid, CancellationToken cancellationToken)
    {
        using var timeout = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var response = await _transport.PostAsync($"block/get?arg={cid}&offline=true", timeout);
        var block = await response.ReadBytesAsync(MaxBlockSize);
        try
        {
            return CidPrefix.Of(cid).Sum(cid.Codec, block) == cid ? null : $"block {cid} does not match its hash";
        }
        catch (CidFormatException)
        {
            // The IPFS daemon knows more hash functions. For those it is enough that the block exists.
            return null;
        }
    }

    private async Task<string?> FindDagDamageAsync(Cid cid, CancellationToken cancellationToken)
    {
        using var timeout = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var response = await _transport.PostAsync($"dag/export?arg={cid}&offline=true&progress=false", timeout);
        await response.DiscardAsync();
        var error = response.LateError;
        return error is not null && ShutdownErrors.Contains(error) ? throw new InvalidKuboResponseException(error) : error;
    }
}
