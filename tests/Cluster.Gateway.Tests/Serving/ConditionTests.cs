using Cluster.Gateway.Content.Responses;
using Cluster.Gateway.Http;
using Microsoft.AspNetCore.Http;

namespace Cluster.Gateway.Tests.Serving;

public sealed class ConditionTests
{
    private const string Then = "Thu, 02 Jan 2020 03:04:05 GMT";
    private const string Before = "Tue, 01 Jan 2019 00:00:00 GMT";

    [Theory]
    [InlineData("If-Match: \"x\", \"a\"", 206)]
    [InlineData("If-Match: *", 206)]
    [InlineData("If-Match: W/\"a\"", 412)]
    [InlineData("If-Match: malformed", 412)]
    [InlineData("If-Match: \"x\"|If-None-Match: \"a\"", 412)]
    [InlineData($"If-Match: \"a\"|If-Unmodified-Since: {Before}", 206)]
    [InlineData($"If-Unmodified-Since: {Before}", 412)]
    [InlineData($"If-Unmodified-Since: {Then}", 206)]
    [InlineData("If-Unmodified-Since: yesterday", 206)]
    [InlineData("If-None-Match: W/\"a\"", 304)]
    [InlineData($"If-None-Match: \"x\"|If-Modified-Since: {Then}", 206)]
    [InlineData($"If-Modified-Since: {Then}", 304)]
    [InlineData($"If-Modified-Since: {Before}", 206)]
    [InlineData("If-Range: \"a\"", 206)]
    [InlineData("If-Range: W/\"a\"", 200)]
    [InlineData($"If-Range: {Then}", 206)]
    [InlineData($"If-Range: {Before}", 200)]
    public void Conditions_apply_in_the_order_of_the_standard(string conditions, int status)
    {
        var headers = new HeaderDictionary { ["Range"] = "bytes=1-" };
        foreach (var condition in conditions.Split('|').Select(line => line.Split(": ", 2)))
            headers[condition[0]] = condition[1];

        Assert.Equal(status, Preconditions.Evaluate(headers, "\"a\"", new DateTimeOffset(2020, 1, 2, 3, 4, 5, default), hasRanges: true));
    }

    [Fact]
    public async Task Every_kind_of_answer_obeys_them_and_a_failure_is_not_cached()
    {
        await using var content = await ContentFixture.StartAsync();
        var root = content.AddSite("a.txt=text");

        foreach (var rest in (string[])["/a.txt", "/", "?format=raw", "?format=tar", "?format=car"])
        {
            using var response = await content.GetAsync($"/ipfs/{root}{rest}", "If-Match: \"other\"");
            Assert.Equal((412, "no-store"), ((int)response.StatusCode, response.GetHeader("Cache-Control")));
            Assert.Equal("304 ", await content.ReadAsync($"/ipfs/{root}{rest}", "If-None-Match: *"));
        }
    }
}
