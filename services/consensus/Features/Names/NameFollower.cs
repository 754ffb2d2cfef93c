using Cluster.Consensus.Placement;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Sites;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Cluster.Pinset.SystemRecords;
using Grpc.Core;
using Libp2p;
using Libp2p.Ipns;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Names;

/// <summary>
/// On the coordinator, resolves each followed name every five minutes, and makes a new CID a version of its site. A failure changes
/// nothing but the site's report.
/// </summary>
internal sealed class NameFollower(
    IConsensus consensus, MoveCoordinator coordinator, NameWriter writer, SitePublisher publisher,
    V1.IpnsService.IpnsServiceClient connector, TimeProvider time) : NameWorker(consensus)
{
    private const int MaxConcurrent = 16;

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan ResolveTimeout = TimeSpan.FromMinutes(2);

    private readonly IConsensus _consensus = consensus;
    private readonly Dictionary<(Guid Site, string Follow), DateTimeOffset> _resolvedAt = [];

    /// <inheritdoc/>
    public override string Name => "name-follower";

    /// <inheritdoc/>
    protected override async Task<Pace> StepAsync(SiteCatalog sites, CancellationToken cancellationToken)
    {
        var following = sites.Sites.Where(static site => site.Follow.Length > 0).ToList();
        if (following.Count == 0 || !await coordinator.IsLocalAsync(cancellationToken))
        {
            _resolvedAt.Clear();
            return following.Count == 0 ? Pace.Idle : Pace.IdleFor(TakeoverInterval);
        }

        foreach (var gone in _resolvedAt.Keys.Except(following.Select(static site => (site.Id, site.Follow))).ToList())
            _resolvedAt.Remove(gone);
        var now = time.GetUtcNow();
        var due = following.Where(site => now - GetLastResolution(site) >= Interval)
            .OrderBy(GetLastResolution).Take(MaxConcurrent).ToList();
        await Task.WhenAll(due.Select(site => FollowAsync(site, cancellationToken)));
        foreach (var site in due)
            _resolvedAt[(site.Id, site.Follow)] = now;
        return due.Count == MaxConcurrent ? Pace.Busy : Pace.IdleFor(TakeoverInterval);
    }

    private DateTimeOffset GetLastResolution(Site site) => _resolvedAt.GetValueOrDefault((site.Id, site.Follow));

    private async Task FollowAsync(Site site, CancellationToken cancellationToken)
    {
        string report;
        try
        {
            using var deadline = new Deadline(ResolveTimeout, time, cancellationToken);
            var path = NameRules.GetFollowedKey(site) is { } name ? await UpdateRecordAsync(site, name, deadline.Token) : site.Follow;
            var cid = (await connector.ResolveNameAsync(new() { Path = path }, cancellationToken: deadline.Token)).Cid.ToCid();

            // The site may have been changed during the look-up.
            var sites = _consensus.State.Sites.Current;
            if (sites.FindById(site.Id) is not { } current || current.Follow != site.Follow)
                return;
            if (sites.GetVersions(site.Id).FirstOrDefault(static version => !version.IsPreview)?.Cid != cid)
                await publisher.AddVersionAsync(PinScope.Background, current, cid, cancellationToken);
            report = $"{site.Follow} points to {cid}";
        }
        catch (Exception error) when (error is RpcException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            report = $"cannot follow {site.Follow}: {NameErrors.Describe(error, ResolveTimeout)}";
        }
        catch (ClusterException error)
        {
            report = $"cannot follow {site.Follow}: {error.Message}";
        }

        await writer.ReportAsync(site.Id, NameUse.Followed, report, cancellationToken);
    }

    /// <summary>Looks up and verifies the record of a name, stores it if it is newer, and returns the path in the newest one.</summary>
    private async Task<string> UpdateRecordAsync(Site site, PeerId name, CancellationToken cancellationToken)
    {
        var response = await connector.GetNameRecordAsync(new() { Name = name.ToCidBase36() }, cancellationToken: cancellationToken);
        if (!IpnsRecord.TryRead(name, response.Record.Span, out var found, out var error))
            throw new ClusterException(ClusterErrorKind.FailedPrecondition, error);
        var now = time.GetUtcNow();
        var known = NameRules.GetRecordInForce(Names.FindRecord(site.Id, NameUse.Followed), name, now);
        if (NameRules.FindObjection(found, known, now) is { } objection)
            throw new ClusterException(ClusterErrorKind.FailedPrecondition, objection);
        if (known is not null && !found.Supersedes(known))
            return known.Value;
        await writer.PutAsync([new SignedName(site.Id, NameUse.Followed, found)], cancellationToken);
        return found.Value;
    }
}
