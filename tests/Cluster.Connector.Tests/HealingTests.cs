using System.Diagnostics.Metrics;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cluster.Connector.Blocks;
using Cluster.Connector.BlockStores;
using Cluster.Connector.Healing;
using Cluster.Connector.HostedServices;
using Cluster.Connector.Reading;
using Cluster.Connector.Space;
using Cluster.Connector.Uploads;
using Cluster.Contracts;
using Cluster.Testing.LocalIpfs;
using Ipld;
using KuboRpc;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Connector.Tests;

/// <summary>Verification and healing beside Kubo, whose block files are damaged.</summary>
public sealed class HealingTests(IpfsDaemonFixture ipfs) : IClassFixture<IpfsDaemonFixture>, IAsyncLifetime
{
    private static readonly HttpClient Http = new();
    private static readonly Meter Meter = new("healing tests");

    private readonly string _folder = Directory.CreateTempSubdirectory("healing-").FullName;
    private readonly Dictionary<Cid, byte[]> _blocks = [];
    private readonly HashSet<Cid> _withoutSource = [];
    private readonly FetchGate _fetches = new();
    private readonly UploadTracker _uploads = new(TimeProvider.System);
    private KuboClient _kubo = null!;
    private KuboBlockRepository _repository = null!;
    private KeeperFixture _parts = null!;
    private PinSuspender _pins = null!;

