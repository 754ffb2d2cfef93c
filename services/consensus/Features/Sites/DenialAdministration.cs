using System.Text;
using Cluster.Consensus.Replication;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Sites;

/// <summary>Denies CIDs and allows them again. The refusal of new pins is in <see cref="Pinning.UserWriteBatch"/>. Thread-safe.</summary>
internal sealed class DenialAdministration(SiteStore sites, TimeProvider timeProvider)
{
    public const int MaxDenials = 10_000;

    // All denials travel in one message, and are kept in memory.
    private const int MaxReasonBytes = 200;
    private const int MaxCidBytes = 80;

    public Task<DeniedCid> AddAsync(PinScope scope, Cid cid, string reason, CancellationToken cancellationToken) => sites.ChangeAsync(
        async () =>
        {
            if (Encoding.UTF8.GetByteCount(reason) > MaxReasonBytes || reason.Any(char.IsControl))
                throw Invalid($"a reason has at most {MaxReasonBytes} bytes and no control characters");
            if (cid.Bytes.Length > MaxCidBytes)
                throw Invalid($"a denied CID has at most {MaxCidBytes} bytes: deny the directory that contains this one");
            if (sites.Catalog.Denials.Count >= MaxDenials && sites.Catalog.FindDenial(cid) is null)
            {
                throw new ClusterException(
                    ClusterErrorKind.FailedPrecondition,
                    $"a cluster denies at most {MaxDenials} CIDs: put longer lists into the denylists of the IPFS daemons");
            }

            var now = DateTimeOffset.FromUnixTimeMilliseconds(timeProvider.GetUtcNow().ToUnixTimeMilliseconds());
            var denial = new DeniedCid(cid, reason, scope.Author ?? string.Empty, now);
            await sites.WriteAsync(scope, StateOperation.Put(denial.ToPin()));
            return denial;
        },
        cancellationToken);

    public Task<DeniedCid> RemoveAsync(PinScope scope, Cid cid, CancellationToken cancellationToken) => sites.ChangeAsync(
        async () =>
        {
            var denial = sites.Catalog.FindDenial(cid)
                ?? throw new ClusterException(ClusterErrorKind.NotFound, "this CID is not denied: see 'deny ls'");
            await sites.WriteAsync(scope, StateOperation.Remove(denial.RecordCid));
            return denial;
        },
        cancellationToken);

    private static ClusterException Invalid(string text) => new(ClusterErrorKind.InvalidArgument, text);
}
