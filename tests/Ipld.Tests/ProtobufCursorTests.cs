using System.Buffers;
using Google.Protobuf;

namespace Ipld.Tests;

public sealed class ProtobufCursorTests
{
    [Fact]
    public void The_encoder_writes_the_bytes_of_Google_Protobuf_and_the_cursor_reads_them_back()
    {
        var random = new Random(1);
        for (var round = 0; round < 2000; round++)
        {
            var field = Math.Max(1, random.Next(1 << 29) >> random.Next(29));
            var number = ((ulong)random.NextInt64() << 1) >> random.Next(64);
            var bytes = new byte[random.Next(300)];
            random.NextBytes(bytes);
            using var expected = new MemoryStream();
            using (var google = new CodedOutputStream(expected, leaveOpen: true))
            {
                google.WriteTag(field, WireFormat.WireType.Varint);
                google.WriteUInt64(number);
                google.WriteTag(field, WireFormat.WireType.LengthDelimited);
                google.WriteBytes(ByteString.CopyFrom(bytes));
            }

            var output = new ArrayBufferWriter<byte>();
            ProtobufEncoder.Number(output, field, number);
            ProtobufEncoder.Bytes(output, field, bytes);
            Assert.Equal(expected.ToArray(), output.WrittenSpan.ToArray());

            var cursor = new ProtobufCursor(output.WrittenSpan);
            Assert.True(cursor.Next());
            Assert.Equal((field, number), (cursor.Field, cursor.Number));
            Assert.Equal(ProtobufEncoder.SizeOfNumber(field, number), cursor.RawField.Length);
            Assert.True(cursor.Next());
            Assert.Equal(bytes, cursor.Bytes.ToArray());
            Assert.False(cursor.Next());
            Assert.Null(cursor.Error);
        }
    }

    [Theory]
    [InlineData("0B08010C0801", null)]
    [InlineData("08", "unexpected EOF")]
    [InlineData("0A0201", "unexpected EOF")]
    [InlineData("0D0102", "unexpected EOF")]
    [InlineData("0B0801", "unexpected EOF")]
    [InlineData("0001", "invalid field number")]
    [InlineData("08FFFFFFFFFFFFFFFFFF02", "variable length integer overflow")]
    [InlineData("0B14", "mismatching end group marker")]
    [InlineData("0F", "cannot parse reserved wire type")]
    public void A_malformed_message_ends_the_walk_with_its_first_error(string hex, string? error)
    {
        Assert.Equal(error, SkipAll(new(Convert.FromHexString(hex))));
        var thrown = Record.Exception(() => SkipAll(new(Convert.FromHexString(hex), static reason => new FormatException(reason))));
        Assert.Equal(error, thrown?.Message);
    }

    [Fact]
    public void Groups_cannot_be_nested_without_end() =>
        Assert.NotNull(SkipAll(new(Enumerable.Repeat((byte)0x0B, 1_000_000).ToArray())));

    private static string? SkipAll(ProtobufCursor cursor)
    {
        while (cursor.NextTag())
            cursor.Skip();
        return cursor.Error;
    }
}