    public ValueTask InitializeAsync()
    {
        Start();
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        await RemoveAllPinsAsync();
        await _kubo.DisposeAsync();
        _parts.Blocks.Table.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [KuboTheory]
    [InlineData("deleted", Multicodec.DagPb)]
    [InlineData("changed", Multicodec.DagPb)]
    [InlineData("emptied", Multicodec.DagPb)]
    [InlineData("changed", Multicodec.DagCbor)]
    public async Task Damage_at_every_level_is_named_and_healed(string how, ulong codec)
    {
        var leaf = await PutAsync(Multicodec.Raw);
        var node = await PutAsync(codec, leaf);
        var root = await PinAsync(codec, node, await PutAsync(Multicodec.Raw));
        foreach (var block in new[] { leaf, node, root })
        {
            Damage(block, how);
            Assert.StartsWith($"block {block} ", await FindDamageAsync(root));
        }

        Assert.Equal((null, 3), await HealAsync(root));
        await AssertWholeAsync(root);
    }

    [KuboFact]
    public async Task The_size_of_an_exported_copy_is_that_of_its_blocks()
    {
        var leaf = await PutAsync(Multicodec.Raw);
        var root = await PutAsync(Multicodec.DagPb, leaf);
        var verifier = KeeperFixture.CreateVerifier(_kubo, _repository, _pins, Meter);
        var whole = await verifier.VerifyAsync(root, direct: false, throttled: false, default);
        Assert.Equal(("", _blocks[root].Length + _blocks[leaf].Length), (whole.Damage, (int)whole.Bytes));
    }

    [KuboTheory]
    [InlineData("deleted", Multicodec.Raw)]
    [InlineData("changed", Multicodec.DagPb)]
    [InlineData("emptied", Multicodec.DagPb)]
    public async Task Large_blocks_are_counted_once_and_their_damage_is_found(string how, ulong codec)
    {
        var data = DagPbNode.Encode([], RandomNumberGenerator.GetBytes(200_000));
        List<KuboBlock> blocks = [new(CidPrefix.V1.Sum(codec, data), data)];
        while (blocks.Count < 3)
        {
            data = DagPbNode.Encode([new(blocks[^1].Cid, "a", 200_000), new(blocks[^1].Cid, "b", 200_000)], null);
            blocks.Add(new(CidPrefix.V1.Sum(Multicodec.DagPb, data), data));
        }

        await Task.WhenAll(blocks.Select(block => _kubo.PutBlockAsync(block, default)));
        var verifier = KeeperFixture.CreateVerifier(_kubo, _repository, _pins, Meter);
        var whole = await verifier.VerifyAsync(blocks[^1].Cid, direct: false, throttled: false, default);
        Assert.Equal(("", blocks.Sum(block => block.Data.Length)), (whole.Damage, (int)whole.Bytes));
        Damage(blocks[0].Cid, how);
        Assert.StartsWith($"block {blocks[0].Cid} ", await FindDamageAsync(blocks[^1].Cid));
        await _kubo.RepoGcAsync().ToListAsync();
    }

    [KuboTheory]
    [InlineData("deleted", Multicodec.DagPb)]
    [InlineData("changed", Multicodec.DagCbor)]
    public async Task A_deep_log_is_counted_once_and_damage_at_its_end_is_found(string how, ulong codec)
    {
        List<Cid> log = [await PutAsync(Multicodec.Raw)];
        while (log.Count < 520)
            log.Add(await PutAsync(codec, [.. log.TakeLast(2).Reverse()]));
        var verifier = KeeperFixture.CreateVerifier(_kubo, _repository, _pins, Meter);

        var whole = await verifier.VerifyAsync(log[^1], direct: false, throttled: false, default);

        Assert.Equal(("", log.Sum(cid => _blocks[cid].Length)), (whole.Damage, (int)whole.Bytes));
        Assert.Equal((long)whole.Bytes, whole.ReadBytes);
        Damage(log[0], how);
        Assert.StartsWith($"block {log[0]} ", await FindDamageAsync(log[^1]));
        await _kubo.RepoGcAsync().ToListAsync();
    }

    [KuboFact]
    public async Task All_pins_of_a_shared_block_return_with_their_kinds_and_names()
    {
        var shared = await PutAsync(Multicodec.Raw);
        var other = await PutAsync(Multicodec.DagPb);
        Cid[] roots = [await PinAsync(Multicodec.DagPb, shared), await PinAsync(Multicodec.DagCbor, shared, other)];
        await _kubo.PinAsync(new KuboPinRequest { Cid = shared, MaxDepth = 0, Name = "by hand" });
        Damage(shared, "changed");
        Damage(other, "emptied");
        Assert.Equal((null, 2), await HealAsync(roots[0]));
        await AssertWholeAsync(roots);
        Assert.Equal("by hand", await _kubo.GetPinNameAsync(shared, direct: true));
    }

    [KuboTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task No_block_is_deleted_without_a_good_source(bool unpinDisabled)
    {
        await _kubo.DisposeAsync();
        Start(unpinDisabled);

        // Kubo cannot walk either pin, so it removes no single block.
        Cid[] nodes = [await PutAsync(Multicodec.DagPb), await PutAsync(Multicodec.DagPb)];
        Cid[] roots = [await PinAsync(Multicodec.DagPb, nodes[0]), await PinAsync(Multicodec.DagPb, nodes[1])];
        Array.ForEach(nodes, node => Damage(node, "changed"));
        _withoutSource.Add(nodes[1]);
        Assert.Equal(($"no reachable peer has a good copy of block {nodes[1]}", 0), await HealAsync(roots[1]));
        Assert.Contains("can only delete all of its corrupt blocks", (await HealAsync(roots[0])).Obstacle);
        Assert.Equal("rotten", await File.ReadAllTextAsync(GetFile(nodes[1])));
        Assert.Equal(unpinDisabled, _pins.Pins.Count == 0);
        _withoutSource.Clear();
        Assert.Null((await HealAsync(roots[0])).Obstacle);
        await AssertWholeAsync(roots);
    }

    [KuboFact]
    public async Task A_suspended_pin_survives_garbage_collection_and_a_restart()
    {
        var leaf = await PutAsync(Multicodec.Raw);
        var node = await PutAsync(Multicodec.DagCbor, leaf);
        var root = await PinAsync(Multicodec.DagCbor, node, await PutAsync(Multicodec.Raw));
        _withoutSource.UnionWith(_blocks.Keys.Where(cid => cid != node));
        Damage(node, "changed");
        Assert.Null(await new BlockReplacer(_repository, _pins, FetchAsync).ReplaceAsync(root, [new(node, _blocks[node])], default));

        // As after a crash between the removal of the node and its put.
        Assert.Empty(await _kubo.RemoveBlocksAsync([node]));
        Assert.All(await _kubo.RepoGcAsync().ToListAsync(), item => Assert.Empty(item.Error));
        await _kubo.DisposeAsync();
        Start();
        Assert.Equal((null, 1), await HealAsync(Assert.Single(_pins.Pins).Cid));
        await AssertWholeAsync(root);
    }

    [KuboFact]
    public async Task Healing_does_not_wait_for_a_running_fetch_which_goes_on_afterwards()
    {
        var leaf = await PutAsync(Multicodec.Raw);
        var root = await PinAsync(Multicodec.DagPb, leaf);
        var (slow, late, fetching) = await StartFetchAsync(CreateKeeper());
        Damage(leaf, "changed");

        Assert.Equal((null, 1), await HealAsync(root).WaitAsync(TimeSpan.FromMinutes(1)));

        await FinishFetchAsync(late, fetching);
        await AssertWholeAsync(root, slow);
    }

    [KuboFact]
    public async Task Healing_waits_for_an_open_upload_without_holding_up_pins()
    {
        var leaf = await PutAsync(Multicodec.Raw);
        var root = await PinAsync(Multicodec.DagPb, leaf);
        Damage(leaf, "changed");
        Task<IReadOnlyList<(Cid Block, Cid? Pin)>> removing;
        using (await _uploads.BeginAsync(default))
        {
            removing = _repository.RemoveAsync([new(leaf, _blocks[leaf])], default);
            await CreateKeeper().PinAsync(new KuboPinRequest { Cid = await PutAsync(Multicodec.Raw) }, null, default);
            Assert.False(removing.IsCompleted);
        }

        Assert.Equal([(leaf, root)], await removing);
        Assert.Equal((null, 1), await HealAsync(root));
    }

    [KuboFact]
    public async Task Only_whole_content_is_pinned_from_the_store()
    {
        var absent = CidPrefix.V1.Sum(Multicodec.Raw, [1]);
        var whole = await PutAsync(Multicodec.DagPb, await PutAsync(Multicodec.DagPb, await PutAsync(Multicodec.Raw)));
        var partial = await PutAsync(Multicodec.DagPb, whole, absent);
        var request = new Contracts.V1.PinStoredRequest();
        request.Recursive.Add(new[] { partial, whole, absent }.Select(static cid => Google.Protobuf.ByteString.CopyFrom(cid.Bytes)));

        var response = await CreateKeeper().PinStoredAsync(request, default);

        Assert.Equal(whole.Bytes.ToArray(), Assert.Single(response.Cids).ToByteArray());
        Assert.Equal(partial.Bytes.ToArray(), Assert.Single(response.Unpinned).ToByteArray());
    }

    [KuboFact]
    public async Task A_collection_neither_waits_for_a_running_fetch_nor_deletes_its_blocks()
    {
        var keeper = CreateKeeper();
        var garbage = await PutAsync(Multicodec.Raw);
        var (slow, late, fetching) = await StartFetchAsync(keeper);

        using var collection = await keeper.PrepareCollectionAsync(isOrdered: false, default);
        var removed = await collection.RunAsync(default).ToListAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1));

        Assert.Contains(new RepoGcItem(garbage, ""), removed);
        await FinishFetchAsync(late, fetching);
        await AssertWholeAsync(slow);
    }

