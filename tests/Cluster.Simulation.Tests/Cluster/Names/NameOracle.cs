using Cluster.Pinset.SystemRecords;
using Grpc.Core;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>
/// Keeps each wish apart, although a party has only one pin of a CID. Until a wish ends, its names must read its bytes, and the disks must
/// have its copies. It reads names through the public API, and takes only the order of versions from the pinsets.
/// </summary>
internal sealed class NameOracle(SimCluster cluster)
{
    /// <summary>Expiries have whole seconds.</summary>
    private static readonly TimeSpan ExpiryMargin = TimeSpan.FromSeconds(3);

    /// <summary>Longer than the peers need to fetch further copies.</summary>
    private static readonly TimeSpan MaxFetch = TimeSpan.FromSeconds(45);

    private readonly List<NamedWish> _wishes = [];

    /// <summary>The number of versions that each folder keeps.</summary>
    private readonly Dictionary<FolderKey, int> _limits = [];

    public IEnumerable<NamedWish> Standing => _wishes.Where(IsStanding);

    /// <summary>Returns the CID that a name reads for a party, or else the error.</summary>
    public static async Task<string> ReadAsync(PeerProcess peer, Party party, string name)
    {
        try
        {
            var folders = new Api.FolderService.FolderServiceClient(peer.Channel);
            return (await folders.ResolveNameAsync(new() { Name = name }, party.Headers)).Cid;
        }
        catch (RpcException error)
        {
            return error.Status.Detail;
        }
    }

    public IEnumerable<NamedWish> ListVersion(Party party, string? id) => _wishes.Where(wish => wish.Party == party && wish.Version == id);

    public Terms GetTerms(Party party, string version) => ListVersion(party, version).LastOrDefault()?.Terms ?? Terms.None;

    /// <summary>Adds the wish for a labelled pin. Its label, if it has got one, is no longer that of any other wish.</summary>
    public void AddLabel(NamedWish wish)
    {
        foreach (var other in ListVersion(wish.Party, id: null).Where(other => other.Name == wish.Name || other.Content == wish.Content))
            other.Name = wish.Name is null ? other.Name : null;
        _wishes.Add(wish);
    }

    public void AddVersion(NamedWish wish)
    {
        ForgetHead(wish.Party, wish.Folder!);
        _wishes.Add(wish);
    }

    /// <summary>Notes that the name of a folder may select another version than the last one that was acknowledged.</summary>
    public void ForgetHead(Party party, string folder)
    {
        foreach (var wish in _wishes.Where(wish => wish.Party == party && wish.Folder == folder))
            wish.Name = null;
    }

    /// <summary>Notes a <c>pin add</c>, which alone may weaken the pin that all wishes of its party for a content share.</summary>
    public void Weaken(Party party, Content content, Terms terms)
    {
        foreach (var wish in _wishes.Where(wish => wish.Party == party && wish.Content == content))
            wish.Terms = Terms.Min(wish.Terms, terms);
    }

    public void SetLimit(FolderKey folder, int versions) => _limits[folder] = versions;

    /// <summary>Lists the wishes that a <c>pin rm</c> may end if its party means one of them, and does not force it.</summary>
    public List<NamedWish> ListMeant(NamedWish meant) =>
    [
        .. Standing.Where(wish => wish.Party == meant.Party && wish.Content == meant.Content && wish.Folder == meant.Folder
            && (wish.Version == meant.Version || !IsHead(wish))),
    ];

    /// <summary>Checks that the names of all standing wishes read their bytes through a peer.</summary>
    public async Task CheckNamesAsync(PeerProcess peer)
    {
        EndSurplus();
        foreach (var wish in Standing.ToList())
        {
            string?[] names = [wish.Name, wish.Folder is null ? null : $"{wish.Folder}@{wish.Version}"];
            foreach (var name in names.OfType<string>())
            {
                if (await ReadAsync(peer, wish.Party, name) is var read && read != wish.Content.CidText && IsStanding(wish))
                    Fail(41, wish, $"\"{name}\" reads {Describe(read)} through {peer.Machine}");
            }

            if (!peer.Consensus.State.Contains(wish.Content.Root.Cid) && IsStanding(wish))
                Fail(41, wish, $"{peer.Machine} does not list it");
        }
    }

    /// <summary>Checks that every standing wish has a copy, and gets all of them soon while no fault lasts.</summary>
    public void CheckCopies(bool hasFault)
    {
        EndSurplus();
        foreach (var wish in Standing)
        {
            var copies = cluster.Oracle.CountCopies(wish.Content);
            wish.LacksCopiesSince = copies >= wish.Terms.Copies || hasFault ? null : wish.LacksCopiesSince ?? cluster.Scheduler.Now;
            if (cluster.Scheduler.Now - wish.LacksCopiesSince > MaxFetch || !cluster.Machines.Exists(HasBytes))
                Fail(42, wish, $"the disks have {copies}");

            bool HasBytes(Machine machine) => wish.Content.Blocks.All(machine.Repo.HasWhole);
        }
    }

    private bool IsStanding(NamedWish wish) => !wish.HasEnded && cluster.Scheduler.Now + ExpiryMargin < wish.Terms.Until;

    /// <summary>Lists the versions of a wish's folder that any peer has.</summary>
    private List<FolderVersion> ListRecords(NamedWish wish) =>
    [
        .. cluster.Machines.Select(machine => machine.Replica!.State.Folders.Current.Find(new(wish.Party.Owner, wish.Folder!)))
            .OfType<FolderHistory>().SelectMany(history => history.Versions).DistinctBy(version => version.Id),
    ];

    private bool IsHead(NamedWish wish) => !ListRecords(wish).Exists(version => version.Parents.Contains(wish.Version));

    /// <summary>Ends the wishes for versions that have so many newer ones that a limit may end them.</summary>
    private void EndSurplus()
    {
        foreach (var wish in Standing.Where(wish => wish is { Folder: not null, IsKept: false } && !IsHead(wish)))
        {
            var records = ListRecords(wish);
            var number = records.Single(version => version.Id == wish.Version).Number;
            var limit = _limits.GetValueOrDefault(new(wish.Party.Owner, wish.Folder!), int.MaxValue);
            wish.HasEnded = records.Count(version => version.Number >= number) > limit;
            if (wish.HasEnded)
                cluster.Count("versions beyond a limit");
        }
    }

    private string Describe(string read) => cluster.AllContents.FirstOrDefault(each => each.CidText == read)?.ToString() ?? $"\"{read}\"";

    private void Fail(int check, NamedWish wish, string fault) =>
        cluster.Fail($"check {check}: {wish.Party} wants {wish}, but {fault}", wish.Content);
}
