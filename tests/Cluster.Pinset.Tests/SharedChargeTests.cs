using System.Text;
using Cluster.Fuzzing;
using Cluster.Fuzzing.ModelTargets;
using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;
using Cluster.Storage;
using Ipld;

namespace Cluster.Pinset.Tests;

public sealed class SharedChargeTests : IDisposable
{
    private const string Owner = "alice";

    private readonly StoreFixture _fixture = new();

    private long Usage => _fixture.Store.Owners.GetUsage(Owner).Bytes;

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void An_ancestor_that_is_requested_again_saves_only_what_is_paid_for_it()
    {
        var first = Add(1, 600);
        Add(2, 610, Derive(1, 10));
        Remove(first);

        var again = Add(1, size: 0);
        Assert.Equal(610, GetCharge(StoreFixture.Cid(2)).Bytes);

        _fixture.Store.Owners.Record(SizeQueue.Unmeasured, [(again, 600, SizeQueue.None)]);
        Assert.Equal(10, GetCharge(StoreFixture.Cid(2)).Bytes);
    }

    [Fact]
    public void Dropping_a_version_moves_its_charge_to_the_next()
    {
        var first = Add(1, 100);
        var second = Add(2, 100, Derive(1, 5));
        var third = Add(3, 101, Derive(2, 7));
        Assert.Equal(112, Usage);
        Remove(second);
        Assert.Equal(112, Usage);
        Remove(first);
        Assert.Equal(101, Usage);
        _fixture.Put(first.ToPin());
        Assert.Equal(112, Usage);
        Remove(first, third);
        Assert.Equal(0, Usage);
    }

    [Fact]
    public void Two_contents_cannot_each_rely_on_the_other()
    {
        var first = Add(1, 100);
        Add(2, 100, Derive(1, 1));
        Remove(first);
        Add(1, 100, Derive(2, 1));
        Assert.Equal(101, Usage);
    }

    [Fact]
    public void An_ancestor_that_only_another_user_keeps_saves_nothing()
    {
        _fixture.Put((Create(1, 100, null) with { Owner = "bob" }).ToPin());
        Add(2, 100, Derive(1, 1));
        Assert.Equal(100, Usage);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void The_charge_covers_the_distinct_blocks_and_is_the_same_after_a_rebuild(int seed)
    {
        var random = new Random(seed);
        var kept = new List<(int Number, PinningRequest Request, HashSet<int> Blocks)>();
        for (var number = 1; number <= 400; number++)
        {
            if (kept.Count > random.Next(2, 40))
            {
                var dropped = kept[random.Next(kept.Count)];
                kept.Remove(dropped);
                Remove(dropped.Request);
            }

            var (parent, _, shared) = kept.Count == 0 ? (0, null!, []) : kept[random.Next(4) == 0 ? random.Next(kept.Count) : ^1];
            HashSet<int> blocks = [.. shared.Where(_ => random.Next(20) > 0), .. Enumerable.Range(number * 10, random.Next(1, 10))];
            var lineage = Derive(parent, blocks.Except(shared).Count());
            Assert.Equal(lineage, Lineage.Parse(lineage.ToString()));
            kept.Add((number, Add(number, blocks.Count, lineage), blocks));
            Assert.InRange(Usage, kept.SelectMany(each => each.Blocks).Distinct().Count(), kept.Sum(each => each.Blocks.Count));
        }

        var before = Usage;
        byte[] totals = [0x10, (byte)'Q'];
        _fixture.Database.Put(totals, [.. _fixture.Database.GetBytes(totals).AsSpan(0, 24), 3], Durability.Synced);
        _fixture.Reopen();
        Assert.Equal(before, Usage);
    }

    [Fact]
    public void Any_lineage_is_read_or_ignored() => FuzzRunner.Run(
        LineageTarget.Fuzz, [Encoding.UTF8.GetBytes($"3 {StoreFixture.Cid(1)}:17 {StoreFixture.Cid(2)}:0")], 5_000, seed: 1);

    [Fact]
    public void Any_text_of_next_versions_reads_back() => FuzzRunner.Run(
        NextVersionsTarget.Fuzz, [Encoding.UTF8.GetBytes($"{StoreFixture.Cid(1)} {StoreFixture.Cid(2)}")], 5_000, seed: 1);

    private static PinningRequest Create(int number, long size, Lineage? lineage) =>
        new() { Id = PinningRequestId.Create(number), Cid = StoreFixture.Cid(number), Owner = Owner, Size = size, Lineage = lineage };

    private ContentCharge GetCharge(Cid content) => _fixture.Store.Owners.GetCharge(Owner, content);

    private Lineage Derive(int parent, long addedBytes) => SharedCharge.Derive([new(StoreFixture.Cid(parent), addedBytes)], GetCharge)!;

    private PinningRequest Add(int number, long size, Lineage? lineage = null)
    {
        var request = Create(number, size, lineage);
        _fixture.Put(request.ToPin());
        return request;
    }

    private void Remove(params PinningRequest[] requests)
    {
        using var transaction = _fixture.Store.Begin();
        Array.ForEach(requests, request => transaction.Remove(request.Id.ToEntryCid()));
        transaction.Commit(Durability.Buffered);
    }
}
