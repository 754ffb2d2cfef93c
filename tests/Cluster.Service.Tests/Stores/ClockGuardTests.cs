using Cluster.Fuzzing;
using Cluster.Hosting.Clocks;

namespace Cluster.Service.Tests.Stores;

public sealed class ClockGuardTests
{
    private static readonly TimeSpan Jump = TimeSpan.FromDays(8);

    private readonly FakeTimeProvider _right = new();
    private readonly ShiftedTimeProvider _wall;

    public ClockGuardTests() => _wall = new(_right);

    [Fact]
    public void A_jump_is_left_out_until_the_peer_has_run_with_it_for_an_hour()
    {
        var guard = new ClockGuard(_wall);
        _wall.Shift = Jump;
        Assert.Equal(_right.GetUtcNow(), guard.GetSafeTime());
        _right.Advance(TimeSpan.FromMinutes(59));

        var restarted = new ClockGuard(_wall, guard.Read());

        Assert.Equal(_right.GetUtcNow(), restarted.GetSafeTime());
        _right.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(_wall.GetUtcNow(), restarted.GetSafeTime());
    }

    [Theory]
    [InlineData(8)]
    [InlineData(-8000)]
    public void A_clock_that_is_wrong_at_a_start_is_in_doubt_until_it_is_set_right(int days)
    {
        var last = new ClockGuard(_wall).Read();
        _right.Advance(TimeSpan.FromMinutes(20));
        Assert.Equal(TimeSpan.Zero, new ClockGuard(_wall, last).Read().Jump);
        _wall.Shift = TimeSpan.FromDays(days);

        var guard = new ClockGuard(_wall, last);

        Assert.Equal(days, Math.Round(guard.Read().Jump.TotalDays));
        Assert.True(guard.GetSafeTime() <= _right.GetUtcNow());
        _wall.Shift = TimeSpan.Zero;
        Assert.Equal(TimeSpan.Zero, guard.Read().Jump);
    }

    [Fact]
    public void Time_that_passes_and_small_corrections_are_no_jumps()
    {
        var guard = new ClockGuard(_wall);
        _right.Advance(Jump);
        _wall.Shift = TimeSpan.FromMinutes(1);
        Assert.False(guard.MayBeAhead);
    }

    [Fact]
    public void Any_record_is_used_or_rejected()
    {
        FuzzRunner.Run(Fuzz, ["""{"time":"2026-01-02T03:04:05Z","jump":"8.00:00:00","age":"00:10:00"}"""u8.ToArray()], 3000, seed: 1);

        void Fuzz(ReadOnlySpan<byte> input)
        {
            var bytes = input.ToArray();
            Assert.True(Record.Exception(() => new ClockGuard(_wall, ClockFile.Parse(bytes)).GetSafeTime()) is null or FormatException);
        }
    }
}
