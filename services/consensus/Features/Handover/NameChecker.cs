using Cluster.Consensus.Copies;
using Cluster.Consensus.Pinning;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Handover;

/// <summary>The names that both users of a handover have. Each list has the first <see cref="NameChecker.MaxNames"/>.</summary>
/// <param name="Folders">The giver's names that mean a folder for one of the two. They prevent the handover.</param>
/// <param name="Files">The giver's other names. Pins may share a name, which then means the newest of them.</param>
internal sealed record SharedNames(List<string> Folders, List<string> Files);

/// <summary>Finds the names that would mean other content after a handover. Thread-safe.</summary>
internal sealed class NameChecker(ClusterBlockReader blocks)
{
    public const int MaxNames = 100;

    private static readonly BlockReadOptions ReadOptions = new() { Timeout = TimeSpan.FromSeconds(10) };

    public async Task<SharedNames> CheckAsync(StateSnapshot snapshot, HandoverTerms terms, CancellationToken cancellationToken)
    {
        var shared = new SharedNames([], []);
        foreach (var page in ListClashes(snapshot, terms, cancellationToken).Chunk(MaxNames))
        {
            var directories = await SelectDirectoriesAsync(page.SelectMany(static clash => clash.Roots), cancellationToken);
            foreach (var (name, isCertain, roots) in page)
            {
                var names = isCertain || roots.Any(directories.Contains) ? shared.Folders : shared.Files;
                if (names.Count < MaxNames && !names.Contains(name))
                    names.Add(name);
            }

            if (shared.Folders.Count == MaxNames)
                break;
        }

        return shared;
    }

    /// <summary>Returns whether an owner has a history or a pin with a name.</summary>
    public static bool IsUsed(StateSnapshot snapshot, FolderKey key) =>
        snapshot.Folders.Find(key) is not null || FolderNames.ListPins(snapshot, key).Any();

    private static IEnumerable<Clash> ListClashes(StateSnapshot snapshot, HandoverTerms terms, CancellationToken cancellationToken)
    {
        var holdings = new Holdings(snapshot, terms);
        var folders = holdings.ListFolders().ToDictionary(static history => history.Key.Name);
        var others = holdings.ListNamedPins().Select(static pin => pin.Options.Name).Where(name => !folders.ContainsKey(name));
        string? last = null;
        foreach (var name in folders.Keys.Concat(others))
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (name != last && FindClash(snapshot, terms, name, folders.GetValueOrDefault(name)) is { } clash)
                yield return clash;
            last = name;
        }
    }

    private static Clash? FindClash(StateSnapshot snapshot, HandoverTerms terms, string name, FolderHistory? history)
    {
        var target = terms.GetTarget(name);
        if (target.Name != name && terms.GetName(target.Name) == target.Name && IsUsed(snapshot, target with { Owner = terms.Giver }))
            return new(name, IsCertain: true, []);
        if (!IsUsed(snapshot, target))
            return null;
        if (history is not null)
            return FolderTransfer.IsBegun(snapshot, terms, history) ? null : new(name, IsCertain: true, []);

        // A CID that the receiver has already adds no pin with this name.
        var arriving = FolderNames.ListPins(snapshot, new(terms.Giver, name))
            .Where(pin => snapshot.Owned.FindNewest(terms.Receiver, pin.Cid) is null)
            .MaxBy(pin => FolderNames.GetOrderTime(snapshot, terms.Giver, pin));
        if (arriving is null)
            return null;
        if (snapshot.Folders.Find(target) is not null)
            return new(name, IsCertain: true, []);
        Cid[] roots = [arriving.Cid, FolderNames.FindNewestPin(snapshot, target)!.Cid];
        var isAccepted = terms.Renames.GetValueOrDefault(name) == name;
        return new(name, IsCertain: false, isAccepted ? [] : Array.FindAll(roots, root => snapshot.Find(root) is not null));
    }

    private static bool MayBeDirectory(Cid root, BlockRead read)
    {
        try
        {
            return read.Outcome != BlockOutcome.Found || FileNode.Parse(root, read.Data.ToByteArray()) is { IsDirectory: true };
        }
        catch (IpldDecodeException)
        {
            // Any block can be pinned, and one that is not UnixFS cannot be changed as a folder.
            return false;
        }
    }

    /// <summary>A directory is a folder before its first change too, and only its root tells. One that cannot be read counts.</summary>
    private async Task<HashSet<Cid>> SelectDirectoriesAsync(IEnumerable<Cid> roots, CancellationToken cancellationToken)
    {
        var nodes = roots.Where(static root => root.Codec == Multicodec.DagPb).Distinct();
        WantedBlock[] wanted = [.. nodes.Select(static root => new WantedBlock(root, root))];
        var directories = new HashSet<Cid>();
        if (wanted.Length == 0)
            return directories;
        await foreach (var reads in blocks.ReadAsync(wanted, ReadOptions, cancellationToken))
            directories.UnionWith(reads.Where(read => MayBeDirectory(wanted[read.Index].Cid, read)).Select(read => wanted[read.Index].Cid));
        return directories;
    }

    /// <summary>A name of the giver that is taken.</summary>
    /// <param name="Name">The name.</param>
    /// <param name="IsCertain">Whether the pinset alone shows that it must be refused.</param>
    /// <param name="Roots">Otherwise, the contents that it means for the two users.</param>
    private sealed record Clash(string Name, bool IsCertain, Cid[] Roots);
}
