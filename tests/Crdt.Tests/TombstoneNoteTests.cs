using System.Buffers;

namespace Crdt.Tests;

public sealed class TombstoneNoteTests
{
    [Theory]
    [InlineData("", "")]
    [InlineData("ann", "1A03616E6E")]
    [InlineData("ann\0k", "1A03616E6EB20602006B")]
    [InlineData("\0", "B2060100")]
    public void Only_the_text_before_a_NUL_is_the_value_and_all_of_it_is_read_back(string note, string fields)
    {
        var delta = new Delta { Tombstones = [new("/k", "/i") { Note = note }] };
        var output = new ArrayBufferWriter<byte>();

        delta.WriteTo(output);

        Assert.Equal($"0A022F6B12022F69{fields}", Convert.ToHexString(output.WrittenSpan[2..]));
        Assert.Equal((delta.Size, note), (output.WrittenCount, Delta.Parse(output.WrittenMemory).Tombstones[0].Note));
    }
}
