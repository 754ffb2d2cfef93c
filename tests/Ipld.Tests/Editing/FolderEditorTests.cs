using Tree = System.Collections.Generic.Dictionary<string, (Ipld.ImportPartKind Kind, byte[] Data)>;

namespace Ipld.Tests.Editing;

public sealed class FolderEditorTests
{
    private static readonly string[] Directories = ["", "", "a/", "a/", "a/b/", "c d/"];
    private static readonly string[] Prefixes = ["f", "0A", "grüße ", "%41+", "\uDCFF", "line\n", new('n', 60)];

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 48)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Random_changes_give_the_cid_and_the_blocks_of_a_full_import(int seed)
    {
        var (random, store) = (new Random(seed), new Store());
        var options = CreateOptions(seed, random);
        var tree = new Tree { ["kept"] = (ImportPartKind.File, new byte[500]) };
        var root = await store.ImportAsync(tree, options);
        var forms = new List<bool>();
        for (var step = 0; step < 40 || tree.Count > 1; step++)
        {
            // The editor must find the version, the hash function and the kind of leaves by itself.
            var editor = await store.OpenAsync(root, new() { Chunker = options.Chunker, Trickle = options.Trickle, Shape = options.Shape });
            for (var count = random.Next(1, 8); count > 0; count--)
                await (step < 40 && random.Next(6) > 0 ? PutAsync(editor, tree, random) : RemoveAsync(editor, tree, random));
            root = await editor.FinishAsync(default);

            Assert.Equal(await new Store().ImportAsync(tree, options), root);
            store.KeepOnly(root);
            forms.Add(store.IsSharded(root));
        }

        Assert.Contains(true, forms);
        Assert.False(forms[^1]);
    }

    [Fact]
    public async Task One_entry_crosses_the_real_threshold_in_both_directions()
    {
        // 4,096 entries of 30 + 34 bytes are exactly 256 KiB.
        var (store, tree) = (new Store(), CreateWideTree(4096));
        var plain = await store.ImportAsync(tree, new());
        var editor = await store.OpenAsync(plain, new());
        await editor.PutAsync(["x"], ImportPartKind.File, Stream.Null, default);
        var sharded = await editor.FinishAsync(default);
        tree["x"] = (ImportPartKind.File, []);

        Assert.Equal((false, true), (store.IsSharded(plain), store.IsSharded(sharded)));
        Assert.Equal(await new Store().ImportAsync(tree, new()), sharded);
        editor = await store.OpenAsync(sharded, new());
        await editor.RemoveAsync(["x"], default);
        Assert.Equal(plain, await editor.FinishAsync(default));
    }

    [Fact]
    public async Task A_directory_that_is_changed_and_then_moved_gives_the_cid_of_a_full_import()
    {
        var store = new Store();
        var (directory, file) = ((ImportPartKind.Directory, Array.Empty<byte>()), (ImportPartKind.File, new byte[3]));
        var root = await store.ImportAsync(new() { ["a"] = directory, ["a/one"] = file }, new());
        var editor = await FolderEditor.OpenAsync(root, store.Fetch, new(), store, default);
        await editor.PutAsync(["a", "two"], ImportPartKind.File, new MemoryStream(new byte[3]), default);
        await editor.SetAsync(["b", "c"], (await editor.FindAsync(["a"], default))!.Value, default);
        await editor.RemoveAsync(["a"], default);
        await editor.RemoveAsync(["b", "c", "one"], default);

        Tree expected = new() { ["b"] = directory, ["b/c"] = directory, ["b/c/two"] = file };
        Assert.Equal(await new Store().ImportAsync(expected, new()), await editor.FinishAsync(default));
    }

    [Fact]
    public async Task A_comparison_of_large_directories_reads_only_the_tables_that_differ()
    {
        var (store, tree) = (new Store(), CreateWideTree(20_000));
        var (old, removed) = (await store.ImportAsync(tree, new()), tree.Keys.First());
        tree.Remove(removed);
        tree["~new"] = (ImportPartKind.File, new byte[3]);
        var (current, reader) = (await store.ImportAsync(tree, new()), new FolderReader(store.Fetch));

        var differences = await reader.CompareAsync(old, current, default);

        Assert.Equal(
            [(removed, true, false), ("~new", false, true)], differences.Select(each => (each.Name, each.Old.HasValue, each.New.HasValue)));
        Assert.InRange(store.Reads, 2, 14);
        Assert.Equal(differences[1].New, await reader.FindAsync(current, ["~new"], default));
        Assert.Null(await reader.FindAsync(current, [removed], default));
        Assert.Null(await reader.FindAsync(current, ["~new", "below"], default));
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Shortened_paths_fit_their_limit_and_cover_the_given_ones(int seed)
    {
        var random = new Random(seed);
        string[] paths = [.. Enumerable.Range(0, 200).Select(_ => Directories[random.Next(Directories.Length)] + random.Next(1000))];
        var limit = random.Next(2, 2000);

        var shortened = FolderPaths.Shorten(paths, limit);

        Assert.InRange(shortened.Sum(static path => path.Length + 2), 1, limit);
        Assert.All(paths, path => Assert.Single(shortened, entry => FolderPaths.Covers(entry, path)));
        Assert.Equal(paths.Distinct().Order(StringComparer.Ordinal), FolderPaths.Shorten(paths, int.MaxValue));
    }

    [Fact]
    public async Task A_change_of_a_large_directory_reads_and_writes_few_of_its_tables()
    {
        var store = new Store();
        var root = await store.ImportAsync(CreateWideTree(50_000), new());
        Assert.InRange(store.Writes, 10_000, 20_000);

        var editor = await store.OpenAsync(root, new());
        await editor.PutAsync(["new"], ImportPartKind.File, new MemoryStream([1]), default);
        var changed = await editor.FinishAsync(default);
        Assert.InRange(store.Reads, 2, 8);
        Assert.InRange(store.Writes, 3, 5);

        editor = await store.OpenAsync(changed, new());
        await editor.RemoveAsync(["new"], default);
        Assert.Equal(root, await editor.FinishAsync(default));
        Assert.InRange(store.Reads, 2, 40);
        Assert.InRange(store.Writes, 2, 4);
    }

    [Theory]
    [InlineData("d", ImportPartKind.File, "\"d\" is a directory")]
    [InlineData("d/f", ImportPartKind.Directory, "\"d/f\" is a file")]
    [InlineData("d/f/g/h", ImportPartKind.File, "\"d/f\" is a file")]
    [InlineData("d/..", ImportPartKind.File, "cannot have the name")]
    [InlineData("d/", ImportPartKind.File, "cannot have the name")]
    public async Task A_change_that_does_not_fit_the_folder_is_refused(string path, ImportPartKind kind, string reason)
    {
        var store = new Store();
        var root = await store.ImportAsync(new() { ["d"] = (ImportPartKind.Directory, []), ["d/f"] = (ImportPartKind.File, [1]) }, new());
        var editor = await store.OpenAsync(root, new());

        var error = await Assert.ThrowsAsync<ImportException>(() => editor.PutAsync(path.Split('/'), kind, Stream.Null, default));
        Assert.Contains(reason, error.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<ImportException>(() => editor.RemoveAsync(["absent", "f"], default));
        Assert.Equal(root, await editor.FinishAsync(default));
    }

    [Fact]
    public async Task A_changed_directory_keeps_its_mode_and_its_time()
    {
        var store = new Store();
        var block = DagPbNode.Encode([], new UnixFsNode { Type = UnixFsType.Directory, Mode = 448, Mtime = (5, null) }.Encode());
        var root = CidPrefix.V1.Sum(Multicodec.DagPb, block);
        await store.WriteAsync(new IpldBlock(root, block, 0), default);
        var editor = await store.OpenAsync(root, new());
        await editor.PutAsync(["f"], ImportPartKind.File, Stream.Null, default);

        var node = store.Read(await editor.FinishAsync(default));
        Assert.True(node.Fields is { Mode: 448, Mtime: (5, null) });
        Assert.Equal(Multicodec.Raw, Assert.Single(node.Links).Cid.Codec);
    }

    private static Tree CreateWideTree(int count) =>
        Enumerable.Range(0, count).ToDictionary(static number => $"{number:D30}", static _ => (ImportPartKind.File, new byte[1]));

    private static ImportOptions CreateOptions(int seed, Random random) => new()
    {
        CidVersion = seed % 2,
        RawLeaves = seed % 4 >= 2,
        HashFunction = seed % 6 == 1 ? "sha2-512" : "",
        Trickle = random.Next(4) == 0,
        Chunker = "size-64",
        Shape = new()
        {
            MaxFileLinks = 3,
            MaxDirectoryBytes = random.Next(200, 700),
            MaxDirectoryLinks = random.Next(4) == 0 ? 5 : 0,
            MeasuresBlocks = random.Next(2) == 0,
            HamtFanout = random.GetItems<int>([8, 8, 16, 256, 1024], 1)[0],
        },
    };

    private static Task PutAsync(FolderEditor editor, Tree tree, Random random)
    {
        var kind = random.Next(8) switch { 0 => ImportPartKind.Directory, 1 => ImportPartKind.Symlink, _ => ImportPartKind.File };
        var suffix = kind == ImportPartKind.Directory ? ".d" : "";
        var path = $"{random.GetItems(Directories, 1)[0]}{random.GetItems(Prefixes, 1)[0]}{random.Next(12)}{suffix}";
        var (names, data) = (path.Split('/'), new byte[random.Next(3) * random.Next(150)]);
        random.NextBytes(data);
        for (var count = 1; count < names.Length; count++)
            tree[string.Join('/', names[..count])] = (ImportPartKind.Directory, []);
        tree[path] = (kind, data);
        return editor.PutAsync(names, kind, new MemoryStream(data), default);
    }

    private static Task RemoveAsync(FolderEditor editor, Tree tree, Random random)
    {
        var path = tree.Keys.ElementAt(random.Next(tree.Count));
        if (path == "kept")
            return Task.CompletedTask;
        foreach (var removed in tree.Keys.Where(each => $"{each}/".StartsWith($"{path}/", StringComparison.Ordinal)).ToList())
            tree.Remove(removed);
        return editor.RemoveAsync(path.Split('/'), default);
    }

    private sealed class Store : IBlockSink, IImportOutput
    {
        private Dictionary<Cid, byte[]> _blocks = [];

        public int Reads { get; private set; }

        public int Writes { get; private set; }

        public FileNode Read(Cid cid) => FileNode.Parse(cid, _blocks[cid])!;

        public bool IsSharded(Cid cid) => Read(cid).Fields.Type == UnixFsType.HamtShard;

        /// <summary>Collects garbage, and fails if a block below the root is missing.</summary>
        public void KeepOnly(Cid root) => _blocks = Walk(root).Distinct().ToDictionary(static cid => cid, cid => _blocks[cid]);

        public Task<Cid> ImportAsync(Tree tree, ImportOptions options)
        {
            var parts = tree.OrderBy(static entry => entry.Key + "/", StringComparer.Ordinal)
                .Select(static entry => new ImportPart("/" + entry.Key, entry.Value.Kind, new MemoryStream(entry.Value.Data)));
            return new Importer(options with { WrapWithDirectory = true }, this, this).RunAsync(parts.ToAsyncEnumerable(), default);
        }

        public IReadOnlyList<Task<byte[]>> Fetch(IReadOnlyList<Cid> cids, CancellationToken cancellationToken)
        {
            cancellationToken.ThrowIfCancellationRequested();
            Reads += cids.Count;
            return [.. cids.Select(cid => Task.FromResult(_blocks[cid]))];
        }

        /// <summary>Opens an editor that, as with a peer, can read only blocks to which it has seen a link.</summary>
        public Task<FolderEditor> OpenAsync(Cid root, ImportOptions options)
        {
            (Reads, Writes) = (0, 0);
            HashSet<Cid> linked = [root];
            return FolderEditor.OpenAsync(root, (cids, _) => [.. cids.Select(FetchAsync)], options, this, default);

            Task<byte[]> FetchAsync(Cid cid)
            {
                Assert.Contains(cid, linked);
                linked.UnionWith(Read(cid).Links.Select(static link => link.Cid));
                Reads++;
                return Task.FromResult(_blocks[cid]);
            }
        }

        public ValueTask WriteAsync(IpldBlock block, CancellationToken cancellationToken)
        {
            Writes++;
            _blocks[block.Cid] = block.Data.ToArray();
            return ValueTask.CompletedTask;
        }

        public ValueTask WriteAsync(ImportOutput output, CancellationToken cancellationToken) => ValueTask.CompletedTask;

        private IEnumerable<Cid> Walk(Cid cid) => Read(cid).Links.SelectMany(link => Walk(link.Cid)).Append(cid);
    }
}
