using Cluster.Connector.Reading;
using Cluster.Contracts.V1;
using Ipld;

namespace Cluster.Connector.Tests;

public sealed class DirectoryListerTests : IBlockSink, IImportOutput
{
    private readonly Dictionary<Cid, byte[]> _blocks = [];
    private int _requests;
    private int _reads;

    [Theory]
    [InlineData(false, false, "")]
    [InlineData(false, true, "")]
    [InlineData(true, false, "")]
    [InlineData(true, true, "")]
    [InlineData(true, false, "1")]
    [InlineData(true, true, "*7")]
    public async Task Pages_of_any_size_add_up_to_the_whole_listing(bool recursive, bool sorted, string filter)
    {
        var random = new Random(7);
        string[] files =
        [
            .. Enumerable.Range(0, 1500).Select(i => $"{i:D200}" + (i % 100 == 1 ? $"/{random.Next(9)}/{random.Next(99)}" : "")),
            .. Enumerable.Range(0, 1300).Select(i => $"wide/{i:D210}"),
        ];
        var root = await ImportAsync(files);
        Assert.Equal(UnixFsType.HamtShard, root.Fields.Type);
        var query = new ListingQuery { Recursive = recursive, Sorted = sorted, Filter = filter };
        var whole = (await ListAsync(root, query)).ConvertAll(GetPath);

        var expected = files.Select(file => file.Split('/'))
            .SelectMany(names => Enumerable.Range(1, recursive ? names.Length : 1).Select(count => names[..count]))
            .Where(names => filter == "*7" ? names[^1].EndsWith('7') : names[^1].Contains(filter, StringComparison.Ordinal))
            .Select(names => string.Join('/', names)).Distinct().Order(StringComparer.Ordinal);
        Assert.Equal(expected, sorted ? whole : whole.Order(StringComparer.Ordinal));

        List<string> paged = [];
        do
        {
            query.Limit = random.Next(1, paged.Count < 150 ? 3 : 200);
            var page = await ListAsync(root, query);
            paged.AddRange(page.Select(GetPath));
            query.After.Clear();
            query.After.Add(page.SelectMany(entry => entry.Position));
        }
        while (query.After.Count > 0);
        Assert.Equal(whole, paged);
    }

    [Fact]
    public async Task Pages_in_the_natural_order_skip_no_number_and_no_name_with_the_same_key()
    {
        string[] files =
            [.. Enumerable.Range(1, 700).SelectMany(i => new[] { $"{new string('S', 200)}{i}", $"{new string('s', 200)}{i}" })];
        var root = await ImportAsync(files);
        var query = new ListingQuery { Sorted = true, NaturalOrder = true, Limit = 101 };

        List<string> paged = [];
        do
        {
            var page = await ListAsync(root, query);
            paged.AddRange(page.Select(GetPath));
            query.After.Clear();
            query.After.Add(page.SelectMany(entry => entry.Position));
        }
        while (query.After.Count > 0);

        Assert.Equal(UnixFsType.HamtShard, root.Fields.Type);
        Assert.Equal(files, paged);
    }

    [Fact]
    public async Task A_search_reads_many_small_directories_together_and_skips_known_leaves()
    {
        var root = await ImportAsync(Enumerable.Range(0, 3000).Select(i => $"d{i / 3:D4}/f{i}"));
        var query = new ListingQuery { Recursive = true, Sorted = true, Filter = "F2999" };

        var found = Assert.Single(await ListAsync(root, query));

        Assert.Equal(("d0999/f2999", 11UL), (GetPath(found), found.Size));
        Assert.InRange(_requests, 1, 20);
        _reads = 0;
        Assert.Single(await ListAsync(root, query, cid => FileNode.Parse(cid, _blocks[cid])!.Links.Count == 0));
        Assert.Equal(1001, _reads);
    }

    [Fact]
    public async Task A_blocked_directory_is_listed_but_not_entered() => Assert.Equal(
        ["blocked", "open", "open/b"],
        (await ListAsync(await ImportAsync(["blocked/a", "open/b"]), new() { Recursive = true })).Select(GetPath));

    [Fact]
    public async Task A_position_from_another_directory_is_rejected()
    {
        var query = new ListingQuery { After = { Google.Protobuf.ByteString.CopyFromUtf8("other") } };
        await Assert.ThrowsAsync<InvalidDataException>(async () => await ListAsync(await ImportAsync(["a"]), query));
    }

    ValueTask IBlockSink.WriteAsync(IpldBlock block, CancellationToken cancellationToken)
    {
        _blocks[block.Cid] = block.Data.ToArray();
        return ValueTask.CompletedTask;
    }

    ValueTask IImportOutput.WriteAsync(ImportOutput output, CancellationToken cancellationToken) => ValueTask.CompletedTask;

    private static string GetPath(ListFilesResponse entry) => $"{entry.Directory}/{entry.Name}".TrimStart('/');

    private async Task<FileNode> ImportAsync(IEnumerable<string> files)
    {
        var parts = files.Select(
            file => new ImportPart($"/top/{file}", ImportPartKind.File, new MemoryStream(System.Text.Encoding.UTF8.GetBytes(file))));
        var root = await new Importer(new(), this, this).RunAsync(parts.ToAsyncEnumerable(), default);
        return FileNode.Parse(root, _blocks[root])!;
    }

    private async Task<List<ListFilesResponse>> ListAsync(FileNode root, ListingQuery query, Predicate<Cid>? isLeaf = null)
    {
        var lister = new DirectoryLister(query, Read)
        {
            IsLeaf = isLeaf ?? (_ => false),
            MayEnterAsync = (path, _) => Task.FromResult(path != "blocked"),
        };
        return await lister.ListAsync(root, default).Where(entry => !entry.Cid.IsEmpty).ToListAsync();

        IAsyncEnumerable<(Cid, byte[])> Read(IReadOnlyList<Cid> cids, CancellationToken cancellationToken)
        {
            (_requests, _reads) = (_requests + 1, _reads + cids.Count);
            return cids.Select(cid => (cid, _blocks[cid])).ToAsyncEnumerable();
        }
    }
}
