using Cluster.Consensus.Pinning;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Ipld;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Compares what the clients of one folder were told with the bytes of its heads on the disks.</summary>
internal sealed class FolderOracle(SimCluster cluster, FolderKey key)
{
    /// <summary>The texts that each path may have, where null stands for its absence.</summary>
    private readonly Dictionary<string, HashSet<string?>> _allowed = [];

    /// <summary>All texts that each path has had. A merge may keep any of them in a conflict.</summary>
    private readonly Dictionary<string, HashSet<string?>> _sent = [];

    private readonly List<string> _versions = [];
    private int _openMerges;

    public FolderKey Key => key;

    private Pinset.PinStore State => cluster.Machines[0].Process!.Consensus.State;

    private FolderHistory History => State.Folders.Current.Find(key) ?? new(key);

    public void OnAdded(Content content)
    {
        foreach (var (path, text) in ReadFiles(content))
            _allowed[path] = [text];
    }

    public void OnSent(string path, string? text)
    {
        _allowed.TryAdd(path, [null]);
        _sent.TryAdd(path, []);
        _allowed[path].Add(text);
        _sent[path].Add(text);
    }

    public void OnAcknowledged(string path, string? text, Api.ChangeFolderResponse response)
    {
        OnAcknowledged(path, text, response.Cid);
        _versions.Add(response.Version.Id);
    }

    public void OnAcknowledged(string path, string? text, string root)
    {
        var content = cluster.FindContent(Cid.Parse(root).ToByteString());
        var hasCopy = cluster.Machines.Exists(machine => content.Blocks.All(machine.Repo.HasWhole));
        if (ReadFiles(content).GetValueOrDefault(path) != text || !hasCopy)
            cluster.Fail($"check 34: the acknowledged {content} of {this} lacks the change of {path}, or has no copy");
        _allowed[path] = [text];
    }

    public void BeginMerge() => _openMerges++;

    public void OnMerged(Api.MergeFolderResponse response)
    {
        _openMerges--;
        foreach (var path in response.Conflicts)
        {
            if (_sent.GetValueOrDefault(path) is not { Count: > 1 } texts)
                cluster.Fail($"check 34: a merge of {this} lists {path} as a conflict, which only one change has touched");
            else
                _allowed[path].UnionWith(texts.OfType<string>());
        }
    }

    /// <summary>Checks at rest that all peers have the same heads, which are whole and have every acknowledged change.</summary>
    public void CheckHeads(bool mayDiverge)
    {
        var heads = History.Heads;
        if (cluster.Machines.Exists(machine => machine.Process!.Consensus.State.Folders.Current.Find(key)?.Heads.SetEquals(heads) != true))
            cluster.Fail($"check 34: the peers have different heads of {this}");
        if (_versions.Find(id => History.FindById(id) is null) is { } lost)
            cluster.Fail($"check 34: the acknowledged version {lost} of {this} has no record");
        if (heads.Count > 1 && !mayDiverge)
            cluster.Fail($"check 34: {this} has {heads.Count} heads");

        var contents = heads.Select(head => cluster.FindContent(head.Cid.ToByteString())).ToList();
        var haveCopies = contents.TrueForAll(content => cluster.Machines.Exists(machine => machine.Repo.Keeps(content)));
        if (heads.Any(head => FindClaim(head) is null) || !haveCopies)
            cluster.Fail($"check 34: a head of {this} is unpinned, or has no copy");
        var files = contents.ConvertAll(ReadFiles);
        foreach (var (path, allowed) in _allowed)
        {
            // A merge that has failed may have been committed, and has then not told its conflicts.
            var texts = _openMerges > 0 && _sent.GetValueOrDefault(path) is { Count: > 1 } sent
                ? allowed.Union(sent.OfType<string>())
                : allowed;
            if (!files.Exists(each => texts.Contains(each.GetValueOrDefault(path))))
                cluster.Fail($"check 34: no head of {this} has the last acknowledged change of {path}");
        }
    }

    public void CheckOptions(GoTime expiry, Machine forbidden)
    {
        var head = History.Heads[0];
        if (FindClaim(head)?.Options.ExpireAt != expiry)
            cluster.Fail($"check 35: the head of {this} has lost its expiry");
        if (History.Versions.SelectMany(version => cluster.FindContent(version.Cid.ToByteString()).Blocks).Any(forbidden.Repo.Has))
            cluster.Fail($"check 35: {forbidden} has a block of {this}, which its rule forbids");
    }

    /// <summary>Checks after the expiry of the folder that no peer has its head pinned.</summary>
    public void CheckExpired()
    {
        var head = History.Heads[0];
        if (cluster.Machines.Exists(machine => machine.Process!.Consensus.State.Contains(head.Cid)))
            cluster.Fail($"check 35: the head of {this} has outlasted its expiry");
    }

    /// <summary>
    /// Lists the pinned versions with a text that an acknowledged change has replaced on every peer. No text is sent twice, so no later
    /// version can have the CID of one of these, and with it an expiry that was meant for the old one.
    /// </summary>
    public IEnumerable<FolderVersion> ListOutdated()
    {
        if (cluster.Machines.Exists(static machine => machine.Process is null))
            return [];
        var heads = cluster.Machines.SelectMany(machine => machine.Process!.Consensus.State.Folders.Current.Find(key)?.Heads ?? [])
            .Select(ReadFiles).ToList();
        return History.Versions.Where(version => FindClaim(version) is not null && ReadFiles(version).Any(IsReplaced));

        bool IsReplaced(KeyValuePair<string, string> file) =>
            !_allowed[file.Key].Contains(file.Value) && !heads.Exists(head => head.Contains(file));
    }

    public void CheckLimit(int kept)
    {
        var pinned = History.Versions.Where(version => !version.IsDropped && FindClaim(version) is not null);
        if (pinned.Skip(kept).Any(static version => !version.IsKept))
            cluster.Fail($"check 35: {this} keeps more than {kept} versions");
    }

    public override string ToString() => $"{key.Name} of {(key.Owner.Length > 0 ? key.Owner : "the administrator")}";

    private Pin? FindClaim(FolderVersion version)
    {
        using var snapshot = State.CreateSnapshot();
        return FolderNames.FindClaim(snapshot, version);
    }

    private Dictionary<string, string> ReadFiles(FolderVersion version) => ReadFiles(cluster.FindContent(version.Cid.ToByteString()));

    private Dictionary<string, string> ReadFiles(Content content) => DagPbNode.Decode(content.Root.Bytes.ToByteArray()).Links
        .ToDictionary(static link => link.Name, link => cluster.FindBlock(link.Cid).Bytes.ToStringUtf8());
}
