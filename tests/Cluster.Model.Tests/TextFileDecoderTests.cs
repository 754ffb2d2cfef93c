using System.Text;

namespace Cluster.Model.Tests;

public sealed class TextFileDecoderTests
{
    private const string Text = "{\r\n  \"peername\": \"Käse 🧀 \uFFFD\"\r\n}\r\n";

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    [InlineData("utf-32")]
    [InlineData("utf-32BE")]
    public void Unicode_text_is_read_if_it_is_UTF_8_or_has_a_byte_order_mark(string name)
    {
        var encoding = Encoding.GetEncoding(name);
        Assert.Equal(Text, TextFileDecoder.Decode([.. encoding.GetPreamble(), .. encoding.GetBytes(Text)]));
        if (name == "utf-8")
            Assert.Equal(Text, TextFileDecoder.Decode(encoding.GetBytes(Text)));
        else
            Assert.Contains("UTF-8", Assert.Throws<FormatException>(() => TextFileDecoder.Decode(encoding.GetBytes(Text))).Message);
    }

    [Fact]
    public void Other_text_is_refused_with_its_line() => Assert.Equal(
        "line 2 is not UTF-8 text: save the file as UTF-8",
        Assert.Throws<FormatException>(() => TextFileDecoder.Decode(Encoding.Latin1.GetBytes("{\n  \"peername\": \"Käse\"\n}"))).Message);

    [Fact]
    public void An_undecodable_byte_is_refused_behind_a_byte_order_mark_too() =>
        Assert.Throws<FormatException>(() => TextFileDecoder.Decode([0xEF, 0xBB, 0xBF, (byte)'a', 0xE4, (byte)'b']));

    [Fact]
    public void An_empty_file_is_empty_text() => Assert.Empty(TextFileDecoder.Decode([]));
}
