using Cluster.Model;
using Ipld;
using Libp2p;
using Libp2p.Ipns;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The entries of the sites' names, in memory: there are four for each site at most. Thread-safe.</summary>
public sealed class NameState
{
    private volatile Dictionary<Cid, NameEntry> _entries = [];
    private volatile ILookup<PeerId, SignedName> _byName = Array.Empty<SignedName>().ToLookup(static signed => signed.Record.Name);
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>All entries, including those whose site has been removed or has lost the name.</summary>
    public IReadOnlyCollection<NameEntry> All => _entries.Values;

    /// <summary>A task that completes at the next change.</summary>
    public Task WhenChanged => Volatile.Read(ref _changed).Task;

    public IpnsRecord? FindRecord(Guid site, NameUse use) =>
        (_entries.GetValueOrDefault(NameEntryCodec.GetSignedCid(site, use)) as SignedName)?.Record;

    /// <summary>Returns whether the record of a site's own name comes from a backup, and has not been signed again.</summary>
    public bool IsRestored(Guid site) =>
        _entries.GetValueOrDefault(NameEntryCodec.GetSignedCid(site, NameUse.Own)) is SignedName { IsRestored: true };

    public string? FindReport(Guid site, NameUse use) =>
        (_entries.GetValueOrDefault(NameEntryCodec.GetReportCid(site, use)) as NameReport)?.Text;

    /// <summary>Returns the records of a name. There are several if more than one site follows it.</summary>
    public IEnumerable<SignedName> FindByName(PeerId name) => _byName[name];

    internal void Load(IReadOnlyList<Pin> records)
    {
        var entries = records.Select(pin => FindUnchanged(pin) ?? NameEntryCodec.Read(pin)).OfType<NameEntry>().ToList();
        _entries = entries.ToDictionary(static entry => entry.RecordCid);
        _byName = entries.OfType<SignedName>().ToLookup(static signed => signed.Record.Name);
        Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
    }

    /// <summary>Saves verifying the signatures of all sites when one of them changes.</summary>
    private SignedName? FindUnchanged(Pin pin) => _entries.GetValueOrDefault(pin.Cid) is SignedName known
        && known.IsRestored == NameEntryCodec.IsRestored(pin)
        && Convert.ToBase64String(known.Record.Bytes.Span) == SystemRecordCodec.ReadText(pin, "record") ? known : null;
}
