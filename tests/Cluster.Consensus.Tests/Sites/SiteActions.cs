using Cluster.Consensus.Sites;
using Cluster.Pinset.SystemRecords;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Consensus.Tests.Sites;

/// <summary>Calls about the site <c>docs</c>, and steps of the workers. Contents are named by their numbers.</summary>
internal static class SiteActions
{
    public static Task<Site> AddSiteAsync(this TestPeer peer, string owner = "", int keep = 0, string name = "docs", string? host = null)
    {
        var request = new Api.CreateSiteRequest { Name = name, Owner = owner, Keep = keep, ReplicationMin = 2, ReplicationMax = 2 };
        request.Hosts.Add(host is null ? [] : [host]);
        peer.HaveFreeSpace(0, 1, 2);
        return peer.Get<SiteAdministration>().CreateAsync(PinScope.All, request, default);
    }

    public static async Task<SiteVersion> PublishAsync(this TestPeer peer, int content, PinScope? scope = null, bool endsUpload = false) =>
        (await peer.PublishAsync(new VersionDraft(TestPeer.Cid(content)) { EndsUpload = endsUpload }, scope)).Version;

    public static Task<Publication> PublishAsync(this TestPeer peer, VersionDraft draft, PinScope? scope = null)
    {
        peer.HaveFreeSpace(0, 1, 2);
        return peer.Get<SitePublisher>().PublishAsync(scope ?? PinScope.All, "docs", draft, default);
    }

    /// <summary>Publishes contents, and lets each become live.</summary>
    public static async Task PublishLiveAsync(this TestPeer peer, params int[] contents)
    {
        foreach (var content in contents)
        {
            await peer.PublishAsync(content);
            await peer.PromoteAsync();
        }
    }

    public static async Task<SiteVersion> RollBackAsync(this TestPeer peer, string target = "") =>
        (await peer.Get<SitePublisher>().RollBackAsync(PinScope.All, "docs", target, default)).Version;

    public static async Task ForceUnpinAsync(this TestPeer peer, int content) =>
        await peer.Operations.UnpinAsync(PinScope.All.WithForce(true), TestPeer.Cid(content), default);

    public static Task PromoteAsync(this TestPeer peer) => peer.Get<PromotionWorker>().StepAsync(default);

    /// <summary>Lets the pruning worker see the surplus versions, and steps it again when their grace has passed.</summary>
    public static async Task PruneAsync(this TestPeer peer)
    {
        await peer.Get<PruningWorker>().StepAsync(default);
        peer.Clock.Advance(TimeSpan.FromMinutes(1));
        await peer.Get<PruningWorker>().StepAsync(default);
    }

    public static int? GetServed(this TestPeer peer) =>
        peer.Get<Serving.IServedNames>().FindByName("docs")?.Root is { } root ? ToNumber(root) : null;

    public static SiteVersion[] GetVersions(this TestPeer peer) =>
        peer.State.Sites.Current is var catalog && catalog.FindByName("docs") is { } site ? [.. catalog.GetVersions(site.Id)] : [];

    public static int[] GetContents(this TestPeer peer) => Array.ConvertAll(peer.GetVersions(), version => ToNumber(version.Cid));

    public static int[] GetPinned(this TestPeer peer) => [.. peer.Copies.List().Select(pin => ToNumber(pin.Cid)).Order()];

    private static int ToNumber(Ipld.Cid cid) => BitConverter.ToInt32(cid.Multihash.Digest);
}
