using System.Formats.Tar;

namespace Ipld.Tests;

/// <summary>Reads back what the importer has written.</summary>
public sealed class DagReaderTests : IBlockSink, IImportOutput
{
    private readonly Dictionary<Cid, byte[]> _blocks = [];
    private readonly List<Cid> _fetched = [];
    private readonly DagReader _reader;

    public DagReaderTests() => _reader = new((cid, _) =>
    {
        _fetched.Add(cid);
        return _blocks.TryGetValue(cid, out var block) ? Task.FromResult(block) : Task.FromException<byte[]>(new IOException("missing"));
    });

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public async Task Any_range_of_a_file_has_its_bytes(bool isTrickle, bool hasRawLeaves)
    {
        var (random, file) = (new Random(1), CreateBytes(5000));
        var root = await ImportAsync(new() { Chunker = "size-10", Trickle = isTrickle, RawLeaves = hasRawLeaves }, CreateFile("/f", file));
        Assert.Equal(file, await ReadAsync(root, 0, 0));
        Assert.Equal(file[1..], await ReadAsync(root, 1, long.MaxValue));
        for (var i = 0; i < 200; i++)
        {
            var (offset, length) = (random.Next(5100), random.Next(1, 2000));
            Assert.Equal(file.Skip(offset).Take(length), await ReadAsync(root, offset, length));
        }

        _fetched.Clear();
        await ReadAsync(root, 2500, 1);
        Assert.InRange(_fetched.Count, 2, 5);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(1500)]
    public async Task An_archive_has_every_entry_of_a_small_or_a_large_directory(int count)
    {
        var files = Enumerable.Range(0, count).ToDictionary(n => $"d/sub/{new string('ä', 100)}{n}", n => CreateBytes(n % 40));
        ImportPart[] parts =
        [
            new("/d", ImportPartKind.Directory, Stream.Null),
            new("/d/link", ImportPartKind.Symlink, new MemoryStream("sub"u8.ToArray())),
            new("/d/sub", ImportPartKind.Directory, Stream.Null),
            .. files.Select(file => CreateFile($"/{file.Key}", file.Value)),
        ];
        var root = await ImportAsync(new() { Chunker = "size-16" }, parts);
        using var archive = new MemoryStream();

        await _reader.WriteTarAsync(root, "d", archive, default);

        var entries = new List<TarEntry>();
        using var reader = new TarReader(new MemoryStream(archive.ToArray()));
        while (await reader.GetNextEntryAsync(copyData: true) is { } entry)
            entries.Add(entry);
        Assert.Equal([("d", ""), ("d/link", "sub"), ("d/sub", "")], entries.Take(3).Select(entry => (entry.Name, entry.LinkName)));
        Assert.Equal(files.Keys.Order(), entries.Skip(3).Select(entry => entry.Name).Order());
        Assert.All(entries.Skip(3), entry => Assert.Equal(files[entry.Name], (entry.DataStream as MemoryStream)?.ToArray() ?? []));
        Assert.Equal(count > 3, _fetched.Any(cid => DagPbNode.Decode(_blocks[cid]).Links.Any(link => link.Name.Length == 2)));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(1500)]
    public async Task Every_name_of_a_small_or_a_large_directory_is_listed_and_found(int count)
    {
        var names = Enumerable.Range(0, count).Select(n => $"{new string('ä', 100)}{n}").ToList();
        var root = await ImportAsync(
            new(), [new("/d", ImportPartKind.Directory, Stream.Null), .. names.Select(name => CreateFile($"/d/{name}", [1]))]);

        var entries = await _reader.ListAsync(FileNode.Parse(root, _blocks[root])!, default).ToListAsync();

        Assert.Equal(names.Order(), entries.Select(entry => entry.Name).Order());
        Assert.All(entries, entry => Assert.Equal(entry.Cid, Find(entry.Name)));
        Assert.All(names, name => Assert.False(Find(name + "x").IsDefined));

        Cid Find(string name)
        {
            var (found, isTable) = (root, true);
            for (var depth = 0; isTable; depth++)
                (found, isTable) = FileNode.Parse(found, _blocks[found])!.Find(FileNameText.ToBytes(name), depth);
            return found;
        }
    }

    [Fact]
    public async Task A_CAR_file_imports_to_the_same_file_and_has_each_block_once()
    {
        byte[] file = [.. CreateBytes(100), .. new byte[100]];
        var root = await ImportAsync(new() { Chunker = "size-10", RawLeaves = true }, CreateFile("/f", file));
        using var car = new MemoryStream();

        await _reader.WriteCarAsync(root, GetLinksAsync, car, default);

        Assert.Equal(12, _fetched.Count);
        _blocks.Clear();
        Assert.Equal(root, await ImportAsync(new() { Car = true }, CreateFile("/f.car", car.ToArray())));
        Assert.Equal(file, await ReadAsync(root, 0, 0));

        static Task<IReadOnlyList<Cid>> GetLinksAsync(Cid cid, byte[] block) =>
            Task.FromResult<IReadOnlyList<Cid>>([.. DagPbNode.Decode(block).Links.Select(link => link.Cid)]);
    }

