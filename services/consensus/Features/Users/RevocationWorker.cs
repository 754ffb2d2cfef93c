using System.Collections.Immutable;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Hosting.Workers;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Users;

/// <summary>Commits the <see cref="PendingRevocations"/>. Its steps fail, and so show in <c>doctor</c>, until there is a leader.</summary>
internal sealed class RevocationWorker(IConsensus consensus, PendingRevocations pending, RemovalGate gate, ILogger logger) : IWorker
{
    private Task _added = Task.CompletedTask;

    public string Name => "key-revocations";

    public Pace FirstStep => consensus.HasExplicitPeerset ? Pace.Busy : Pace.Done;

    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        (var ids, _, _added) = pending.Current;
        if (ids.IsEmpty)
            return Pace.Idle;
        var permit = await gate.TryGetPermitAsync(cancellationToken) ?? throw new ClusterException(
            ClusterErrorKind.Unavailable, $"{ids.Count} keys are revoked only on this peer, because it reaches no majority of the members");
        foreach (var key in FindKeys(ids).DistinctBy(static key => key.FirstId))
        {
            var (revoker, keyId) = pending.FindRevoker(key.FirstId);
            var plan = RevocationRule.Plan(consensus.State.Access.Current, key, permit.Time.ToDateTimeOffset());
            var signed = plan.Select(each => each.Pin is null ? each with { Remover = revoker, KeyId = keyId } : each);
            await permit.TryCommitAsync([.. signed], cancellationToken);
        }

        // A peer that is not the leader may apply the commit a moment later, and finds that in its next step.
        foreach (var id in ids.Except(FindKeys(ids).Select(static key => key.FirstId)))
        {
            pending.Remove(id);
            UsersLog.RevocationCommitted(logger, id);
        }

        return Pace.After(TimeSpan.FromSeconds(1));
    }

    public Task WaitAsync(CancellationToken cancellationToken) => _added.WaitAsync(cancellationToken);

    private IEnumerable<ApiKey> FindKeys(ImmutableHashSet<string> ids) =>
        consensus.State.Access.Current.Keys.Where(key => ids.Contains(key.FirstId));
}
