using Cluster.Connector.Blocks;
using Cluster.Contracts.V1;
using Ipld;
using KuboRpc;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Connector.Tests;

/// <summary>The table of blocks and the checks that share hashes through it, beside a store in memory.</summary>
public sealed class BlockTableTests : IBlockHasher, IDisposable
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly string _parent = Directory.CreateTempSubdirectory("table-").FullName;
    private readonly FakeTimeProvider _clock = new();
    private readonly Dictionary<Cid, HashedBlock> _blocks = [];
    private readonly Dictionary<Cid, long?> _fileSizes = [];
    private readonly HashSet<ulong> _held = [1, 2, 3];
    private readonly List<Cid> _reads = [];
    private readonly Cid[] _leaves;
    private readonly Cid _shared;
    private readonly Cid _first;
    private readonly Cid _second;
    private BlockIndex _index;
    private int _life;

    public BlockTableTests()
    {
        _index = Open();
        _leaves = [Put(), Put(), Put(), Put()];
        _shared = Put(_leaves);
        _first = Put(_shared);
        _second = Put(_shared, Put());
    }

    public int MaxHashedTogether { get; private set; } = 1;

    private string Folder => Path.Combine(_parent, "table");

    public void Dispose()
    {
        _index.Table.Dispose();
        Directory.Delete(_parent, recursive: true);
    }

    public Task<HashedBlock> HashBlockAsync(Cid cid, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        _reads.Add(cid);
        return Task.FromResult(_blocks.GetValueOrDefault(cid) ?? new(LocalBlockState.Missing));
    }

    public async Task<IReadOnlyList<HashedBlock>> HashBlocksAsync(
        IReadOnlyList<Cid> cids, bool fromDisk, CancellationToken cancellationToken) =>
        await Task.WhenAll(cids.Select(cid => HashBlockAsync(cid, cancellationToken)));

    [Fact]
    public async Task A_batch_reads_no_block_whose_hash_counts_and_marks_no_damaged_one()
    {
        MaxHashedTogether = 16;
        Assert.Equal(6, await CountReadsAsync(_first, Terms(1)));
        Cid[] added = [Put(), Put(), Put()];
        var next = Put(added[0], _leaves[0], added[1], _shared, added[2]);
        var whole = _blocks[added[1]];
        _blocks[added[1]] = new(LocalBlockState.Corrupt);

        Assert.Contains($"{added[1]}", (await CheckAsync(next, Terms(2))).Damage);

        Assert.Equal([next, .. added], _reads.Distinct());
        _blocks[added[1]] = whole;
        Assert.Empty((await CheckAsync(next, Terms(2))).Damage);
        Assert.Equal(added[1], Assert.Single(_reads));
    }

    [Fact]
    public void A_peer_without_content_opens_no_database()
    {
        Assert.Null(_index.Table.Find(_first));
        _index.Table.Forget([_first.Multihash]);
        Assert.Equal((0, false), (_index.Table.Id, Directory.Exists(Folder)));
    }

    [Fact]
    public async Task A_new_version_reads_its_new_blocks_and_is_as_old_as_its_oldest_hash()
    {
        Assert.Equal(6, await CountReadsAsync(_first, Terms(1)));
        _clock.Advance(Hour);

        var result = await CheckAsync(_second, Terms(2));

        Assert.Equal((2, 700UL), (_reads.Count, result.Bytes));
        Assert.Equal(Hour.TotalSeconds, TimeSpan.FromTicks(result.OldestHashAgeTicks).TotalSeconds, tolerance: 1);
        Assert.Equal(5, await CountReadsAsync(_second, Terms(2, maxAge: Hour / 2)));
        _clock.Advance(Hour);
        Assert.Equal(7, await CountReadsAsync(_second, terms: null));
    }

    [Fact]
    public async Task A_hash_counts_only_while_some_copy_has_held_its_block_ever_since()
    {
        await CheckAsync(_first, Terms(copy: 1));
        await CheckAsync(_second, Terms(copy: 2));

        // The second copy still holds the shared blocks, so a third one reads only its own root.
        _held.Remove(1);
        var third = Put(_shared);
        Assert.Equal(1, await CountReadsAsync(third, Terms(copy: 3)));

        // While no copy holds a block, a collection can delete it, so the next copy reads it again.
        var collected = _leaves[3];
        _held.Clear();
        _blocks.Remove(collected);
        var result = await CheckAsync(_second, Terms(copy: 4));
        Assert.Contains($"{collected} is missing", result.Damage);
    }

    [Fact]
    public async Task Filling_reads_only_new_blocks_and_gives_no_hash_that_nobody_has_held()
    {
        await CheckAsync(_first, Terms(1));
        _held.Remove(1);
        var terms = Terms(2);
        terms.NeedsOnlyRows = true;

        var result = await CheckAsync(_second, terms);

        Assert.Equal((2, true), (_reads.Count, result.HasOnlyRows));
        Assert.False((await CheckAsync(_second, Terms(2))).HasOnlyRows);
        Assert.Equal([_shared, .. _leaves], _reads);
    }

    [Fact]
    public async Task Damage_ends_the_hash_for_every_copy_also_after_a_crash_and_healing_reads_that_block_alone()
    {
        await CheckAsync(_first, Terms(1));
        await CheckAsync(_second, Terms(2));
        var good = _blocks[_leaves[1]];
        _blocks[_leaves[1]] = new(LocalBlockState.Corrupt);
        Assert.NotEmpty((await CheckAsync(_leaves[1], terms: null)).Damage);
        Restart(isClean: false);

        Assert.Contains($"{_leaves[1]} does not match", (await CheckAsync(_second, Terms(2))).Damage);
        _blocks[_leaves[1]] = good;
        Assert.Empty((await CheckAsync(_first, Terms(1))).Damage);
        Assert.Equal([_leaves[1]], _reads);
    }

    [Theory]
    [InlineData(true, 3)]
    [InlineData(false, 1)]
    public async Task A_table_from_before_some_damage_vouches_for_no_block_and_is_voided_only_once(bool isFromBackup, int reads)
    {
        await CheckAsync(_first, Terms(1));
        var backup = Directory.GetFiles(Folder).Except([Path.Combine(Folder, "LOCK")]).ToDictionary(file => file, File.ReadAllBytes);
        _blocks[_leaves[0]] = new(LocalBlockState.Corrupt);
        var damage = await CheckAsync(_first, Terms(1, maxAge: TimeSpan.Zero));
        Restart(isClean: true);
        if (isFromBackup)
        {
            Array.ForEach(Directory.GetFiles(Folder), File.Delete);
            backup.ToList().ForEach(file => File.WriteAllBytes(file.Key, file.Value));
        }

        Assert.Contains($"{_leaves[0]} does not match", (await CheckKnowingDamageAsync()).Damage);
        Assert.Equal(reads, _reads.Count);
        Restart(isClean: false);
        await CheckKnowingDamageAsync();
        Assert.Equal([_leaves[0]], _reads);

        Task<VerifyContentResponse> CheckKnowingDamageAsync() =>
            CheckAsync(_first, new HashTerms(Terms(1)) { DamageNumber = damage.DamageNumber });
    }

    [Fact]
    public async Task An_interrupted_check_continues_after_a_crash()
    {
        await InterruptAsync(Terms(1), reads: 4);
        Restart(isClean: false);

        var result = await CheckAsync(_first, Terms(1));

        Assert.Equal(_leaves[2..], _reads);
        Assert.True(result.SpansRestart);
    }

    [Fact]
    public async Task Blocks_that_were_new_just_before_a_restart_are_read_again_after_all_others()
    {
        await InterruptAsync(Terms(1, youngFor: Hour), reads: 4);
        Restart(isClean: true);
        await CheckAsync(_first, Terms(1));
        Assert.Equal([_leaves[2], _leaves[3], _first, _shared, _leaves[0], _leaves[1]], _reads);

        await CheckAsync(_second, Terms(2, youngFor: Hour));
        Restart(isClean: false);
        Assert.Equal(2, await CountReadsAsync(_second, Terms(2)));
    }

    [Fact]
    public async Task New_blocks_have_reached_the_disk_if_their_life_went_on()
    {
        await CheckAsync(_first, Terms(1, youngFor: Hour));
        _clock.Advance(Hour);
        await CheckAsync(_second, Terms(2, youngFor: Hour));
        Restart(isClean: false);

        Assert.Equal(2, await CountReadsAsync(_second, Terms(2)));
    }

    [Theory]
    [InlineData("nothing", 0)]
    [InlineData("a file is shorter", 1)]
    [InlineData("a file is gone", 1)]
    [InlineData("the connector crashed", 6)]
    [InlineData("Kubo crashed", 6)]
    [InlineData("the files cannot be seen", 6)]
    [InlineData("the store is another one", 6)]
    public async Task A_release_takes_hashes_from_before_a_clean_stop_if_the_files_are_unchanged(string change, int reads)
    {
        await CheckAsync(_first, Terms(1));
        Restart(isClean: change != "the connector crashed");
        if (change == "Kubo crashed")
            _ = new HashCheck(_index, Terms(1));
        _life++;
        _fileSizes[_leaves[2]] -= change == "a file is shorter" ? 1 : 0;
        if (change == "a file is gone")
            _fileSizes.Remove(_leaves[2]);
        var terms = Terms(1);
        terms.ComparesFiles = true;
        terms.Store = change == "the store is another one" ? "other" : terms.Store;

        var result = await CheckAsync(_first, terms, seesFiles: change != "the files cannot be seen");

        Assert.Equal((reads, false), (_reads.Count, result.SpansRestart));
    }

    [Theory]
    [InlineData("nothing", 0)]
    [InlineData("a file is shorter", 1)]
    [InlineData("a file is gone", 1)]
    [InlineData("the files cannot be seen", 7)]
    public async Task A_release_looks_at_every_block_although_its_hash_counts(string change, int reads)
    {
        await CheckAsync(_second, Terms(2));
        _clock.Advance(Hour);
        _fileSizes[_leaves[2]] -= change == "a file is shorter" ? 1 : 0;
        if (change == "a file is gone")
        {
            _fileSizes[_leaves[2]] = null;
            _blocks[_leaves[2]] = new(LocalBlockState.Missing);
        }

        var terms = Terms(2);
        terms.MaxUnseenTicks = 0;

        var result = await CheckAsync(_second, terms, seesFiles: change != "the files cannot be seen");

        Assert.Equal((reads, change == "a file is gone"), (_reads.Count, result.Damage.Length > 0));
    }

    [Fact]
    public async Task The_time_for_which_a_peer_is_off_ages_its_hashes()
    {
        await CheckAsync(_first, Terms(1));
        Restart(isClean: true, downtime: 3 * Hour);
        Assert.Equal(0, await CountReadsAsync(_first, Terms(1, maxAge: 4 * Hour)));
        Assert.Equal(6, await CountReadsAsync(_first, Terms(1, maxAge: 2 * Hour)));
    }

    [Fact]
    public async Task A_row_that_contradicts_its_bytes_discards_the_table_and_the_check()
    {
        await CheckAsync(_second, Terms(2));
        _index.Table.TryPut(_first, new(100, []));
        var id = _index.Table.Id;
        _clock.Advance(Hour);

        await Assert.ThrowsAsync<InvalidKuboResponseException>(() => CheckAsync(_first, terms: null));

        Assert.Null(_index.Table.Find(_second));
        Assert.Equal(7, await CountReadsAsync(_second, Terms(2)));
        Assert.NotEqual(id, _index.Table.Id);
    }

    [Fact]
    public async Task A_table_with_damaged_files_is_discarded_and_filled_again()
    {
        await CheckAsync(_first, Terms(1));
        _index.Table.Dispose();
        foreach (var file in Directory.GetFiles(Folder, "*.sst"))
            await File.WriteAllBytesAsync(file, new byte[new FileInfo(file).Length]);
        _index = Open();

        Assert.Equal(6, await CountReadsAsync(_first, Terms(1)));
        Assert.Equal(0, await CountReadsAsync(_first, Terms(1)));
    }

    [Fact]
    public async Task Checks_work_without_a_table_and_read_a_DAG_of_diamonds_once()
    {
        await File.WriteAllTextAsync(Folder, "no directory");
        List<Cid> log = [Put()];
        while (log.Count < 200)
            log.Add(Put([.. log.TakeLast(2)]));

        // Only the table knows the leaves that have been read, and two nodes link to the first block.
        Assert.Equal(201, await CountReadsAsync(log[^1], Terms(1), omitsSize: true));
        _blocks.Remove(log[0]);
        Assert.Contains("is missing", (await CheckAsync(log[^1], Terms(1))).Damage);
    }

    [Fact]
    public async Task Each_codec_has_its_own_row_and_all_go_with_their_block()
    {
        var raw = Cid.CreateV1(Multicodec.Raw, _shared.Multihash);
        _blocks[raw] = new(LocalBlockState.Read, 100, []);
        Assert.Empty((await _index.GetAsync(raw, default))!.Links);
        Assert.Equal(_leaves, (await _index.GetAsync(_shared, default))!.Links);
        Assert.Equal(_leaves, _index.Table.Find(Cid.CreateV0(_shared.Multihash))!.Links);

        _index.Table.Forget([_shared.Multihash]);

        Assert.Equal((null, null), (_index.Table.Find(raw), _index.Table.Find(_shared)));
    }

    [Fact]
    public async Task A_row_takes_less_than_80_bytes_and_a_link_less_than_40()
    {
        var root = Put([.. Enumerable.Range(0, 40).Select(_ => Put([.. Enumerable.Range(0, 100).Select(_ => Put())]))]);
        await CheckAsync(root, Terms(ulong.MaxValue));
        _index.Table.Purge();

        Assert.InRange(Directory.GetFiles(Folder, "*.sst").Sum(file => new FileInfo(file).Length), 1, 4041 * (80 + 40));
    }

    [Fact]
    public void A_set_beyond_its_memory_stays_exact()
    {
        using var seen = new SeenBlocks(_index.Table) { MaxInMemory = 3 };
        using var other = new SeenBlocks(_index.Table) { MaxInMemory = 3 };
        Assert.All(_blocks.Keys, cid => Assert.True(seen.Add(cid) && other.Add(cid)));
        Assert.All(_blocks.Keys, cid => Assert.False(seen.Add(cid)));
        Assert.True(seen.Add(Cid.CreateV1(Multicodec.Raw, _first.Multihash)));
    }

    [Fact]
    public void A_large_set_leaves_nothing_in_the_files_of_the_table()
    {
        using (var seen = new SeenBlocks(_index.Table))
        {
            for (var number = 0; number < 100_000; number++)
                seen.Add(CidPrefix.V1.Sum(Multicodec.Raw, BitConverter.GetBytes(number)));
        }

        Assert.InRange(new DirectoryInfo(Folder).GetFiles("*.sst").Sum(file => file.Length), 0, 10_000);
    }

    [Fact]
    public void Random_rows_survive_their_encoding_and_no_changed_byte_is_accepted()
    {
        var random = new Random(1);
        for (var round = 0; round < 500; round++)
        {
            var row = new BlockRow(new(random.Next(), [.. _blocks.Keys.Take(random.Next(5))]), CreateMark(), CreateMark())
            {
                HasOnlyLeaves = round % 2 == 0,
            };
            var key = BlockRow.GetKey(_first);
            var value = row.Encode(key);
            var decoded = BlockRow.TryDecode(key, value)!;
            Assert.Equal((row.Own, row.Tree, true), (decoded.Own, decoded.Tree, decoded.Facts.IsSameAs(row.Facts)));
            Assert.Equal(row.HasOnlyLeaves, decoded.HasOnlyLeaves);
            Assert.Null(BlockRow.TryDecode(BlockRow.GetKey(_second), value));
            Assert.Null(BlockRow.TryDecode(key, value.AsSpan(0, random.Next(value.Length))));
            value[random.Next(value.Length)] ^= (byte)random.Next(1, 256);
            Assert.Null(BlockRow.TryDecode(key, value));
        }

        HashMark? CreateMark() => random.Next(4) == 0 ? null : new()
        {
            HashedAt = random.NextInt64(),
            SeenAt = random.NextInt64(),
            MadeAt = random.NextInt64(),
            YoungAt = random.Next(2) * random.NextInt64(),
            IsInDoubt = random.Next(2) == 0,
            Bytes = random.NextInt64(),
            FirstCopy = (ulong)random.NextInt64(),
            LastCopy = (ulong)(random.Next(2) * random.NextInt64()),
        };
    }

    private BlockIndex Open() => new(this, new(Folder, _clock, NullLogger.Instance));

    private void Restart(bool isClean, TimeSpan downtime = default)
    {
        _index.Table.Close(isClean);
        _clock.Advance(downtime);
        _index = Open();
        _life = _life + 1;
    }

    private Cid Put(params Cid[] links)
    {
        var cid = CidPrefix.V1.Sum(Multicodec.DagPb, BitConverter.GetBytes(_fileSizes.Count));
        _blocks[cid] = new(LocalBlockState.Read, 100, links);
        _fileSizes[cid] = 100;
        return cid;
    }

    private HashTerms Terms(ulong copy, TimeSpan? maxAge = null, TimeSpan youngFor = default) => new()
    {
        Copy = copy,
        Store = "store",
        Life = $"{_life}",
        MaxAgeTicks = (maxAge ?? 24 * Hour).Ticks,
        MaxAgeBeforeRestartTicks = (maxAge ?? 24 * Hour).Ticks,
        YoungTicks = youngFor.Ticks,
    };

    private async Task InterruptAsync(HashTerms terms, int reads)
    {
        using var stop = new CancellationTokenSource();
        var check = new HashCheck(_index, terms) { OnReadAsync = _ => --reads == 0 ? stop.CancelAsync() : Task.CompletedTask };
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => check.FindFirstAsync(_first, direct: false, stop.Token));
    }

    private async Task<int> CountReadsAsync(Cid root, HashTerms? terms, bool omitsSize = false)
    {
        Assert.Empty((await CheckAsync(root, terms, omitsSize: omitsSize)).Damage);
        return _reads.Count;
    }

    private async Task<VerifyContentResponse> CheckAsync(Cid root, HashTerms? terms, bool seesFiles = true, bool omitsSize = false)
    {
        _reads.Clear();
        var check = new HashCheck(_index, terms)
        {
            IsHeldAsync = (copy, _) => Task.FromResult(_held.Contains(copy)),
            GetFileSize = seesFiles ? hash => _fileSizes.GetValueOrDefault(Cid.CreateV1(Multicodec.DagPb, hash)) : null,
        };
        var request = new VerifyContentRequest { Cid = Google.Protobuf.ByteString.CopyFrom(root.Bytes), OmitsSize = omitsSize };
        return await check.DescribeAsync(request, await check.FindFirstAsync(root, direct: false, default), default);
    }
}
