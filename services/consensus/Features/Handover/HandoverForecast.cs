using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Handover;

/// <summary>The amount that a handover moves, and its effect on the receiver's quota. It only reads the snapshot.</summary>
internal sealed class HandoverForecast
{
    private readonly StateSnapshot _snapshot;
    private readonly HandoverTerms _terms;

    private HandoverForecast(StateSnapshot snapshot, HandoverTerms terms)
    {
        _snapshot = snapshot;
        _terms = terms;
        Usage = snapshot.Owned.GetUsage(terms.Receiver);
    }

    public long Pins { get; private set; }

    /// <summary>The number of those pins whose CID the receiver has too.</summary>
    public long SharedPins { get; private set; }

    public int Folders { get; private set; }

    public List<string> Sites { get; } = [];

    /// <summary>The highest factors of the pins and the sites.</summary>
    public ReplicationFactors Replication { get; private set; }

    /// <summary>The receiver's usage afterwards. The bytes can turn out lower, if versions of the two users share blocks.</summary>
    public OwnerUsage Usage { get; private set; }

    public static HandoverForecast Create(
        StateSnapshot snapshot, SiteCatalog sites, HandoverTerms terms, CancellationToken cancellationToken)
    {
        var holdings = new Holdings(snapshot, terms);
        var forecast = new HandoverForecast(snapshot, terms) { Folders = holdings.ListFolders().Count() };
        var hidden = holdings.ListReplaced().ToList();
        foreach (var (site, versions) in holdings.ListSites(sites))
        {
            forecast.Sites.Add(site.Name);
            forecast.Replication = StrengtheningRule.Max(forecast.Replication, site.Replication);
            hidden.AddRange(versions);
        }

        // Each content is charged once, however many requests keep it.
        var uncharged = hidden.Select(static request => request.HeldCid).ToHashSet();
        foreach (var pin in holdings.ListPins())
        {
            cancellationToken.ThrowIfCancellationRequested();
            uncharged.Remove(pin.Cid);
            forecast.AddPins(pin.Cid, holdings.GetGiven(pin.Cid));
            forecast.AddCharge(pin.Cid);
        }

        foreach (var content in uncharged)
            forecast.AddCharge(content);
        return forecast;
    }

    private void AddPins(Cid content, PinningRequest[] given)
    {
        var isShared = _snapshot.Owned.FindNewest(_terms.Receiver, content) is not null;
        Pins += given.Length;
        SharedPins += isShared ? given.Length : 0;
        Usage = Usage.Add(isShared && !_terms.KeepsBoth ? 0 : given.Length, 0);
        Replication = given.Select(static request => request.Replication).Aggregate(Replication, StrengtheningRule.Max);
    }

    private void AddCharge(Cid content)
    {
        var given = _snapshot.Owned.GetCharge(_terms.Giver, content);
        var own = _snapshot.Owned.GetCharge(_terms.Receiver, content);
        Usage = Usage.Add(0, own.Requests == 0 ? given.Bytes : Math.Max(0, given.WholeBytes - own.WholeBytes));
    }
}
