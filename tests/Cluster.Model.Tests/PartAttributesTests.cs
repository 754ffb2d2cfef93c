using Cluster.Fuzzing;
using Cluster.Fuzzing.ModelTargets;
using Ipld;

namespace Cluster.Model.Tests;

public sealed class PartAttributesTests
{
    [Fact]
    public void The_field_name_of_kubo_is_read()
    {
        Assert.True(PartAttributes.TryParse("file?mode=0104755&mtime=-5&mtime-nsecs=7", out var attributes));
        Assert.Equal(new EntryAttributes(0b100_111_101_101, (-5, 7)), attributes);
    }

    [Theory]
    [InlineData("file?mode=9")]
    [InlineData("file?mode=777777777777")]
    [InlineData("file?mtime=soon")]
    [InlineData("file?mtime=1&mtime-nsecs=1000000000")]
    public void A_malformed_value_is_refused(string name) => Assert.False(PartAttributes.TryParse(name, out _));

    [Fact]
    public void Any_field_name_is_read_or_refused() =>
        FuzzRunner.Run(PartAttributesTarget.Fuzz, ["file?mode=0644&mtime=1700000000&mtime-nsecs=5"u8.ToArray()], 5_000, seed: 1);
}
