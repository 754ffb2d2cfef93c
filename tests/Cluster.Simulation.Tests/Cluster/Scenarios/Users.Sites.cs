using Cluster.Consensus.Sites;
using Cluster.Contracts;
using Grpc.Core;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Simulation.Tests.Clusters;

/// <content>One web site, whose versions are wishes like any other. Its publishers make one call at a time, through any peer.</content>
internal sealed partial class Users
{
    private readonly List<Publication> _publications = [];
    private Api.Site? _site;
    private bool _isPublishing;

    /// <summary>Whether a version may exist that no publisher knows of, which could supersede any other.</summary>
    private bool _hasUnknownVersion;

    public async Task CreateSiteAsync()
    {
        var options = PickOptions();
        var knowsOwner = cluster.Members.First(machine => machine.Replica!.State.Access.Current.Users.ContainsKey(Owners[0]));
        _site = await new Api.SiteService.SiteServiceClient(knowsOwner.Process!.Channel).CreateSiteAsync(new Api.CreateSiteRequest
        {
            Name = "docs",
            Owner = !_random.OneIn(cluster.HasVersions ? 5 : 2) ? Owners[0] : string.Empty,
            Keep = _random.Next(1, 3),
            ReplicationMin = options.ReplicationFactorMin,
            ReplicationMax = options.ReplicationFactorMax,
        });
    }

    public Task PublishAsync() => PublishAsync("publications", isPreview: false);

    public Task PreviewAsync() => PublishAsync("previews", isPreview: true);

    /// <summary>Runs <c>sites publish</c> on a folder: it uploads a delta on the last stored version, and publishes that.</summary>
    public async Task PublishFolderAsync()
    {
        var earlier = _publications.LastOrDefault(each => _oracle.CountCopies(each.Content) > 0)?.Content;
        var content = earlier is null ? PickContent(isUnused: true) : PickRelated(earlier, isUnused: !_random.OneIn(3));
        var party = _site!.Owner.Length > 0 && !_random.OneIn(3) ? _site.Owner : Wish.Administrator;
        var options = new Contracts.V1.PinOptions
        {
            Name = $"site {_site.Name}",
            ReplicationFactorMin = _site.ReplicationMin,
            ReplicationFactorMax = _site.ReplicationMax,
            ExpireAt = (SimClock.Start + cluster.Scheduler.Skipped).AddDays(1).ToMessage(),
        };
        var upload = new Sending(content, party, options) { Base = earlier };
        await AddDeltaAsync(upload);
        await AddVersionAsync("publications of uploads", content, (call, client, _) =>
        {
            cluster.Sites.OnPublishing(content, skipsBadRules: true);
            if (upload.SharedBytes > 0 && call is { KnowsAllCalls: true, Known.Count: 1, Ledger.HasHadRemoval: false })
                cluster.Deltas.OnPublishing(call.Peer.Machine, content, earlier!, upload.SharedBytes);
            call.Ledger.BeginRemoval(party, call.Known);
            call.WithdrawsClaim = party == Wish.Administrator;
            var cid = content.Root.Cid.ToString();
            var request = new Api.PublishSiteRequest { Name = _site.Name, Cid = cid, SkipBadRules = true, EndUpload = true };
            return client.PublishSiteAsync(request, CreateHeaders(party));
        });
    }

    public Task PromoteAsync() => _random.PickOrNull(_publications.Where(each => each.Version.Preview).TakeLast(2)) is { } preview
        ? AddVersionAsync("promotions", preview.Content, (_, client, headers) =>
            client.PromoteSiteAsync(new Api.PromoteSiteRequest { Name = _site!.Name, Version = preview.Version.Id }, headers))
        : Task.CompletedTask;

    public Task RollBackAsync() => _random.PickOrNull(_publications.Where(each => !each.Version.Preview).TakeLast(3)) is { } old
        ? AddVersionAsync("rollbacks", old.Content, (_, client, headers) =>
            client.RollBackSiteAsync(new Api.RollBackSiteRequest { Name = _site!.Name, Version = old.Version.Id }, headers))
        : Task.CompletedTask;

