using Cluster.Connector.Volunteering;
using Ipld;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Connector.Tests;

public sealed class DiskSizeTests
{
    private const ulong Unit = 4096;

    private readonly Dictionary<Cid, byte[]> _blocks = [];
    private int _fetches;

    [Theory]
    [InlineData(5000, 400)]
    [InlineData(100, 30, 30)]
    [InlineData(5000, 8, 8, 8)]
    [InlineData(200_000, 20)]
    public async Task The_estimate_for_folders_of_small_files_is_what_their_blocks_take(int fileBytes, params int[] fanouts)
    {
        var root = AddTree(fileBytes, fanouts);
        Assert.Equal(1, await EstimateAsync(root) / CountDiskBytes(), tolerance: 0.02);
        Assert.InRange(_fetches, 1, 64);
    }

    [Fact]
    public async Task Small_files_beside_large_ones_are_counted()
    {
        var root = AddFolder([AddTree(30_000, [30]), AddTree(100, [20, 40]), AddTree(9000, [100])]);
        Assert.Equal(1, await EstimateAsync(root) / CountDiskBytes(), tolerance: 0.1);
    }

    [Fact]
    public void A_small_file_is_no_fingerprint_of_its_folder()
    {
        var (license, data) = (AddTree(1000, []), AddTree(100_000, []));
        var first = GetFingerprints(license, data);
        Assert.Empty(first.Intersect(GetFingerprints(license, AddTree(100_000, []))));
        Assert.NotEmpty(first.Intersect(GetFingerprints(AddTree(1000, []), data)));

        ulong[] GetFingerprints(params DagPbLink[] links) => [.. DiskSizeEstimator.GetFingerprints(_blocks[AddFolder(links).Cid])];
    }

    [Fact]
    public async Task The_size_of_a_repository_includes_the_measured_overhead_which_shrinks_with_it()
    {
        var footprint = new RepositoryFootprint(() => 1600, new FakeTimeProvider(), NullLogger.Instance);
        Assert.Equal(1000UL, footprint.GetDiskSize(1000));
        await footprint.WhenIdle;
        Assert.Equal((1600UL, 800UL), (footprint.GetDiskSize(1000), footprint.GetDiskSize(500)));
    }

    [Fact]
    public void A_tree_takes_the_units_that_are_allocated_to_its_files()
    {
        var folder = Directory.CreateTempSubdirectory("footprint-");
        try
        {
            var path = Path.Combine(folder.CreateSubdirectory("blocks").FullName, "block");
            var before = FileFootprint.ReadTree(folder.FullName, default);
            File.WriteAllBytes(path, System.Security.Cryptography.RandomNumberGenerator.GetBytes(5000));
            Assert.InRange(FileFootprint.Read(path), 5001UL, 1UL << 20);
            Assert.Equal(before + FileFootprint.Read(path), FileFootprint.ReadTree(folder.FullName, default));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private double CountDiskBytes() => _blocks.Values.Sum(block => Math.Ceiling((double)block.Length / Unit) * Unit);

    private Task<double> EstimateAsync(DagPbLink root) =>
        new DiskSizeEstimator(FetchAsync, Unit).EstimateAsync(root.Cid, _blocks[root.Cid], default);

    private Task<byte[]> FetchAsync(Cid cid, CancellationToken cancellationToken)
    {
        _fetches++;
        return Task.FromResult(_blocks[cid]);
    }

    private DagPbLink AddTree(int fileBytes, int[] fanouts)
    {
        if (fanouts is [var count, .. var below])
            return AddFolder([.. Enumerable.Range(0, count).Select(_ => AddTree(fileBytes, below))]);
        var data = new byte[fileBytes];
        new Random(_blocks.Count).NextBytes(data);
        return Add([], new() { Type = UnixFsType.File, Data = data, FileSize = (ulong)fileBytes });
    }

    private DagPbLink AddFolder(DagPbLink[] links) => Add(links, new() { Type = UnixFsType.Directory });

    private DagPbLink Add(DagPbLink[] links, UnixFsNode fields)
    {
        var block = DagPbNode.Encode(links, fields.Encode());
        var cid = CidPrefix.V1.Sum(Multicodec.DagPb, block);
        _blocks[cid] = block;
        return new(cid, $"{_blocks.Count:D5}", (ulong)(block.Length + links.Sum(link => (long)link.Size)));
    }
}
