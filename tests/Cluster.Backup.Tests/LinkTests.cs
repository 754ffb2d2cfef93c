using Ipld;

namespace Cluster.Backup.Tests;

/// <summary>Blocks whose links only the IPFS daemon can list.</summary>
public sealed class LinkTests : IDisposable
{
    private const ulong Jose = 0x85;

    private readonly TestLocation _location = new();
    private readonly FakeCluster _cluster = new();

    public void Dispose() => _location.Dispose();

    [Theory]
    [InlineData(Multicodec.DagJson, 1)]
    [InlineData(Multicodec.DagCbor, 1)]
    [InlineData(Multicodec.DagCbor, 0)]
    [InlineData(Jose, 1)]
    [InlineData(Jose, 0)]
    public async Task A_direct_pin_that_becomes_recursive_gets_all_its_blocks(ulong codec, int count)
    {
        Cid[] links = [.. Enumerable.Range(0, count).Select(_ => _cluster.AddFile("below", 2))];
        var root = codec switch
        {
            Multicodec.DagJson => _cluster.AddJson(links),
            Multicodec.DagCbor => _cluster.AddLoose(links),
            _ => _cluster.Add(codec, [1]),
        };
        _cluster.ListedLinks[_cluster.Pin(root, depth: 0)] = links;
        await _location.CreateAsync(_cluster);
        var first = _location.FindPack(root);
        _cluster.Entries.Clear();
        _cluster.Pin(root);
        await _location.CreateAsync(_cluster);

        // The links must survive without the index, and when a copy of the location makes the old pack look newer.
        Array.ForEach(_location.Store.GetNames("index/"), _location.Store.Remove);
        _location.Store[first] = _location.Store[first];
        Assert.Equal(0, (await _location.CreateAsync(_cluster)).AddedBlocks);
        await _location.PruneAsync();
        await _location.AssertRestoresAsync(_cluster);
    }

    [Fact]
    public async Task An_older_backup_without_the_links_fails_a_check_until_the_next_run()
    {
        var root = _cluster.Pin(_cluster.AddJson(_cluster.AddLeaf("below")));
        var faulty = await _location.CreateAsync(_cluster);

        // This leaves what an older release did: the manifest of the recursive pin, and the block as the direct pin has stored it.
        Array.ForEach(_location.Store.GetNames("packs/"), _location.Store.Remove);
        var direct = new FakeCluster();
        direct.Pin(direct.Add(root.Codec, _cluster.Blocks[root.Multihash]), depth: 0);
        await _location.CreateAsync(direct);

        Assert.Equal([1, 0], (await _location.VerifyAsync(readsData: false)).Backups.Select(backup => backup.Failed));
        await _location.CreateAsync(_cluster);
        await _location.AssertRestoresAsync(_cluster, faulty.Id);
    }

    [Fact]
    public async Task A_pin_fails_if_the_cluster_lists_no_links_for_a_block_that_has_some()
    {
        _cluster.ListedLinks.Remove(_cluster.Pin(_cluster.AddJson(_cluster.AddLeaf("below"))));
        Assert.Equal(1, (await _location.CreateAsync(_cluster)).Manifest.Failed);
    }
}
