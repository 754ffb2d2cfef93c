using Cluster.Fuzzing;
using Cluster.Fuzzing.BackupTargets;
using Ipld;

namespace Cluster.Backup.Tests;

public sealed class FormatTests : IDisposable
{
    private readonly TestLocation _location = new();

    public void Dispose() => _location.Dispose();

    [Fact]
    public async Task Every_pack_is_a_CAR_with_the_empty_root_and_keeps_nodes_apart_from_leaves()
    {
        await _location.CreateAsync(new FakeCluster().AddEverything());
        foreach (var pack in _location.Store.GetNames("packs/").Select(name => _location.Store[name]))
        {
            using var car = await CarReader.OpenAsync(new MemoryStream(pack), acceptVersion2: false, default);
            var read = new List<Cid>();
            while (await car.ReadBlockAsync(default) is var (cid, _))
                read.Add(cid);
            var blocks = PackFormat.Scan(pack, 0).Select(entry => entry.Block).ToArray();

            Assert.Equal("bafkqaaa", Assert.Single(car.Roots).ToString());
            Assert.Equal(blocks.Length + blocks.Count(block => !Block.IsDecodable(block.Cid)), read.Count);
            Assert.Single(blocks.DistinctBy(block => block.HasLinks));
        }
    }

    [Fact]
    public void Any_blocks_are_read_from_a_pack_as_they_were_written()
    {
        var random = new Random(1);
        for (var round = 0; round < 100; round++)
        {
            var blocks = new List<Block>();
            var pack = PackFormat.Header.ToArray();
            for (var count = random.Next(8); count > 0; count--)
            {
                var data = new byte[random.Next(3) == 0 ? 0 : random.Next(20_000)];
                random.NextBytes(data);
                var cid = CidPrefix.V1.Sum(random.GetItems([Multicodec.Raw, Multicodec.DagJson, 0x78ul], 1)[0], data);
                blocks.Add(new(cid, data, cid.Codec == Multicodec.Raw ? [] : [.. blocks.Select(block => block.Cid)]));
                var start = pack.Length;
                Array.Resize(ref pack, start + PackFormat.Measure(blocks[^1]));
                PackFormat.Write(blocks[^1], pack.AsSpan(start));
            }

            Assert.Equal(blocks.Select(Describe), PackFormat.Scan(pack, 0).Select(entry => Describe(entry.Block)));
        }

        static string Describe(Block block) => $"{block.Cid} {FileNames.Hash(block.Data.Span)} {string.Join(' ', block.Links ?? [])}";
    }

    [Fact]
    public void Any_rows_are_read_from_an_index_file_as_they_were_written_and_no_part_of_one_is_accepted()
    {
        var random = new Random(2);
        for (var round = 0; round < 100; round++)
        {
            IndexedPack[] packs = [.. Enumerable.Range(0, random.Next(1, 5)).Select(i => new IndexedPack(NameOf(i), PackFormat.MaxSize))];
            var rows = Enumerable.Range(0, random.Next(50)).Select(_ => CreateRow(random, random.Next(packs.Length)));
            var written = new IndexFile(packs, [.. rows.OrderBy(row => row.Key)]);
            var bytes = written.ToBytes();

            Assert.Equal(packs, IndexFile.Parse(bytes)!.Packs);
            Assert.Equal(written.Rows, IndexFile.Parse(bytes)!.Rows);
            Assert.Null(IndexFile.Parse(bytes.AsSpan(0, random.Next(bytes.Length))));
        }

        static string NameOf(int number) => FileNames.Pack(FileNames.Hash([(byte)number]));
    }

