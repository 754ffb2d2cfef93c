using System.Text;
using Cluster.Fuzzing;
using Cluster.Gateway.Content.Links;
using Cluster.Web.Routing;

namespace Cluster.Gateway.Tests.Serving;

public sealed class SharedNameTests
{
    [Theory]
    [InlineData("%PDF-1.1", ".pdf")]
    [InlineData("PK\u0003\u0004 word/document.xml", ".docx")]
    [InlineData("PK\u0003\u0004 password/a.txt", ".zip")]
    [InlineData("\u00ef\u00bb\u00bf\r\n<!DOCTYPE html><svg>", ".html")]
    [InlineData("<h1>A page", "")]
    [InlineData("ID3 is a tag", ".txt")]
    [InlineData("\0\u0001", "")]
    public void The_content_decides_the_extension(string start, string expected) =>
        Assert.Equal(expected, FileExtensions.Guess(Encoding.Latin1.GetBytes(start)));

    [Theory]
    [InlineData("Offer v1.2", "")]
    [InlineData("For Dr. Lee", "")]
    [InlineData("Old files.7z", ".7z")]
    public void A_dot_in_a_title_begins_no_extension(string name, string expected) => Assert.Equal(expected, LinkNames.GetExtension(name));

    [Fact]
    public void A_long_name_keeps_its_extension_and_whole_characters() =>
        Assert.Equal(new string('a', 95) + ".pdf", LinkNames.FromTitle(new string('a', 95) + "😀 and more.pdf"));

    [Fact]
    public void Any_title_and_content_give_a_name_that_a_link_accepts() => FuzzRunner.Run(
        data =>
        {
            var name = LinkNames.FromTitle(Encoding.UTF8.GetString(data) + FileExtensions.Guess(data));
            Assert.Equal(name, LinkNames.FromTitle(name));
            Assert.NotNull(UrlPath.FromText("/" + name));
        },
        [[.. "PK\u0003\u0004/../a.b"u8], new byte[300]],
        1000,
        1);
}
