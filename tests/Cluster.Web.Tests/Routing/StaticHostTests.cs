using System.Text.Json.Nodes;
using Cluster.Web.Routing;

namespace Cluster.Web.Tests.Routing;

/// <summary>
/// Compares the style <c>web</c> with the recorded answers of Netlify's and Cloudflare's emulators. Every difference has a name here, and
/// docs/reference/sites.md lists those that matter to the owner of a site.
/// </summary>
public sealed class StaticHostTests
{
    private static readonly JsonNode Sites = Read("sites.json");
    private static readonly JsonNode Answers = Read("answers.json");

    private static readonly Dictionary<string, string[]> NetlifyDifferences = new()
    {
        ["a page has one proper form, with or without a final slash"] = ["pages /about/", "pages /guide", "pages /guide?a=1"],
        ["a final slash selects the directory"] = ["pages /both/"],
        ["redirects pass the reader's parameters on as written"] = ["rules /moved?a=1&b=x%20y", "rules /own-query?a=1"],
        ["a parameter that a rule has matched is not passed on"] = ["rules /store?id=7"],
        ["a placeholder cannot lead to another host"] = ["rules /top//example.com"],
        ["headers follow the requested path"] = ["rules /alias", "rules /mirror/page"],
        ["the rule files are not served"] = ["rules /_redirects", "rules /_headers"],
        ["the emulator does not decode paths"] = ["pages /files/two%20words.txt"],
        ["the emulator drops the fallback of a single-page application"] =
            ["application /settings/profile", "application /users/a.b?tab=1", "application /assets/missing.js"],
        ["the emulator ignores the error status of a rule"] = ["rules /removed", "rules /hidden"],
        ["the emulator ignores 404.html"] =
        [
            "pages /About", "pages /files/", "pages /missing", "pages /de/deep/missing",
            "rules /Moved", "rules /store", "rules /blog/2024", "rules /mirror/missing",
        ],
    };

    private static readonly Dictionary<string, string[]> CloudflareDifferences = new()
    {
        ["a page is also served under the name of its file"] = ["pages /index.html", "pages /about.html", "pages /guide/index.html"],
        ["the final slash is corrected with 301"] = ["pages /about/", "pages /guide", "pages /guide?a=1"],
        ["a single-page application needs a rule"] = ["bare /settings/profile", "bare /missing.js"],
        ["the fallback for a missing asset is not cached as an asset"] = ["application /assets/missing.js"],
        ["the default status is 301"] = ["rules /default"],
        ["patterns ignore a final slash"] = ["rules /moved/", "rules /slash", "rules /old"],
        ["a file takes precedence, unless the rule has an exclamation mark"] = ["rules /kept", "rules /forced"],
        ["the reader's parameters join those of the target"] = ["rules /own-query?a=1"],
        ["rules may have an error status or match parameters"] = ["rules /removed", "rules /hidden", "rules /store?id=7"],
        ["a later header replaces an earlier one"] = ["rules /head/a.txt"],
        ["the emulator fails for the rule files"] = ["rules /_redirects", "rules /_headers"],
    };

    /// <summary>Our answers to the requests for which we follow neither emulator.</summary>
    private static readonly Dictionary<string, string> OwnAnswers = new()
    {
        ["pages /about/"] = "301 /about",
        ["pages /guide"] = "301 /guide/",
        ["pages /guide?a=1"] = "301 /guide/?a=1",
        ["application /assets/missing.js"] = "200 /index.html",
        ["rules /own-query?a=1"] = "302 /new?from=rule&a=1",
        ["rules /removed"] = "410 /gone.html",
        ["rules /hidden"] = "404 /gone.html",
        ["rules /store?id=7"] = "302 /items/7",
        ["rules /_redirects"] = "404 /404.html",
        ["rules /_headers"] = "404 /404.html",
    };

    private static IEnumerable<string> Requests =>
        Sites.AsObject().SelectMany(static site => ReadLines(site.Value!["requests"]).Select(target => $"{site.Key} {target}"));

    [Theory]
    [InlineData("netlify")]
    [InlineData("cloudflare")]
    public void The_answers_differ_from_an_emulator_exactly_where_a_difference_is_named(string host)
    {
        var named = (host == "netlify" ? NetlifyDifferences : CloudflareDifferences).Values.SelectMany(static list => list).ToList();

        var wrong = Requests.Where(request => named.Contains(request) == (Answer(request) == GetRecorded(request, host)))
            .Select(request => $"{request}: ours is {Answer(request)}, and {host}'s is {GetRecorded(request, host)}").ToList();

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
        Assert.Empty(named.Except(Requests));
    }

    [Fact]
    public void The_answers_that_follow_neither_emulator_are_the_intended_ones() => Assert.Equal(
        OwnAnswers,
        Requests.Where(static request => Answer(request) != GetRecorded(request, "netlify"))
            .Where(static request => Answer(request) != GetRecorded(request, "cloudflare"))
            .ToDictionary(static request => request, Answer));

    private static JsonNode Read(string name) =>
        JsonNode.Parse(File.ReadAllText(Path.Combine(RepositoryPaths.Root, "tests", "data", "static-hosts", name)))!;

    private static string[] ReadLines(JsonNode? lines) => [.. lines!.AsArray().Select(static line => (string)line!)];

    private static (string Site, string Target) Split(string request) => (request.Split(' ')[0], request.Split(' ')[1]);

    private static string GetRecorded(string request, string host)
    {
        var (site, target) = Split(request);
        return (string)Answers[site]![target]![host]!;
    }

    /// <summary>Returns the router's answer in the notation of the record.</summary>
    private static string Answer(string request)
    {
        var (name, target) = Split(request);
        var rules = Sites[name]!.AsObject().Where(static part => part.Key.StartsWith('_'))
            .Select(static file => $"{file.Key}={string.Join('\n', ReadLines(file.Value))}");
        var site = new FakeSite([.. ReadLines(Sites[name]!["files"]), .. rules]);
        var (route, text) = (site.Route(SiteStyle.Web, target), site.Describe(SiteStyle.Web, target));
        var headers = route.Headers.Select(static header => $"{header.Name.ToLowerInvariant()}: {header.Value}");
        return string.Join(" | ", [route is FileRoute ? Uri.UnescapeDataString(text) : text, .. headers.Order(StringComparer.Ordinal)]);
    }
}
