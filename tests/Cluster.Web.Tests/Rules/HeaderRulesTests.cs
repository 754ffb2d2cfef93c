using System.Text;
using Cluster.Web.Rules;

namespace Cluster.Web.Tests.Rules;

public sealed class HeaderRulesTests
{
    private const string Site = """
        /*
          X-Frame-Options: DENY
          Cache-Control: no-cache
        # Hashed files
        /assets/*  # from the bundler
          cache-control: public
          cache-control: max-age=31536000
        /embed/:name
          ! X-Frame-Options
        https://old.example.org/*
          X-Robots-Tag: noindex
        /*.wasm
        Link: <https://example.org/a>; rel=preload
        """;

    [Theory]
    [InlineData("/", null, "X-Frame-Options=DENY|Cache-Control=no-cache")]
    [InlineData("/assets/a.js", null, "X-Frame-Options=DENY|cache-control=public, max-age=31536000")]
    [InlineData("/assets/missing.js", "/index.html", "X-Frame-Options=DENY|Cache-Control=no-cache")]
    [InlineData("/embed/map/", null, "X-Frame-Options=removed|Cache-Control=no-cache")]
    [InlineData("/a/b.wasm", null, "X-Frame-Options=DENY|Cache-Control=no-cache|Link=<https://example.org/a>; rel=preload")]
    public void Later_paths_replace_and_remove_headers(string path, string? sentPath, string expected)
    {
        var rules = Parse(Site);
        Assert.Empty(rules.Findings.Kept);
        var changes = rules.Match("example.org", path, sentPath);
        Assert.Equal(expected, string.Join('|', changes.Select(c => $"{c.Name}={c.Value ?? "removed"}")));
    }

    [Fact]
    public void A_path_with_a_host_applies_to_that_host() =>
        Assert.Contains(new HeaderChange("X-Robots-Tag", "noindex"), Parse(Site).Match("old.example.org", "/a"));

    [Theory]
    [InlineData("/*\n  Basic-Auth: a:b", "_headers:2: the header Basic-Auth is not supported")]
    [InlineData("/*\n  set-cookie: a=b", "_headers:2: the header set-cookie is not supported")]
    [InlineData("/*\n  X-Accel-Redirect: /b", "_headers:2: the header X-Accel-Redirect is not supported")]
    [InlineData("/*\n  ! Content-Length", "_headers:2: the header Content-Length is not supported")]
    [InlineData("/*\n  A: \u201Cb\u201D", "_headers:2: the value of A may have only")]
    [InlineData("/*\n  script-src 'self'", "_headers:2: this is neither")]
    [InlineData("A: b", "_headers:1: a header needs a line with a path")]
    [InlineData("/* A: b", "_headers:1: a path must stand alone")]
    [InlineData("/a\n/*/*\n  A: b", "_headers:2: the path /*/* may have only one")]
    public void An_unusable_line_is_named_and_skipped(string text, string finding)
    {
        var rules = Parse(text);
        Assert.True(rules.Findings.HasErrors);
        Assert.StartsWith(finding, Assert.Single(rules.Findings.Kept).ToString());
        Assert.Empty(rules.Match("example.org", "/a"));
    }

    [Fact]
    public void A_path_has_a_limited_number_of_headers_of_a_limited_length()
    {
        var many = string.Concat(Enumerable.Range(0, RuleLimits.MaxHeadersOfPath + 1).Select(i => $"A{i}: b\n"));
        Assert.Contains("more than 100 headers", Assert.Single(Parse("/*\n" + many).Findings.Kept).Text);
        var half = $"A: {new string('b', RuleLimits.MaxHeaderLength / 2)}\n";
        Assert.StartsWith("_headers:3: the header A is longer", Assert.Single(Parse("/*\n" + half + half).Findings.Kept).ToString());
    }

    private static HeaderRules Parse(string text) => HeaderRules.Parse(Encoding.UTF8.GetBytes(text));
}
