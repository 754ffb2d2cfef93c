using System.Text;
using Cluster.Ctl.Commands;
using Cluster.Fuzzing;

namespace Cluster.Ctl.Tests;

public sealed class RedirectsFileTests
{
    private const string Rules = "# moved\r\n\r\n/old  /new.html 301\r\n/app/*\t/index.html\n";

    [Theory]
    [InlineData(Rules, null)]
    [InlineData("\ufeff" + Rules, "begins with a byte order mark")]
    [InlineData(Rules + "/alone", "has no rule in line 5")]
    [InlineData("old /new", "has no rule in line 1")]
    [InlineData("/old /new 301 Country=de", "has no rule in line 1")]
    public void A_mistake_is_named(string text, string? mistake) =>
        Assert.Equal(mistake, RedirectsFile.FindMistake(Encoding.UTF8.GetBytes(text))?.Split('.', ',')[0]);

    [Fact]
    public void Any_bytes_are_judged_without_being_quoted() => FuzzRunner.Run(
        input => Assert.Matches(@"^[ -~]*\z", RedirectsFile.FindMistake(input) ?? ""), [Encoding.UTF8.GetBytes(Rules)], 2_000, seed: 1);
}
