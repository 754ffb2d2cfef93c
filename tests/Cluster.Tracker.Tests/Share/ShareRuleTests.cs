using Cluster.Tracker.Deletion;
using Cluster.Tracker.Share;
using Ipld;

namespace Cluster.Tracker.Tests.Share;

public sealed class ShareRuleTests
{
    private const long Gigabyte = 1_000_000_000;

    /// <summary>One terabyte in 5,000 pins of log-normal sizes, on volunteers with budgets from 20 to 500 GB.</summary>
    [Theory]
    [InlineData(10, 79, 13)]
    [InlineData(20, 95, 52)]
    [InlineData(40, 99.8, 93)]
    public void Volunteers_cover_an_archive_without_coordination(int volunteers, double once, double thrice)
    {
        var (sizes, copies) = (CreateSizes(5000, 1000 * Gigabyte), new int[5000]);
        for (var volunteer = 0; volunteer < volunteers; volunteer++)
        {
            var budget = (long)(20 * Gigabyte * Math.Pow(25, (volunteer + 0.5) / volunteers));
            var pins = CreatePins(volunteer, sizes);
            Choose(pins, budget);
            Assert.InRange(pins.Where(IsTaken).Sum(pin => pin.Size), budget * 0.85, budget * 0.9);
            foreach (var (index, _) in pins.Index().Where(each => IsTaken(each.Item)))
                copies[index]++;
        }

        Assert.Equal(once, GetPercent(1), tolerance: 3);
        Assert.Equal(thrice, GetPercent(3), tolerance: 3);

        double GetPercent(int minimum) => 100.0 * sizes.Where((_, index) => copies[index] >= minimum).Sum() / sizes.Sum();
    }

    [Fact]
    public void A_full_volunteer_fetches_little_more_than_its_share_of_new_content()
    {
        var pins = CreatePins(1, CreateSizes(6000, 1200 * Gigabyte));
        Choose(pins[..5000], 200 * Gigabyte);
        var fetched = 0L;
        for (var count = 5010; count <= pins.Length; count += 10)
        {
            var before = pins.Where(IsTaken).ToList();
            Choose(pins[..count], 200 * Gigabyte);
            fetched += pins.Where(IsTaken).Except(before).Sum(pin => pin.Size);
        }

        Assert.InRange(fetched / (pins[5000..].Sum(pin => pin.Size) * 180.0 / 1200), 0.5, 2.5);
    }

    [Fact]
    public void Thirty_updates_change_no_choice()
    {
        var pins = CreatePins(1, CreateSizes(200, 10 * Gigabyte));
        Choose(pins, 2 * Gigabyte);
        var choices = pins.Select(IsTaken).ToList();
        for (var day = 0; day < 30; day++)
        {
            var updates = Array.ConvertAll(pins, pin => new ShareEntry(pin.Cid, pin.Rank) { Size = pin.Size });
            Choose([.. pins, .. updates], 2 * Gigabyte);
            Choose(pins = updates, 2 * Gigabyte);
            Assert.Equal(choices, pins.Select(IsTaken));
        }
    }

    [Fact]
    public void Versions_that_are_charged_in_full_stay_skipped_until_that_ends_but_an_update_is_taken()
    {
        ShareEntry[] pins = [Create(1, 60), Create(1, 60), Create(1, 20)];
        Choose(pins, 100);
        Assert.All(pins, pin => Assert.True(IsTaken(pin)));
        Array.ForEach(pins, pin => pin.ChargedInFullUntil = TimeSpan.FromDays(1));
        Choose(pins, 100);
        Assert.Equal([true, false, true], pins.Select(IsTaken));
        Choose(pins = [.. pins, Create(1, 61)], 100);
        Assert.Equal([true, false, true, true], pins.Select(IsTaken));
        ShareRule.Choose([pins], 100, TimeSpan.FromDays(2));
        Assert.All(pins, pin => Assert.True(IsTaken(pin)));
    }

