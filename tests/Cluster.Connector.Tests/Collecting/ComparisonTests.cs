using Cluster.Contracts;
using Ipld;

namespace Cluster.Connector.Tests.Collecting;

/// <summary>Compares the peer's collection with Kubo's own. Each gets the same files, which a test puts back in between.</summary>
public sealed class ComparisonTests
{
    public static TheoryData<int> ManySeeds => [.. Enumerable.Range(2, 20)];

    [KuboFact]
    public Task The_peer_leaves_the_same_files_as_Kubo() => CompareAsync(seed: 1);

    [KuboTheory, MemberData(nameof(ManySeeds)), Trait("Category", "Long")]
    public Task The_peer_leaves_the_same_files_as_Kubo_in_many_repositories(int seed) => CompareAsync(seed);

    private static async Task CompareAsync(int seed)
    {
        await using var peer = await CollectorFixture.StartAsync();
        var repository = new RandomRepository(peer, new Random(seed));
        await repository.FillAsync();

        // Kubo stores the cached nodes of its file system when it is asked for the root.
        await peer.Client.GetFilesRootAsync(CancellationToken.None);
        var all = peer.Files.ToDictionary(static hash => hash, hash => File.ReadAllBytes(peer.Folder.GetPath(hash)));
        Assert.True(await peer.CollectByKuboAsync());
        HashSet<Multihash> kept = [.. peer.Files.Where(all.ContainsKey)];
        Assert.InRange(kept.Count, 20, all.Count - 20);

        // The first round reads the blocks, and the second takes their links from the table.
        peer.Table.Forget(all.Keys);
        for (var round = 0; round < 2; round++)
        {
            PutBack();
            var removed = await peer.CollectWellAsync();
            Assert.Equal(kept, peer.Files);
            Assert.Equal([.. all.Keys.Except(kept)], removed.Where(all.ContainsKey).ToHashSet());
        }

        var lost = repository.PinnedNodes[seed % repository.PinnedNodes.Count];
        PutBack();
        File.Delete(peer.Folder.GetPath(lost.Multihash));
        await peer.CollectWellAsync();
        Assert.Equal([.. kept.Where(hash => hash != lost.Multihash)], peer.Files);

        // Without its row, the links of that node are unknown.
        peer.Table.Forget([lost.Multihash]);
        foreach (var damage in (Action<string>[])[File.Delete, static path => File.WriteAllText(path, "rot")])
        {
            PutBack();
            damage(peer.Folder.GetPath(lost.Multihash));
            var before = peer.Files;
            var responses = await peer.CollectAsync();
            Assert.Equal(before, peer.Files);
            Assert.Equal(lost, Assert.Single(responses!.SelectMany(static response => response.UnreadableBlocks)).ToCid());
            Assert.False(await peer.CollectByKuboAsync());
        }

        void PutBack()
        {
            foreach (var (hash, bytes) in all)
                File.WriteAllBytes(peer.Folder.GetPath(hash), bytes);
        }
    }
}
