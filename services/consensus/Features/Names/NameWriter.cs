using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Names;

/// <summary>Commits the entries of names. Thread-safe.</summary>
internal sealed class NameWriter(IConsensus consensus, TimeProvider time)
{
    private const int MaxReportLength = 400;

    public Task PutAsync(IEnumerable<SignedName> names, CancellationToken cancellationToken) =>
        CommitAsync([.. names.Select(name => StateOperation.Put(name.ToPin(GoTime.Now(time))))], cancellationToken);

    public Task RemoveAsync(IEnumerable<NameEntry> entries, CancellationToken cancellationToken) =>
        CommitAsync([.. entries.Select(static entry => StateOperation.Remove(entry.RecordCid))], cancellationToken);

    /// <summary>Stores a report unless it is the same as the last one, so that a cluster at rest writes nothing.</summary>
    public Task ReportAsync(Guid site, NameUse use, string text, CancellationToken cancellationToken)
    {
        var line = string.Concat(text.ReplaceLineEndings(" ").EnumerateRunes().Take(MaxReportLength));
        return consensus.State.Names.FindReport(site, use) == line
            ? Task.CompletedTask
            : CommitAsync([StateOperation.Put(new NameReport(site, use, line).ToPin(GoTime.Now(time)))], cancellationToken);
    }

    private async Task CommitAsync(StateOperation[] operations, CancellationToken cancellationToken)
    {
        if (operations.Length > 0)
            await consensus.CommitAsync(operations, cancellationToken);
    }
}
