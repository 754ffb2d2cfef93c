using System.Text;
using Cluster.CommandLine;
using Cluster.Fuzzing;

namespace Cluster.Ctl.Tests;

public sealed class ByteSizeTests
{
    [Theory]
    [InlineData("0", 0L)]
    [InlineData("0.1", 1L)]
    [InlineData("20GB", 20_000_000_000)]
    [InlineData("1.5 kib", 1536L)]
    [InlineData("3M", 3_000_000L)]
    [InlineData("", null)]
    [InlineData("-1", null)]
    [InlineData("1,5GB", null)]
    [InlineData("2XiB", null)]
    [InlineData("9999PiB", null)]
    public void A_size_is_read_or_rejected(string text, long? expected) =>
        Assert.Equal(expected, ByteSize.TryParse(text, out var bytes) ? bytes : null);

    [Fact]
    public void Fuzzed_sizes_are_rejected_or_read_back() =>
        FuzzRunner.Run(Fuzz, [[.. "1.5 TiB"u8], [.. "9223372036854775807"u8], [.. "8191.999PiB"u8]], 5000, 30);

    [Fact]
    public void No_text_throws_or_turns_a_quota_into_none()
    {
        var random = new Random(1);
        for (var i = 0; i < 20_000; i++)
        {
            var text = "1" + random.GetString("0123456789.", random.Next(32)) + random.GetString(" kMGPiB-é", random.Next(4));
            Assert.True(!ByteSize.TryParse(text, out var bytes) || bytes > 0, text);
        }
    }

    private static void Fuzz(ReadOnlySpan<byte> data)
    {
        if (ByteSize.TryParse(Encoding.UTF8.GetString(data), out var bytes))
            Assert.True(ByteSize.TryParse(FormattableString.Invariant($"{bytes} B"), out var again) && again == bytes);
    }
}