    [KuboFact]
    public async Task Healing_removes_no_pin_without_a_link_and_no_block_without_its_bytes()
    {
        var root = await PinAsync(Multicodec.DagPb);
        var loose = await PutAsync(Multicodec.Raw);
        await _repository.UnpinAsync(new(root, false, ""), default);
        await Assert.ThrowsAsync<InvalidKuboResponseException>(() => _repository.RemoveAsync([new(loose, new byte[1])], default));
        Assert.NotNull(await _kubo.ReadLocalBlockAsync(loose));
        await AssertWholeAsync(root);
    }

    [KuboFact]
    public async Task An_unpin_of_a_suspended_pin_is_final()
    {
        var root = await PinAsync(Multicodec.DagPb);
        Assert.True(await _pins.TrySuspendAsync(root, [], default));
        await CreateKeeper().TryUnpinAsync(new() { Cid = root.ToByteString() }, default);
        await _pins.RestoreAsync(root, default);
        await AssertWholeAsync();
        Assert.Null(await _kubo.ReadLocalBlockAsync(root));
    }

    [KuboFact]
    public async Task The_default_datastore_of_Kubo_is_recognized_as_unsynced()
    {
        var spec = await _kubo.ConfigKeyAsync("Datastore/Spec");
        Assert.True(HealingWorker.HasUnsyncedFlatfs(spec));
        Assert.False(HealingWorker.HasUnsyncedFlatfs(spec.Replace("false", "true", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_journal_with_changed_bytes_opens_with_its_other_entries()
    {
        var random = new Random(1);
        var journal = new HealingJournal(_folder, NullLogger.Instance);
        var kept = new SuspendedPin(CidPrefix.V1.Sum(Multicodec.Raw, [1]), true, "é \"name\"");
        journal.Add(kept with { Id = Guid.NewGuid() });
        var file = Assert.Single(Directory.GetFiles(_folder));
        var original = File.ReadAllBytes(file);
        journal.Add(kept);
        for (var i = 0; i < 300; i++)
        {
            var bytes = original.ToArray();
            bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
            File.WriteAllBytes(file, i % 5 == 0 ? bytes[..random.Next(bytes.Length)] : bytes);
            Assert.Contains(kept, new HealingJournal(_folder, NullLogger.Instance).Pins);
        }
    }

    private static byte[] EncodeCborLink(Cid link) => [0xd8, 42, 0x58, 37, 0, .. link.Bytes];

    private void Start(bool unpinDisabled = false)
    {
        var address = KuboEndpoint.Parse(ipfs.Daemon.ApiMultiaddress);
        _kubo = new KuboClient(new KuboOptions { Address = address, UnpinDisabled = unpinDisabled });
        _parts?.Blocks.Table.Dispose();
        var table = new BlockTable(Path.Combine(_folder, "table"), TimeProvider.System, NullLogger.Instance);
        _parts = new(_kubo, Path.Combine(_folder, "uploads")) { Fetches = _fetches, Blocks = new(_kubo, table) };
        _repository = new KuboBlockRepository(_kubo, _uploads, _parts.Deleter);
        _pins = new PinSuspender(_repository, new HealingJournal(_folder, NullLogger.Instance));
    }

    private PinKeeper CreateKeeper() => _parts.CreateKeeper(suspended: _pins);

    /// <summary>Starts a pin of which Kubo has the root and one leaf, and returns when Kubo waits for the other leaf.</summary>
    private async Task<(Cid Root, KuboBlock Late, Task Fetching)> StartFetchAsync(PinKeeper keeper)
    {
        var data = RandomNumberGenerator.GetBytes(16);
        var late = new KuboBlock(CidPrefix.V1.Sum(Multicodec.Raw, data), data);
        var root = await PutAsync(Multicodec.DagPb, await PutAsync(Multicodec.Raw), late.Cid);
        var started = new TaskCompletionSource();
        var progress = new Progress<KuboPinProgress>(_ => started.TrySetResult());
        var fetching = keeper.PinAsync(new KuboPinRequest { Cid = root, Name = "a name" }, progress, default);
        await started.Task.WaitAsync(TimeSpan.FromMinutes(1));
        return (root, late, fetching);
    }

    /// <summary>
    /// Supplies the missing leaf during a pause, so that the pin does not depend on Kubo noticing a block that it waits for.
    /// </summary>
    private async Task FinishFetchAsync(KuboBlock late, Task fetching)
    {
        Assert.False(fetching.IsCompleted);
        using (await _fetches.PauseAsync(default))
            await _kubo.PutBlockAsync(late);
        await fetching.WaitAsync(TimeSpan.FromMinutes(1));
    }

    [KuboTheory]
    [InlineData("deleted")]
    [InlineData("changed")]
    public async Task The_check_of_a_delta_reads_its_new_blocks_and_none_that_it_shares(string how)
    {
        var kept = await PutAsync(Multicodec.Raw);
        var sent = await PutAsync(Multicodec.Raw);
        var added = await PutAsync(Multicodec.Raw);
        var folder = await PutAsync(Multicodec.DagPb, kept, sent, added);
        var root = await PinAsync(Multicodec.DagPb, folder);
        var request = new Contracts.V1.VerifyContentRequest
        {
            Cid = root.ToByteString(),
            SoundBase = (await PutAsync(Multicodec.DagPb, await PutAsync(Multicodec.DagPb, kept))).ToByteString(),
            SoundPieces = { (await PutAsync(Multicodec.DagPb, sent)).ToByteString() },
        };
        foreach (var (block, isRead) in new[] { (kept, false), (sent, false), (added, true), (folder, true), (root, true) })
        {
            var file = GetFile(block);
            Damage(block, how);
            var response = await new DeltaVerifier(_kubo, _parts.Blocks).VerifyAsync(request, default);
            await File.WriteAllBytesAsync(file, _blocks[block]);
            Assert.Equal(isRead, response.Damage.Length > 0);
        }
    }

    [KuboFact]
    public async Task The_list_of_a_base_comes_from_the_table_once_it_is_hashed()
    {
        var leaf = await PutAsync(Multicodec.DagPb);
        var inner = await PutAsync(Multicodec.DagPb, leaf);
        var outer = await PutAsync(Multicodec.DagPb, inner);
        Cid[] blocks = [await PutAsync(Multicodec.DagPb, outer), outer, inner, leaf];
        Assert.Equal(blocks, await ListAsync());
        Assert.Empty(await FindDamageAsync(blocks[0]));

        // A walk of the store would fail at these blocks.
        Array.ForEach(blocks, block => Damage(block, "deleted"));

        Assert.Equal(blocks, await ListAsync());

        async Task<IEnumerable<Cid>> ListAsync()
        {
            using var lister = new BlockLister(_kubo, new ApiBlockStore(_kubo, "a test"), _parts.Blocks.Table);
            return (await lister.ListAsync(blocks[0], linksOnlyLeaves: false, default).ToListAsync()).SelectMany(page => page);
        }
    }

    [KuboFact]
    public async Task Many_small_blocks_are_read_once_and_a_new_version_reads_only_its_own()
    {
        List<Cid> leaves = [];
        while (leaves.Count < 40)
            leaves.Add(await PutAsync(leaves.Count % 2 == 0 ? Multicodec.Raw : Multicodec.DagPb));
        var first = await PinAsync(Multicodec.DagPb, [.. leaves[1..]]);
        var second = await PinAsync(Multicodec.DagPb, [.. leaves]);
        var verifier = KeeperFixture.CreateVerifier(_kubo, _repository, _pins, Meter);
        var terms = new Contracts.V1.HashTerms { Copy = 1, Store = "a", Life = "1", MaxAgeTicks = TimeSpan.TicksPerDay };

        var whole = await verifier.VerifyAsync(new() { Cid = first.ToByteString(), Terms = terms }, default);
        var changed = await verifier.VerifyAsync(new() { Cid = second.ToByteString(), Terms = terms }, default);

        Assert.Equal(GetSize([first, .. leaves[1..]]), whole.ReadBytes);
        Assert.Equal((GetSize([second, leaves[0]]), GetSize([second, .. leaves])), (changed.ReadBytes, (long)changed.Bytes));
        Damage(leaves[20], "changed");
        Assert.StartsWith($"block {leaves[20]} ", await FindDamageAsync(second));
        Assert.Equal((null, 1), await HealAsync(second));

        long GetSize(Cid[] blocks) => blocks.Sum(cid => _blocks[cid].Length);
    }

    [KuboTheory]
    [InlineData(Multicodec.DagJson, true)]
    [InlineData(0x0200, false)]
    public async Task Kubo_gives_the_links_of_other_codecs_and_plain_JSON_has_none(ulong codec, bool isLink)
    {
        var absent = CidPrefix.V1.Sum(Multicodec.Raw, [2]);
        var data = System.Text.Encoding.ASCII.GetBytes($$$"""{"next":{"/":"{{{absent}}}"}}""");
        var node = new KuboBlock(CidPrefix.V1.Sum(codec, data), data);
        await _kubo.PutBlockAsync(node);

        Assert.Equal(isLink ? [absent] : [], (await _parts.Blocks.GetAsync(node.Cid, default))!.Links);
        Assert.Equal(isLink, (await FindDamageAsync(node.Cid)).Contains(absent.ToString(), StringComparison.Ordinal));
    }

    private async Task<Cid> PutAsync(ulong codec, params Cid[] links)
    {
        var unique = RandomNumberGenerator.GetBytes(16);
        byte[] data = codec switch
        {
            Multicodec.Raw => unique,
            Multicodec.DagPb => DagPbNode.Encode([.. links.Select(link => new DagPbLink(link, "", 0))], unique),
            _ => [(byte)(0x81 + links.Length), 0x50, .. unique, .. links.SelectMany(EncodeCborLink)],
        };
        var cid = CidPrefix.V1.Sum(codec, data);
        await _kubo.PutBlockAsync(new KuboBlock(cid, _blocks[cid] = data));
        return cid;
    }

    /// <summary>The tests share one Kubo, in which a single damaged pin fails every later collection.</summary>
    private async Task RemoveAllPinsAsync()
    {
        using var list = await Http.PostAsync(new Uri(ipfs.Daemon.ApiUri, "pin/ls?type=recursive"), null);
        var pins = JsonNode.Parse(await list.EnsureSuccessStatusCode().Content.ReadAsStringAsync())!["Keys"]?.AsObject() ?? [];
        foreach (var (cid, _) in pins)
        {
            using var removal = await Http.PostAsync(new Uri(ipfs.Daemon.ApiUri, $"pin/rm?arg={cid}"), null);
            removal.EnsureSuccessStatusCode();
        }
    }

    private async Task<Cid> PinAsync(ulong codec, params Cid[] links)
    {
        var root = await PutAsync(codec, links);
        await _kubo.PinAsync(new KuboPinRequest { Cid = root, Name = "a name" });
        return root;
    }

    private string GetFile(Cid block) =>
        Directory.GetFiles(ipfs.Daemon.Repository, $"{Base32.EncodeUpper(block.Multihash.Bytes)}.data", SearchOption.AllDirectories)[0];

    private void Damage(Cid block, string how)
    {
        if (how == "deleted")
            File.Delete(GetFile(block));
        else
            File.WriteAllText(GetFile(block), how == "changed" ? "rotten" : "");
    }

    private Task<byte[]?> FetchAsync(Cid block, Cid pin, CancellationToken cancellationToken) => Task.FromResult<byte[]?>(
        _blocks.FirstOrDefault(good => good.Key.Multihash == block.Multihash && !_withoutSource.Contains(good.Key)).Value);

    private async Task<(string? Obstacle, int Blocks)> HealAsync(Cid root)
    {
        var healed = 0;
        using var healer = new ContentHealer(_repository, _pins, FetchAsync);
        healer.BlockHealed += () => healed++;
        return (await healer.HealAsync(root, direct: false, default), healed);
    }

    private async Task<string> FindDamageAsync(Cid root)
    {
        var verifier = KeeperFixture.CreateVerifier(_kubo, _repository, _pins, Meter);
        return (await verifier.VerifyAsync(root, direct: false, throttled: false, default)).Damage;
    }

    private async Task AssertWholeAsync(params Cid[] roots)
    {
        Assert.Empty(Directory.GetFiles(_folder));
        using var files = await Http.PostAsync(new Uri(ipfs.Daemon.ApiUri, "files/ls"), null);
        Assert.DoesNotContain("ipfs-cluster-", await files.Content.ReadAsStringAsync());
        Assert.All(await _kubo.RepoGcAsync().ToListAsync(), item => Assert.Empty(item.Error));
        foreach (var root in roots)
            Assert.Equal(("", "a name"), (await FindDamageAsync(root), await _kubo.GetPinNameAsync(root, direct: false)));
    }
}
