namespace Ipld.Tests.Import;

public sealed class FileLeavesTests
{
    [Theory]
    [InlineData("", false, false, 1_500_000)]
    [InlineData("size-127", false, false, 40_000)]
    [InlineData("size-100", true, false, 90_000)]
    [InlineData("size-16384", false, true, 65_536)]
    [InlineData("rabin-64-256-1024", true, true, 100_000)]
    [InlineData("rabin", false, false, 2_000_000)]
    [InlineData("buzhash", false, true, 3_000_000)]
    [InlineData("", false, true, 1)]
    [InlineData("", false, false, 0)]
    public async Task A_file_that_is_split_in_random_parts_gets_the_root_of_one_import(string chunker, bool trickle, bool isRaw, int length)
    {
        var options = new ImportOptions { Chunker = chunker, Trickle = trickle, RawLeaves = isRaw, CidVersion = isRaw ? 1 : 0 };
        for (var seed = 0; seed < 5; seed++)
        {
            var (random, file, sink) = (new Random(seed), new byte[length], new LeafList());

            // The zeros at the end repeat one leaf.
            random.NextBytes(file.AsSpan(0, length * 3 / 4));
            for (var end = 0; end < length;)
            {
                if (end > 0)
                    sink.Leaves.RemoveAt(sink.Leaves.Count - 1);
                end = Math.Min(length, end + 1 + random.Next(length / 4));
                using var part = new MemoryStream(file[sink.Leaves.Sum(leaf => leaf.ContentLength)..end]);
                await FileLeaves.SplitAsync(options, part, sink, default);
            }

            await using var leaves = sink.Leaves.ToAsyncEnumerable().GetAsyncEnumerator();
            using var whole = new MemoryStream(file);
            Assert.Equal(
                await ImportAsync(options, new("/file", ImportPartKind.File, whole)),
                await ImportAsync(options, new("/file", ImportPartKind.File, Stream.Null) { Leaves = leaves }));
        }
    }

    private static Task<Cid> ImportAsync(ImportOptions options, ImportPart part) =>
        new Importer(options, new LeafList(), new LeafList()).RunAsync(Enumerable.Repeat(part, 1).ToAsyncEnumerable(), default);

    private sealed class LeafList : IBlockSink, IImportOutput
    {
        public List<FileLeaf> Leaves { get; } = [];

        public ValueTask WriteAsync(IpldBlock block, CancellationToken cancellationToken)
        {
            Leaves.Add(new(block.Cid, block.Data.Length));
            return ValueTask.CompletedTask;
        }

        public ValueTask WriteAsync(ImportOutput output, CancellationToken cancellationToken) => ValueTask.CompletedTask;
    }
}
