using Cluster.Consensus.Placement;
using Cluster.Consensus.Replication;
using Cluster.Hosting.Workers;
using Cluster.Pinset.SystemRecords;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using Libp2p.Ipns;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Names;

/// <summary>
/// On the coordinator, hands each valid record to the IPFS daemon when it changes and every four hours, because the DHT forgets records
/// after two days. It also removes the entries of names that no site has any more.
/// </summary>
internal sealed class NameAnnouncer(
    IConsensus consensus, MoveCoordinator coordinator, NameWriter writer, V1.IpnsService.IpnsServiceClient connector, TimeProvider time,
    ILogger logger) : NameWorker(consensus)
{
    /// <summary>Kubo reports success even without peers, so this does not claim that the record is published.</summary>
    public const string Handed = "handed to Kubo";

    private const int MaxConcurrent = 16;

    private static readonly TimeSpan Interval = TimeSpan.FromHours(4);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan PutTimeout = TimeSpan.FromMinutes(2);

    private readonly Dictionary<Cid, Attempt> _attempts = [];

    /// <inheritdoc/>
    public override string Name => "name-announcer";

    /// <inheritdoc/>
    protected override async Task<Pace> StepAsync(SiteCatalog sites, CancellationToken cancellationToken)
    {
        var entries = Names.All.ToLookup(entry => NameRules.IsInUse(entry, sites.FindById(entry.SiteId)));
        if (entries.Count == 0 || !await coordinator.IsLocalAsync(cancellationToken))
        {
            _attempts.Clear();
            return entries.Count == 0 ? Pace.Idle : Pace.IdleFor(TakeoverInterval);
        }

        if (entries.Contains(false))
            await writer.RemoveUnusedAsync(cancellationToken);
        foreach (var unused in entries[false])
            _attempts.Remove(unused.RecordCid);

        // A changed record comes before those that are only repeated.
        var now = time.GetUtcNow();
        var due = entries[true].OfType<SignedName>()
            .Where(name => name.Record.Expiry > now && !(FindAttempt(name)?.Next > now))
            .OrderBy(name => FindAttempt(name) is not null)
            .Take(MaxConcurrent)
            .ToList();
        var attempts = await Task.WhenAll(due.Select(name => HandOverAsync(name, cancellationToken)));
        foreach (var (name, attempt) in due.Zip(attempts))
            _attempts[name.RecordCid] = attempt;
        return due.Count == MaxConcurrent ? Pace.Busy : Pace.IdleFor(TakeoverInterval);
    }

    private Attempt? FindAttempt(SignedName name) =>
        _attempts.TryGetValue(name.RecordCid, out var attempt) && attempt.Record.Bytes.Span.SequenceEqual(name.Record.Bytes.Span)
            ? attempt
            : null;

    private async Task<Attempt> HandOverAsync(SignedName name, CancellationToken cancellationToken)
    {
        var report = Handed;
        try
        {
            using var deadline = new Deadline(PutTimeout, time, cancellationToken);
            var (text, bytes) = (name.Record.Name.ToCidBase36(), ByteString.CopyFrom(name.Record.Bytes.Span));
            await connector.PutNameRecordAsync(new() { Name = text, Record = bytes }, cancellationToken: deadline.Token);
        }
        catch (Exception error) when (error is RpcException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            var reason = NameErrors.Describe(error, PutTimeout);
            NamesLog.NotHanded(logger, name.Record.Name, reason);
            report = $"not handed to Kubo: {reason}";
        }

        // The report of a followed name tells whether it resolves, which matters more.
        if (name.Use == NameUse.Own)
            await writer.ReportAsync(name.SiteId, name.Use, report, cancellationToken);
        return new Attempt(name.Record, time.GetUtcNow() + (report == Handed ? Interval : RetryInterval));
    }

    private sealed record Attempt(IpnsRecord Record, DateTimeOffset Next);
}
