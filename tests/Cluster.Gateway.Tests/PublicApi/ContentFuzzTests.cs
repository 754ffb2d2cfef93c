using System.Text;
using Cluster.Fuzzing;
using Cluster.Gateway.PublicApi.Content;
using Microsoft.AspNetCore.Http;

namespace Cluster.Gateway.Tests.PublicApi;

public sealed class ContentFuzzTests
{
    private const int Iterations = 4000;

    [Fact]
    public void No_range_selects_bytes_outside_the_file() =>
        FuzzRunner.Run(SelectRange, [.. Texts("bytes=2-4", "bytes=-3", "bytes=9-", "bytes=0-1,4-5")], Iterations, 1);

    [Fact]
    public void No_content_is_guessed_to_be_a_page_or_a_script() =>
        FuzzRunner.Run(GuessType, [.. Texts("<html>ü", "RIFF0000WEBP", "0000ftypisom", "%PDF-1.7", "<svg/>")], Iterations, 2);

    private static IEnumerable<byte[]> Texts(params string[] texts) => texts.Select(Encoding.UTF8.GetBytes);

    private static void SelectRange(ReadOnlySpan<byte> data)
    {
        var headers = new HeaderDictionary { ["Range"] = Encoding.Latin1.GetString(data) };
        foreach (var size in (long[])[0, 10, long.MaxValue])
        {
            var (status, offset, length) = FileSelection.FromHeaders(headers, "\"tag\"", size);
            Assert.InRange(offset, 0, size);
            Assert.InRange(length, status == 206 ? 1 : 0, size - offset);
        }
    }

    private static void GuessType(ReadOnlySpan<byte> data) => Assert.DoesNotMatch("html|xml|script", MediaTypes.Guess(data));
}
