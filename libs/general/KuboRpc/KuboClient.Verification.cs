using System.Buffers;
using System.Net;
using Ipld;
using KuboRpc.Http;
using KuboRpc.Json;

namespace KuboRpc;

public sealed partial class KuboClient
{
    /// <summary>Reads a block without fetching or hashing it.</summary>
    /// <returns>Null if the IPFS daemon lacks it or cannot read it.</returns>
    public async Task<byte[]?> ReadLocalBlockAsync(Cid cid, CancellationToken cancellationToken = default)
    {
        byte[]? block = null;
        await GetLocalBlockAsync(cid, async response => block = await response.ReadBytesAsync(MaxBlockSize), cancellationToken);
        return block;
    }

    /// <summary>Replaces the content of a buffer by the stored bytes of a block. Returns false if it is missing or unreadable.</summary>
    public async Task<bool> TryReadLocalBlockAsync(Cid cid, ArrayBufferWriter<byte> buffer, CancellationToken cancellationToken) =>
        await InspectLocalBlockAsync(cid, buffer, cancellationToken) == LocalBlockState.Read;

    /// <summary>Reads a block as <see cref="TryReadLocalBlockAsync"/> does, and tells a withheld block from a missing one.</summary>
    public Task<LocalBlockState> InspectLocalBlockAsync(Cid cid, ArrayBufferWriter<byte> buffer, CancellationToken cancellationToken)
    {
        buffer.ResetWrittenCount();
        return GetLocalBlockAsync(cid, response => response.ReadBytesAsync(buffer, MaxBlockSize), cancellationToken);
    }

    private async Task<LocalBlockState> GetLocalBlockAsync(Cid cid, Func<KuboResponse, Task> readAsync, CancellationToken cancellationToken)
    {
        using var timeout = _transport.Limit(_options.RequestTimeout, cancellationToken);
        try
        {
            // Each small upload of new content asks for a missing block, so that case must not cost an exception.
            using var response = await _transport.PostOrDefaultAsync(
                $"block/get?arg={cid}&offline=true",
                timeout,
                static error => IsContentError(error) && error.Cause != KuboErrorCause.HashMismatch);
            if (response is null)
                return LocalBlockState.Missing;
            await readAsync(response);
            return LocalBlockState.Read;
        }
        catch (KuboResponseException error) when (IsContentError(error))
        {
            return error.Cause == KuboErrorCause.HashMismatch ? LocalBlockState.Corrupt : LocalBlockState.Missing;
        }
    }

    /// <summary>Returns the links of a stored block in any codec of the IPFS daemon. <c>refs</c> would fail at a damaged child.</summary>
    public async Task<IReadOnlyList<Cid>> GetLinksAsync(Cid cid, CancellationToken cancellationToken = default)
    {
        using var timeout = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var response = await _transport.PostAsync($"dag/get?arg={cid}&output-codec=dag-json&offline=true", timeout);
        return DagJsonLinks.Read(await response.ReadBytesAsync(KuboResponse.MaxDocument));
    }

    private static bool IsContentError(KuboResponseException error) =>
        error is { Status: HttpStatusCode.InternalServerError, IsDaemonAway: false, DaemonMessage.Length: > 0 }
        && error.Cause != KuboErrorCause.OutOfResources;
}
