using Ipld;
using KuboRpc.Http;

namespace KuboRpc;

/// <content>
/// Looks after pins that are on Kubo's denylist, which refuses every command that names their CID. These methods ask about a directory that
/// links to the CID instead. None of them returns any of the listed content.
/// </content>
public sealed partial class KuboClient
{
    private const string LinkName = "x";

    /// <summary>Returns whether a CID is on Kubo's denylist.</summary>
    public async Task<bool> IsBlockedAsync(Cid cid, CancellationToken cancellationToken = default)
    {
        using var limit = _transport.Limit(_options.RequestTimeout, cancellationToken);
        try
        {
            using var answer = await _transport.PostAsync($"block/stat?arg={cid}&offline=true", limit);
            await answer.ReadBytesAsync(MaxShortAnswer);
            return false;
        }
        catch (KuboResponseException error) when (IsContentError(error))
        {
            return error.Cause == KuboErrorCause.Blocked;
        }
    }

    /// <summary>Returns a directory with one entry. Its CID contains its bytes, so nothing has to be stored.</summary>
    private static Cid CreateParent(Cid cid)
    {
        var block = DagPbNode.Encode([new DagPbLink(cid, LinkName, 0)], new UnixFsNode { Type = UnixFsType.Directory }.Encode());
        return Cid.CreateV1(Multicodec.DagPb, Multihash.Create(MultihashCode.Identity, block));
    }

    /// <summary>Calls <c>pin/ls</c> for one CID. Returns null if it has no such pin.</summary>
    private async Task<KuboResponse?> ListPinAsync(Cid cid, string options, RequestTimeout limit)
    {
        try
        {
            return await _transport.PostOrDefaultAsync($"pin/ls?stream=true&arg={cid}&{options}", limit, IsNotPinned);
        }
        catch (KuboResponseException refusal) when (refusal.Cause == KuboErrorCause.Blocked)
        {
            var path = $"/ipfs/{CreateParent(cid)}/{LinkName}";
            return await _transport.PostOrDefaultAsync($"pin/ls?stream=true&arg={path}&{options}", limit, IsNotPinned);
        }
    }

    /// <summary>
    /// Kubo cannot remove a pin while it is listed. An unpin is therefore complete only if there is no pin. A path through a parent does
    /// not help here, because <c>pin/rm</c> and <c>pin/update</c> resolve the path and then check the resulting CID against the list.
    /// </summary>
    private async Task RequireNoBlockedPinAsync(Cid cid, CancellationToken cancellationToken)
    {
        if (await CheckPinAsync(cid, direct: false, cancellationToken) != KuboPinStatus.Unpinned
            || await CheckPinAsync(cid, direct: true, cancellationToken) != KuboPinStatus.Unpinned)
        {
            throw new InvalidKuboResponseException(
                $"Kubo does not remove the pin of {cid} while that is on its denylist: append the line !/ipfs/{cid} to the file that "
                + "lists it, repeat the removal, and then append the same line without the exclamation mark");
        }
    }
}