    [Fact]
    public void Any_manifest_is_read_as_it_was_written()
    {
        var random = new Random(3);
        for (var round = 0; round < 100; round++)
        {
            var text = random.GetString("a\"\\\n<é\0/", random.Next(20));
            var written = new Manifest
            {
                Version = 1,
                Number = random.NextInt64(1, long.MaxValue),
                Time = new(random.NextInt64(DateTime.MaxValue.Ticks), TimeSpan.Zero),
                Pins = random.NextInt64(),
                Records = random.Next(),
                Failed = random.Next(),
                Pending = random.Next(),
                Removed = random.Next(),
                Bytes = random.NextInt64(),
                Lists = [new(FileNames.Hash([(byte)round]), random.Next(1, 1000))],
                Unsaved = [],
                Webhooks = [new(text, text, [text])],
                Cluster = round % 2 == 0 ? text : null,
                Continues = round % 3 == 0 ? round : null,
                Partial = round % 5 == 0,
            };

            var read = Manifest.Parse(written.ToBytes());

            Assert.Equivalent(written, read, strict: true);
            Assert.Equal(FileKind.Manifest, FileNames.Classify(FileNames.Manifest(read.GetId(FileNames.Hash(written.ToBytes())))));
        }
    }

    [Fact]
    public async Task The_index_finds_the_last_row_and_mark_of_each_key_as_a_dictionary_does()
    {
        var random = new Random(4);
        using var index = new BlockIndex(_location.Folder, maxRecentRows: 37, (_, _) => new(true));
        var (expected, keys) = (new Dictionary<UInt128, (IndexRow Row, Mark Mark)>(), new List<UInt128>());
        for (var pack = 0; pack < 5000; pack++)
        {
            var row = CreateRow(random, pack) with { Length = 1 };
            Assert.Null(index.Find(row.Key));
            row = pack > 0 && random.Next(10) == 0 ? row with { Key = keys[random.Next(keys.Count)] } : row;
            await index.AddAsync(row, default);
            keys.Add(row.Key);
            expected[row.Key] = (row, Mark.None);

            var (key, mark) = (keys[random.Next(keys.Count)], (Mark)random.Next(4));
            index.Find(key)!.Value.SetMark(mark);
            expected[key] = expected[key] with { Mark = mark };
        }

        Assert.All(expected, entry => Assert.Equal(entry.Value, (index.Find(entry.Key)!.Value.Row, index.Find(entry.Key)!.Value.Mark)));
    }

    [Fact]
    public void A_line_without_an_end_is_refused_at_the_limit()
    {
        var splitter = new LineSplitter();
        Assert.Empty(splitter.Split(new byte[LineSplitter.MaxLineLength]));
        Assert.Throws<FormatException>(() => splitter.Split(new byte[1]).ToArray());
    }

    [Fact]
    public Task Any_file_is_read_or_refused() => FuzzAsync(3_000, seed: 1);

    [Fact]
    [Trait("Category", "Long")]
    [Trait("Category", "Slow")]
    public Task Many_files_are_read_or_refused() => FuzzAsync(200_000, Random.Shared.Next());

    private static IndexRow CreateRow(Random random, int pack) =>
        new((UInt128)random.NextInt64() << 65, pack, random.Next(1 << 20), random.Next(1, 1 << 20), random.Next(2) == 0);

    private async Task FuzzAsync(int iterations, int seed)
    {
        var cluster = new FakeCluster().AddEverything();
        cluster.Pin(CidPrefix.V1.Sum(Multicodec.Raw, "absent"u8));
        await _location.CreateAsync(cluster);

        FuzzRunner.Run(PackTarget.Fuzz, Read("packs/"), iterations, seed);
        FuzzRunner.Run(IndexFileTarget.Fuzz, Read("index/"), iterations, seed);
        FuzzRunner.Run(ManifestTarget.Fuzz, Read("backups/"), iterations, seed);
        FuzzRunner.Run(ListTarget.Fuzz, Read("lists/"), iterations, seed);
        FuzzRunner.Run(ListTarget.FuzzLine, [.. Read("lists/").SelectMany(ListReader.Split)], iterations, seed);
        FuzzRunner.Run(PackTarget.FuzzJson, [.. cluster.ListedLinks.Keys.Select(cid => cluster.Blocks[cid.Multihash])], iterations, seed);
        FuzzRunner.Run(SettingsTarget.Fuzz, ["[profile a]\ns3 =\n  region = b # c\n"u8.ToArray(), "1/12"u8.ToArray()], iterations, seed);

        byte[][] Read(string folder) => [.. _location.Store.GetNames(folder).Select(name => _location.Store[name])];
    }
}
