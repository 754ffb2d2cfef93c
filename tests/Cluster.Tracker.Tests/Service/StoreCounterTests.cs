using System.Text;
using Cluster.Contracts.V1;
using Cluster.Hosting.Stores;
using Cluster.Tracker.Space;

namespace Cluster.Tracker.Tests.Service;

public sealed class StoreCounterTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("sc").FullName;
    private readonly StoreCounterFiles _counters;

    public StoreCounterTests()
    {
        var file = new StoreRecordFile(_root);
        foreach (var name in (string[])["blocks", "datastore"])
            file.Remember(StoreLocation.FromDatastore(_root, Directory.CreateDirectory(Path.Combine(_root, name)).Name), isAdopted: false);
        File.WriteAllText(Path.Combine(_root, "blocks", "SHARDING"), "");
        _counters = StoreCounterFiles.Find(file, file.Read())!;
    }

    private string BlocksFile => Path.Combine(_root, "blocks", StoreCounterFiles.FileName);

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData(7L, 7L, StoreMismatch.None)]
    [InlineData(7L, 8L, StoreMismatch.None)]
    [InlineData(8L, 8L, StoreMismatch.None)]
    [InlineData(9L, 9L, StoreMismatch.NewerBlocks)]
    [InlineData(9L, 7L, StoreMismatch.NewerBlocks | StoreMismatch.OlderPins)]
    [InlineData(6L, 7L, StoreMismatch.OlderBlocks)]
    [InlineData(0L, 0L, StoreMismatch.OlderBlocks)]
    [InlineData(7L, 6L, StoreMismatch.OlderPins)]
    [InlineData(7L, 9L, StoreMismatch.NewerPins)]
    [InlineData(7L, null, StoreMismatch.OlderPins)]
    [InlineData(null, 7L, StoreMismatch.NewerBlocks | StoreMismatch.OlderBlocks | StoreMismatch.OlderPins)]
    public void Only_counters_that_no_crash_can_leave_are_a_mismatch(long? blocks, long? pins, StoreMismatch expected) =>
        Assert.Equal(expected, CounterRule.Judge(new(blocks, pins), new() { WrittenCount = 7, BegunCount = 8 }));

    [Fact]
    public void The_records_and_the_repository_of_an_earlier_release_match() =>
        Assert.Equal(StoreMismatch.None, CounterRule.Judge(_counters.Read()!.Value, new SpaceRecord()));

    [Fact]
    public void An_empty_mount_point_gets_no_counter()
    {
        var blocks = Path.Combine(_root, "blocks");
        Array.ForEach(Directory.GetFiles(blocks), File.Delete);

        Assert.Null(_counters.Read());
        Assert.Throws<IOException>(() => _counters.Write(1));
        Assert.Empty(Directory.GetFiles(blocks));
    }

    [Fact]
    public void A_counter_is_read_as_it_was_written_and_other_bytes_are_no_counter()
    {
        var random = new Random(1);
        for (var i = 0; i < 2000; i++)
        {
            var count = random.NextInt64(1_000_000_000_000_000_000) >> random.Next(60);
            var bytes = Encoding.ASCII.GetBytes($"{count}\n");
            Assert.Equal(count, StoreCounterFiles.Parse(bytes));
            bytes[random.Next(bytes.Length - 1)] = (byte)random.GetItems<char>("\0-+.xÿ", 1)[0];
            Assert.Null(StoreCounterFiles.Parse(bytes));
        }

        Assert.Null(StoreCounterFiles.Parse([]));
        Assert.Null(StoreCounterFiles.Parse("9223372036854775807"u8));
    }

    [Theory]
    [InlineData(null, true)]
    [InlineData("0", true)]
    [InlineData("1000", false)]
    [InlineData("garbage", false)]
    public async Task Only_blocks_that_may_be_newer_than_the_records_stop_collections_also_after_a_restart(string? counter, bool collects)
    {
        await using var peer = await TrackerFixture.OpenAsync(new() { StoreCounters = _counters });
        await peer.RecordOriginAsync();
        await TrackerFixture.UntilAsync(() => _counters.Read()?.Blocks > 0);
        await peer.StopTrackerAsync();
        peer.Connector.HasBlocks = true;
        if (counter is not null)
            await File.WriteAllTextAsync(BlocksFile, counter);

        for (var start = 0; start < 2; start++)
        {
            await peer.StartTrackerAsync();
            Assert.Equal(collects, await peer.MayCollectAsync(isOrdered: false));
            await peer.StopTrackerAsync();
        }
    }
}
