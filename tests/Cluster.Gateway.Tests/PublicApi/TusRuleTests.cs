using Cluster.Gateway.PublicApi.Uploads;

namespace Cluster.Gateway.Tests.PublicApi;

public sealed class TusRuleTests
{
    [Theory]
    [InlineData("HEAD", 429, false, 423)]
    [InlineData("HEAD", 500, false, 423)]
    [InlineData("HEAD", 503, false, 423)]
    [InlineData("HEAD", 404, false, 404)]
    [InlineData("POST", 429, false, 423)]
    [InlineData("PATCH", 429, false, 423)]
    [InlineData("PATCH", 409, true, 423)]
    [InlineData("PATCH", 409, false, 409)]
    [InlineData("PATCH", 503, true, 503)]
    [InlineData("PATCH", 403, true, 403)]
    public void A_passing_condition_gets_a_status_that_clients_repeat(string method, int status, bool hasReadBody, int expected) =>
        Assert.Equal(expected, TusStatus.Choose(method, status, hasReadBody));

    [Theory]
    [InlineData("relativePath=null", "1.jpg")]
    [InlineData("relativePath=/trip/monday/1.jpg", "trip/monday/1.jpg")]
    [InlineData("relativePath=trip/before-renaming.jpg", "trip/1.jpg")]
    [InlineData("relativePath=trip/1.jpg path=chosen", "chosen")]
    [InlineData("path=a/", "a/1.jpg")]
    [InlineData("relativePath=trip/1.jpg path=a/", "a/trip/1.jpg")]
    public void A_file_keeps_its_place_in_a_dropped_directory(string pairs, string expected) =>
        Assert.Equal(expected, Parse($"folder=inbox filename=1.jpg {pairs}").ToRequest().File.Path);

    private static TusMetadata Parse(string pairs) => TusMetadata.Parse(string.Join(',', pairs.Split(' ')
        .Select(static pair => pair.Split('='))
        .Select(static pair => $"{pair[0]} {Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes(pair[1]))}")));
}
