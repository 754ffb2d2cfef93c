using Cluster.Consensus.Events;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.Journal;
using Cluster.Pinset.SystemRecords;
using Cluster.Storage;
using Google.Protobuf.WellKnownTypes;
using Event = Cluster.Contracts.Api.V1.Event;

namespace Cluster.Consensus.Sites;

/// <summary>
/// Records an event when a version becomes live or fails. The last recorded state of each version is stored with the event, so a restart
/// neither repeats nor loses one. Not thread-safe.
/// </summary>
internal sealed class SiteObserver(PinStore state, TimeProvider timeProvider) : IWorker
{
    private const byte Live = 1;
    private const byte Failed = 2;

    private static readonly TimeSpan MinDelay = TimeSpan.FromMilliseconds(50);

    /// <summary>A version also fails by waiting too long, which changes no record.</summary>
    private static readonly TimeSpan WaitingInterval = TimeSpan.FromMinutes(1);

    private Dictionary<PinningRequestId, byte>? _recorded;
    private Task _changed = Task.CompletedTask;

    public string Name => "site-events";

    /// <summary>Prefix of: ID of a version → <see cref="Live"/> or <see cref="Failed"/>. See <see cref="ObserverKeys"/>.</summary>
    private static ReadOnlySpan<byte> Prefix => [0x46, (byte)'s'];

    public Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        var (catalog, now) = (state.Sites.Current, timeProvider.GetUtcNow());
        _changed = catalog.WhenReplaced;
        _recorded ??= state.Database.ReadRows(Prefix, int.MaxValue)
            .ToDictionary(static row => PinningRequestId.FromBytes(row.Key), static row => row.Value[0]);
        var (current, entries, hasWaiting) = (new Dictionary<PinningRequestId, byte>(), new List<JournalEntry>(), false);
        using var batch = new WriteBatch();
        foreach (var (site, version) in catalog.Sites.SelectMany(site => catalog.GetVersions(site.Id).Reverse(), ValueTuple.Create))
        {
            var failure = VersionRule.GetFailure(version, now);
            if (failure is null && version.IsWaiting)
            {
                hasWaiting = true;
                continue;
            }

            // A preview changes nothing for the readers of the site.
            if (failure is null && version.IsPreview)
                continue;

            var phase = current[version.Id] = failure is null ? Live : Failed;
            if (_recorded.GetValueOrDefault(version.Id) == phase)
                continue;
            batch.Put(GetKey(version.Id), [phase]);
            entries.Add(Describe(site, version, failure));
        }

        PinningRequestId[] gone = [.. _recorded.Keys.Where(id => !current.ContainsKey(id))];
        Array.ForEach(gone, id => batch.Delete(GetKey(id)));
        if (entries.Count + gone.Length > 0)
            state.Journal.Append(batch, [.. entries]);
        _recorded = current;
        return Task.FromResult((hasWaiting ? Pace.IdleFor(WaitingInterval) : Pace.Idle).NotBefore(MinDelay));
    }

    public Task WaitAsync(CancellationToken cancellationToken) => _changed.WaitAsync(cancellationToken);

    private static JournalEntry Describe(Site site, SiteVersion version, string? failure) => new Event
    {
        Type = failure is null ? EventTypes.SitePublished : EventTypes.SiteFailed,
        Site = site.Name,
        SiteVersion = version.Number,
        Cid = version.Cid.ToString(),
        Author = version.Author,
        AuthorKeyId = version.AuthorKeyId,
        Owner = site.Owner,
        Reason = failure ?? string.Empty,

        // The filter tells the owner from a later namesake by this, and gives readers the time of the entry instead.
        EventTime = version.Created.ToTimestamp(),
    }.ToEntry();

    private static byte[] GetKey(PinningRequestId id)
    {
        byte[] key = [.. Prefix, .. new byte[PinningRequestId.Size]];
        id.Write(key.AsSpan(Prefix.Length));
        return key;
    }
}
