using Cluster.Contracts;
using Cluster.Hosting.PublicApi;
using Cluster.Model;
using Ipld;

namespace Cluster.Consensus.Status;

/// <summary>Gateways and browsers rewrite <c>Qm...</c> as <c>bafy...</c>, so people often name the version that is not pinned.</summary>
internal static class PinnedCid
{
    /// <summary>Returns the version of a request's CID that is pinned, or the CID itself if neither is.</summary>
    public static async Task<Cid> ChooseAsync(string text, Func<Cid, ValueTask<Pin?>> find)
    {
        var cid = ApiFields.ParseCid(text, "cid").ToCid();
        return cid.TryGetOtherVersion(out var other) && await find(other) is not null && await find(cid) is null ? other : cid;
    }
}