    [Theory]
    [InlineData("..")]
    [InlineData("../a")]
    [InlineData("a/b")]
    [InlineData("")]
    public async Task A_name_that_leaves_its_directory_ends_an_archive(string name)
    {
        var root = Store(new() { Type = UnixFsType.Directory }, new DagPbLink(Store(new() { Type = UnixFsType.File }), name, 0));
        await Assert.ThrowsAsync<InvalidDataException>(() => _reader.WriteTarAsync(root, "d", Stream.Null, default));
    }

    [Theory]
    [InlineData(new ulong[] { 4 })]
    [InlineData(new ulong[] { ulong.MaxValue })]
    [InlineData(new ulong[] { 3, 3 })]
    public async Task A_file_with_wrong_sizes_is_an_error(ulong[] sizes)
    {
        var leaf = Store(new() { Type = UnixFsType.File, Data = CreateBytes(3) });
        var root = Store(new() { Type = UnixFsType.File, BlockSizes = sizes }, new DagPbLink(leaf, "", 0));
        await Assert.ThrowsAsync<InvalidDataException>(() => ReadAsync(root, 0, 0));
    }

    [Theory]
    [InlineData(10, 160, new[] { 1, 64, 16, 16, 16, 16, 16, 16 })]
    [InlineData(1 << 20, 22, new[] { 1, 16, 4, 2 })]
    public async Task Chunks_are_requested_in_batches_and_fewer_if_they_are_large(int size, int count, int[] expected)
    {
        var (file, batches) = (CreateBytes(size * count), new List<int>());
        var root = await ImportAsync(new() { Chunker = $"size-{size}", RawLeaves = true }, CreateFile("/f", file));
        using var output = new MemoryStream();

        await DagReader.FromBatches(Fetch, readAhead: 64).WriteFileAsync(root, 0, 0, output, default);

        Assert.True(file.AsSpan().SequenceEqual(output.ToArray()));
        Assert.Equal(expected, batches);

        IReadOnlyList<Task<byte[]>> Fetch(IReadOnlyList<Cid> cids, CancellationToken cancellationToken)
        {
            batches.Add(cids.Count);
            return [.. cids.Select(cid => Task.FromResult(_blocks[cid]))];
        }
    }

    [Fact]
    public async Task An_archive_keeps_the_bytes_of_names_that_are_not_UTF_8()
    {
        var file = Store(new() { Type = UnixFsType.File, Data = CreateBytes(700) });
        var link = Store(new() { Type = UnixFsType.Symlink, Data = new byte[] { 0xe4, (byte)'r' } });
        var root = Store(new() { Type = UnixFsType.Directory }, new(file, "a \udce4r", 0), new(link, "b", 0), new(file, "c", 0));
        using var archive = new MemoryStream();

        await _reader.WriteTarAsync(root, "d", archive, default);

        var text = System.Text.Encoding.Latin1.GetString(archive.ToArray());
        Assert.Contains(" path=d/a är\n", text, StringComparison.Ordinal);
        Assert.Contains(" linkpath=är\n", text, StringComparison.Ordinal);
        using var reader = new TarReader(new MemoryStream(archive.ToArray()));
        foreach (var length in (int[])[0, 700, 0, 700])
            Assert.Equal(CreateBytes(length), ((await reader.GetNextEntryAsync(true))!.DataStream as MemoryStream)?.ToArray() ?? []);
    }

    [Fact]
    public async Task A_missing_block_is_an_error_and_not_a_shorter_file()
    {
        var root = await ImportAsync(new() { Chunker = "size-10" }, CreateFile("/f", CreateBytes(100)));
        _blocks.Remove(DagPbNode.Decode(_blocks[root]).Links[5].Cid);
        await Assert.ThrowsAsync<IOException>(() => ReadAsync(root, 0, 0));
        await Assert.ThrowsAsync<IOException>(() => _reader.WriteTarAsync(root, "f", Stream.Null, default));
    }

    ValueTask IBlockSink.WriteAsync(IpldBlock block, CancellationToken cancellationToken)
    {
        _blocks[block.Cid] = block.Data.ToArray();
        return ValueTask.CompletedTask;
    }

    ValueTask IImportOutput.WriteAsync(ImportOutput output, CancellationToken cancellationToken) => ValueTask.CompletedTask;

    private static byte[] CreateBytes(int count)
    {
        var bytes = new byte[count];
        new Random(count).NextBytes(bytes);
        return bytes;
    }

    private static ImportPart CreateFile(string path, byte[] content) => new(path, ImportPartKind.File, new MemoryStream(content));

    private Cid Store(UnixFsNode node, params DagPbLink[] links)
    {
        var block = DagPbNode.Encode(links, node.Encode());
        var cid = CidPrefix.V1.Sum(Multicodec.DagPb, block);
        _blocks[cid] = block;
        return cid;
    }

    private Task<Cid> ImportAsync(ImportOptions options, params ImportPart[] parts) =>
        new Importer(options, this, this).RunAsync(parts.ToAsyncEnumerable(), default);

    private async Task<byte[]> ReadAsync(Cid root, long offset, long length)
    {
        using var output = new MemoryStream();
        await _reader.WriteFileAsync(root, offset, length, output, default);
        return output.ToArray();
    }
}
