using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cluster.Hosting.Stores;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Deletion;

/// <summary>The steps of a collection by the peer, as requests to Kubo and operations on its files. Thread-safe.</summary>
/// <param name="client">Must have a <see cref="KuboOptions.Signature"/>, or its own fetches void every batch.</param>
/// <param name="folder">The blocks.</param>
/// <param name="trash">The trash among them.</param>
internal sealed class OwnKubo(KuboClient client, BlockFolder folder, BlockTrash trash) : IOwnKubo
{
    /// <summary>Kubo stores no block with a longer digest, whose file name might be too long.</summary>
    private const int MaxDigestLength = 128;

    private static readonly Cid AnyContent = Cid.CreateV1(Multicodec.Raw, Multihash.Create(MultihashCode.Identity, []));

    // Kubo skips hidden directories and links too. A directory that cannot be read, such as lost+found, has none of its blocks.
    private static readonly EnumerationOptions Shards = new() { AttributesToSkip = FileAttributes.Hidden | FileAttributes.ReparsePoint };
    private static readonly EnumerationOptions Files = new() { AttributesToSkip = 0 };

    public async Task<string?> FindObstacleAsync(CancellationToken cancellationToken)
    {
        var experiments = JsonNode.Parse(await client.ConfigKeyAsync("Experimental", cancellationToken));
        if (experiments?["FilestoreEnabled"]?.ToString() == "true" || experiments?["UrlstoreEnabled"]?.ToString() == "true")
            return "Kubo has a filestore, whose entries only Kubo can remove";

        // Writes through a mount do not appear in the log of requests.
        if (KuboMounts.Find(await File.ReadAllLinesAsync("/proc/self/mounts", cancellationToken)) is { } mount)
            return $"Kubo may have the FUSE mount {mount}";
        return await ProbeAsync(cancellationToken);
    }

    public async IAsyncEnumerable<KuboPin> ListPinsAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var pin in client.ListPinsAsync("recursive", cancellationToken))
            yield return pin with { Kind = KuboPinStatus.Recursive };
        await foreach (var pin in client.ListPinsAsync("direct", cancellationToken))
            yield return pin with { Kind = KuboPinStatus.Direct };

        // A shutdown of Kubo ends a listing early without an error, and its log of requests still answers. This request then fails.
        await client.CheckPinAsync(AnyContent, direct: false, cancellationToken);
    }

    public Task<Cid> GetFilesRootAsync(CancellationToken cancellationToken) => client.GetFilesRootAsync(cancellationToken);

    public Task<IReadOnlyList<KuboRequest>> ListRequestsAsync(CancellationToken cancellationToken) =>
        client.ListRequestsAsync(cancellationToken);

    public Task KeepRequestsAsync(TimeSpan time, CancellationToken cancellationToken) => client.KeepRequestsAsync(time, cancellationToken);

    public IEnumerable<IReadOnlyList<Multihash>> ListFiles()
    {
        foreach (var shard in Directory.GetDirectories(folder.Root, "*", Shards))
        {
            List<Multihash> hashes = [];
            foreach (var path in Directory.EnumerateFiles(shard, "*", Files))
            {
                if (BlockFolder.TryParseFileName(Path.GetFileName(path.AsSpan()), out var hash))
                    hashes.Add(hash);
            }

            yield return hashes;
        }
    }

    // File.Exists would also take an error of the disk for a missing file, and the blocks below that node for garbage.
    public bool HasFile(Multihash hash) =>
        hash is { Code: not MultihashCode.Identity, Digest.Length: <= MaxDigestLength }
        && (int)new FileInfo(folder.GetPath(hash)).Attributes != -1;

    public byte[]? ReadFile(Multihash hash) => HasFile(hash) ? File.ReadAllBytes(folder.GetPath(hash)) : null;

    public bool TryMoveToTrash(Multihash hash) => trash.TryMove(hash);

    public void Restore(Multihash hash) => trash.Restore(hash);

    public void RestoreAll() => trash.RestoreAll();

    public IReadOnlyList<Multihash> DeleteFromTrash(IReadOnlyCollection<Multihash> hashes) => trash.Delete(hashes);

    /// <summary>
    /// With its cache of keys on, Kubo acknowledges a block whose file is gone. Its configuration proves nothing, because it is read only
    /// at the start. The probe also shows that this is the directory of the Kubo that answers, and that files can be renamed in it.
    /// </summary>
    private async Task<string?> ProbeAsync(CancellationToken cancellationToken)
    {
        var data = RandomNumberGenerator.GetBytes(32);
        var probe = new KuboBlock(CidPrefix.V1.Sum(Multicodec.Raw, data), data);
        var hash = probe.Cid.Multihash;
        trash.Create();
        await client.PutBlockAsync(probe, cancellationToken);
        if (!trash.TryMove(hash))
            return $"Kubo does not store its blocks in {folder.Root}";
        trash.Delete([hash]);

        // The put comes first, because a read that fails corrects the cache.
        await client.PutBlockAsync(probe, cancellationToken);
        if (!trash.TryMove(hash))
            return "Kubo does not write a block again whose file is gone, probably because Datastore.BlockKeyCacheSize is not 0";
        trash.Delete([hash]);
        return (await client.FindMissingBlocksAsync([probe.Cid], cancellationToken)).Count > 0
            ? null
            : "Kubo still finds a block whose file is gone";
    }
}