    [Fact]
    public void A_required_pin_comes_first_and_displaces_the_worst_rank()
    {
        ShareEntry[] pins = [Create(1, 40), Create(2, 1000), Create(3, ShareEntry.NoSize), Create(4, 40), Create(5, 30)];
        Choose(pins, 100);
        Assert.Equal([true, false, false, true, false], pins.Select(IsTaken));
        pins[4].Choice = ShareChoice.Required;
        Choose(pins, 100);
        Assert.Equal([pins[0]], pins.Where(IsTaken));
    }

    [Theory]
    [InlineData(125, 0, false, true)]
    [InlineData(5, 95, false, true)]
    [InlineData(5, 88, false, true)]
    [InlineData(5, 80, false, false)]
    [InlineData(5, 125, true, false)]
    public void Nothing_is_given_up_for_a_required_pin_that_cannot_fit(long first, long second, bool hasSecond, bool keepsShare)
    {
        ShareEntry[] pins = [Create(1, 40), Create(2, 40), Create(3, first), Create(4, Math.Max(1, second))];
        (pins[2].Choice, pins[3].Choice, pins[3].HasCopy) = (ShareChoice.Required, ShareChoice.Required, hasSecond);
        Choose(pins, 100);
        Assert.Equal([keepsShare, keepsShare], pins[..2].Select(IsTaken));
    }

    [Fact]
    public void A_pin_waits_for_the_size_of_a_better_one_unless_that_cannot_be_found()
    {
        ShareEntry[] pins = [Create(1, 0), Create(2, 40)];
        Assert.Equal([pins[0]], Choose(pins, 100));
        Assert.Equal(ShareChoice.Undecided, pins[1].Choice);
        pins[0].Postpone(TimeSpan.Zero);
        Assert.Empty(Choose(pins, 100));
        Assert.Equal(ShareChoice.Taken, pins[1].Choice);
    }

    [Fact]
    public void No_further_size_is_read_after_a_thousand_misses()
    {
        ShareEntry[] pins = [.. Enumerable.Range(0, 5000).Select(rank => Create((ulong)rank, 0))];
        while (Choose(pins, 100).ToList() is [_, ..] unsized)
            unsized.ForEach(pin => pin.Size = 10);
        Assert.InRange(pins.Count(pin => pin.Size > 0), 1009, 1300);
        Assert.Equal(4991, pins.Count(pin => pin.Choice == ShareChoice.Skipped));
    }

    [Theory]
    [InlineData(true, true, true)]
    [InlineData(true, false, false)]
    [InlineData(false, true, false)]
    public void A_copy_goes_only_if_it_is_skipped_and_a_publisher_has_confirmed(bool isSkipped, bool isConfirmed, bool goes)
    {
        var displacement = new Displacement(isSkipped, isConfirmed ? null : "it has not pinned the CID yet");
        var facts = new DeletionFacts(SpareKind.Moved) { MatchesPinset = true, Displacement = displacement };
        Assert.Equal(goes, DeletionRule.FindObstacle(facts) is null);
        Assert.NotNull(DeletionRule.FindObstacle(facts with { IsInRetention = true }));
    }

    private static bool IsTaken(ShareEntry pin) => pin.Choice == ShareChoice.Taken;

    private static ShareEntry Create(ulong rank, long size) => new(default, rank) { Size = size };

    private static IReadOnlyList<ShareEntry> Choose(ShareEntry[] pins, long budget) =>
        ShareRule.Choose([.. pins.GroupBy(pin => pin.Rank).OrderBy(group => group.Key).Select(Enumerable.ToArray)], budget, TimeSpan.Zero);

    private static ShareEntry[] CreatePins(int volunteer, long[] sizes) =>
    [
        .. sizes.Select((size, index) =>
            Create(ShareRule.GetRank([(byte)volunteer], Cid.FromBytes([1, 0x55, 0, 4, .. BitConverter.GetBytes(index)])), size)),
    ];

    private static long[] CreateSizes(int count, long total)
    {
        var random = new Random(1);
        var weights = Enumerable.Range(0, count)
            .Select(_ => Math.Exp(Math.Sqrt(-2 * Math.Log(1 - random.NextDouble())) * Math.Cos(Math.Tau * random.NextDouble()))).ToArray();
        var scale = total / weights.Sum();
        return Array.ConvertAll(weights, weight => (long)(weight * scale));
    }
}