    /// <summary>Removes the site from a cluster that has settled, which ends the wishes of all its versions.</summary>
    public async Task RemoveSiteAsync()
    {
        if (_site is null || cluster.PickPeer() is not { } peer)
            return;
        cluster.Sites.OnRemoving();
        _publications.ForEach(Doubt);
        try
        {
            await new Api.SiteService.SiteServiceClient(peer.Channel).DeleteSiteAsync(new Api.DeleteSiteRequest { Name = _site.Name });
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.NotFound)
        {
            // The site was lost with the only disk that had it, and the ledgers have noted the same for its versions.
        }

        cluster.Note("removals of sites", $"the site is removed through {peer.Machine}");
        _publications.ForEach(publication => publication.Wish.State = WishState.Ended);
    }

    private Task PublishAsync(string kind, bool isPreview) =>
        AddVersionAsync(kind, PickContent(isUnused: _random.OneIn(2)), (call, client, headers) =>
        {
            PublishIfUnused(call.Content);
            var skipsBadRules = _random.OneIn(4);
            cluster.Sites.OnPublishing(call.Content, skipsBadRules);
            var request = new Api.PublishSiteRequest
            {
                Name = _site!.Name,
                Cid = $"{call.Content.Root.Cid}",
                Preview = isPreview,
                SkipBadRules = skipsBadRules,
            };
            return client.PublishSiteAsync(request, headers);
        });

    private async Task AddVersionAsync(
        string kind, Content content, Func<UserCall, Api.SiteService.SiteServiceClient, Metadata, AsyncUnaryCall<Api.SiteVersion>> send)
    {
        if (_isPublishing)
            return;
        _isPublishing = true;
        await CallAsync(kind, content, async call =>
        {
            var party = _site!.Owner.Length > 0 && _random.OneIn(2) ? _site.Owner : Wish.Administrator;
            call.Text = $"{party} makes {content} a version of the site";
            cluster.Sites.OnAddingVersion(content, call.KnowsAllCalls);

            // The cluster may drop an earlier version as soon as this one is live, which can be before the answer arrives.
            // Previews stay, unless there may be more of them or more rejections than a site keeps.
            var keepsPreviews = !_hasUnknownVersion && _publications.Count < VersionRule.KeptRejections;
            _publications.FindAll(each => !(each.Version.Preview && keepsPreviews)).ForEach(Doubt);
            try
            {
                Record(call, await send(call, new(call.Peer.Channel), CreateHeaders(party)));
            }
            catch (RpcException error) when (!IsRejection(error))
            {
                _hasUnknownVersion = true;
                throw;
            }
        });
        _isPublishing = false;
    }

    /// <summary>Notes an acknowledged version. Only previews and the version with the highest number are certain to stay.</summary>
    private void Record(UserCall call, Api.SiteVersion version)
    {
        if (version.Preview)
            cluster.Sites.OnPreview(version.Id);
        if (version.Unchanged)
        {
            cluster.Note("unchanged publications", $"the version {version.Number} already has {call.Content}", call.Content);

            // As any write of a person, it outlasts an unpin that its peer has not heard of.
            if (call.WithdrawsClaim)
                call.Ledger.EndRemoval(Wish.Administrator, known: [], knewAllCalls: false, call.Acknowledge());
            return;
        }

        var copies = GetMinCopies(new() { ReplicationFactorMin = _site!.ReplicationMin });
        var publication = new Publication(version, call.Content, call.AddWish(version.Id, copies, TimeSpan.MaxValue, TimeSpan.MaxValue));
        publication.Wish.Payer = _site.Owner.Length > 0 ? _site.Owner : null;

        // A version fails if it exceeds the quota or the fetch timeout of its owner.
        var mayFail = cluster.HasLimits && _site.Owner.Length > 0;
        if (mayFail || _hasUnknownVersion || _publications.Exists(earlier => earlier.Version.Number >= version.Number))
            Doubt(publication);
        _publications.Add(publication);
        cluster.Deltas.CheckPublished(call.Peer.Machine, call.Content);
        call.Text += $" as {version.Number}";
    }

    // Any peer may drop the version, whichever other wishes for its content it knows.
    private void Doubt(Publication publication) => _oracle.GetLedger(publication.Content).BeginRemoval(publication.Wish.Party, known: []);

    private sealed record Publication(Api.SiteVersion Version, Content Content, Wish Wish);
}
