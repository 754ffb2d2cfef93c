using System.IO.Compression;
using System.Text;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Budgets;
using Cluster.Gateway.Content.Responses;
using Cluster.Gateway.Http;
using Cluster.Model.Configuration;
using Ipld;

namespace Cluster.Gateway.Tests.Serving;

/// <summary>
/// A gateway that keys have closed, although it would serve all that is stored. The pin belongs to alice, who has made links to a folder
/// and to a file in it.
/// </summary>
public sealed class PrivateReadingTests : IAsyncLifetime
{
    private readonly FakeTimeProvider _timeProvider = new();
    private ContentFixture _content = null!;
    private Cid _pin;

    public async ValueTask InitializeAsync()
    {
        _content = await ContentFixture.StartAsync(_timeProvider, ServedContent.Stored, cacheBytes: 1 << 20, needsKey: true);
        _pin = _content.AddSite("salaries.txt=secret", "out/a.html=page", "out/out=namesake", "out/_redirects=/up /../salaries.txt 200");
        _content.Readers.Owners.Add(("alice", _pin));
        SetKeys("alice", "bob", "read", "revoked");
        SetKeys("alice", "bob", "read");
        AddLink("folder", "/out", "alice");
        AddLink("file", "/out/a.html", "alice");
        AddLink("revoked", "", "revoked");
    }

    public async ValueTask DisposeAsync() => await _content.DisposeAsync();

    [Theory]
    [InlineData("", "401")]
    [InlineData("revoked", "401")]
    [InlineData("bob", "404")]
    public async Task No_route_tells_a_caller_without_the_right_whether_a_pin_exists(string user, string status)
    {
        Assert.Equal("200 secret", await _content.ReadAsync($"/ipfs/{_pin}/salaries.txt", As("alice")));
        var lookups = _content.Serving.Lookups;
        var requests = _content.First.Requests.Count;
        Assert.StartsWith(status, await _content.ReadAsync($"/ipfs/{_pin}/salaries.txt", As(user)));
        Assert.Equal(lookups, _content.Serving.Lookups);

        var whilePinned = await WalkAsync(user);
        _content.Serving.Pins.Clear();
        _content.Holders.ForgetLocations();

        Assert.Equal(whilePinned, await WalkAsync(user));
        Assert.All(whilePinned, answer => Assert.Matches("^(301|302|40[0134]|412) ", answer));
        Assert.Equal(requests, _content.First.Requests.Count);
        if (user == "bob")
            Assert.Equal(whilePinned, await WalkAsync("read"));
    }

    [Theory]
    [InlineData("/ipfs/PIN/out/a.html", "alice")]
    [InlineData("/ipfs/PIN/out/", "read")]
    [InlineData("/ipfs/PIN?format=car", "read")]
    [InlineData("/link/folder/", "")]
    [InlineData("/link/folder/a.html", "")]
    [InlineData("/link/folder/?format=tar", "")]
    [InlineData("/link/file?format=raw", "")]
    public async Task An_answer_for_a_key_or_a_link_is_private_and_sandboxed(string target, string user)
    {
        using var response = await _content.GetAsync(target.Replace("PIN", $"{_pin}"), As(user), "Host: example.net");

        string[] names = ["Cache-Control", "Referrer-Policy", "Content-Security-Policy"];
        Assert.Equal(200, (int)response.StatusCode);
        Assert.Equal(["private, no-cache", "no-referrer", ContentHeaders.Sandbox], names.Select(response.GetHeader));
    }

    [Theory]
    [InlineData("/link/folder", "^301 .*Location: /link/folder/")]
    [InlineData("/link/folder/", "^200 .*<h1>out</h1>.*until 1 Jan 2000, 00:01 UTC.*<form>.*zip.*a.html</a></td><td>4 B")]
    [InlineData("/link/folder/?format=zip", "^200 .*out.zip.*page")]
    [InlineData("/link/folder/out", "^200 .*namesake$")]
    [InlineData("/link/folder/?format=car", "^200 .*page")]
    [InlineData("/link/folder/?format=tar", "^200 .*page")]
    [InlineData("/link/folder?format=raw", "^200 .*a.html")]
    [InlineData("/link/folder/up", "^404 ")]
    [InlineData("/link/folder/..%2fsalaries.txt", "^400 ")]
    [InlineData("/link/file", "^200 .*text/html.*page$")]
    [InlineData("/link/file/a.html", "^200 .*page$")]
    [InlineData("/link/file/out", "^404 ")]
    public async Task A_link_opens_what_it_names_and_nothing_above(string target, string expected)
    {
        var answer = await DescribeAsync(HttpMethod.Get, target);

        Assert.Matches("(?s)" + expected, answer);
        string[] hidden = ["secret", $"{_pin}", "href=\"../", Encoding.Latin1.GetString(_content.Stored.Paths["salaries.txt"].Bytes)];
        Assert.All(hidden, text => Assert.DoesNotContain(text, answer, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("expired", "403 ")]
    [InlineData("revoked", "403 ")]
    [InlineData("withdrawn", "403 ")]
    [InlineData("unpinned", "403 ")]
    [InlineData("denied above", "410 ")]
    [InlineData("listed", "410 ")]
    public async Task A_link_to_a_cached_page_ends(string reason, string expected)
    {
        Assert.Equal("200 page", await _content.ReadAsync("/link/file/a.html"));
        Action change = reason switch
        {
            "expired" => () => _timeProvider.Advance(TimeSpan.FromMinutes(1)),
            "revoked" => () => SetKeys("bob"),
            "withdrawn" => _content.Readers.Links.Clear,
            "unpinned" => _content.Serving.Pins.Clear,
            "denied above" => () => _content.Serving.Denied.Add(_content.Stored.Paths["out"]),
            _ => () => _content.First.Listed.Add($"/ipfs/{_pin}/out/a.html"),
        };

        change();
        _timeProvider.Advance(TimeSpan.FromSeconds(reason == "revoked" ? 0 : 2));

        Assert.StartsWith(expected, await _content.ReadAsync("/link/file/a.html", "If-None-Match: *"));
    }

    [Fact]
    public async Task A_link_that_no_holder_can_serve_does_not_name_its_pin()
    {
        _content.First.Lost.Add(_pin);
        _content.Second.Lost.Add(_pin);

        var answer = await DescribeAsync(HttpMethod.Get, "/link/file/a.html");

        Assert.StartsWith("503 ", answer);
        Assert.DoesNotContain($"{_pin}", answer, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_hot_page_of_a_link_needs_no_other_process()
    {
        Assert.Equal("200 page", await _content.ReadAsync("/link/folder/a.html"));
        var before = Count();

        Assert.Equal("200 page", await _content.ReadAsync("/link/folder/a.html"));
        Assert.Equal(before, Count());

        (int, int, int) Count() => (_content.Readers.Calls, _content.Serving.Lookups, _content.First.Requests.Count);
    }

    [Fact]
    public async Task A_cluster_without_keys_serves_its_sites_and_no_pin()
    {
        _content.Keys.Apply(new());

        Assert.Matches("^401 .*has no keys", await _content.ReadAsync($"/ipfs/{_pin}/out/a.html"));
        Assert.Equal("200 page", await _content.ReadAsync("/out/a.html", "Host: docs.example.net"));
    }

    [Fact]
    public async Task A_listing_marks_folders_and_leads_up_as_far_as_the_link()
    {
        AddLink("all", "", "alice");

        Assert.Contains("<a href=\"out/\">out/</a></td>", await _content.ReadAsync("/link/all/"));
        Assert.Matches("(?s)Shared folder / out.*href=\"../\"", await _content.ReadAsync("/link/all/out/"));
    }

    [Fact]
    public async Task A_zip_file_is_refused_while_other_downloads_fill_the_memory_for_folders()
    {
        using (var other = new BudgetLease(_content.Budgets, _timeProvider, () => { }))
        {
            await other.ReserveFolderAsync(_content.Budgets.Folders.Capacity, TimeSpan.Zero, default);
            using var refused = await _content.GetAsync("/link/folder/?format=zip");
            Assert.Equal((503, true), ((int)refused.StatusCode, refused.Headers.RetryAfter is not null));
            Assert.StartsWith("200", await _content.ReadAsync("/link/folder/a.html"), StringComparison.Ordinal);
        }

        Assert.StartsWith("200", await _content.ReadAsync("/link/folder/?format=zip"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_zip_file_waits_for_memory_for_its_index_and_then_is_whole()
    {
        using var other = new BudgetLease(_content.Budgets, _timeProvider, () => { });
        await other.ReserveFolderAsync(_content.Budgets.Folders.Capacity - 1, TimeSpan.Zero, default);
        using var response = await _content.GetAsync("/link/folder/?format=zip");
        var reading = response.Content.ReadAsByteArrayAsync();
        Assert.False(reading.IsCompleted);

        other.Dispose();
        _timeProvider.Advance(TimeSpan.FromSeconds(1));

        await using var archive = new ZipArchive(new MemoryStream(await reading));
        Assert.Equal(4, archive.Entries.Count);
    }

    [Fact]
    public async Task A_zip_file_has_all_files_under_names_that_stay_in_its_folder()
    {
        _pin = _content.AddSite("..\\up=1", "empty=", "sub/ü.txt=text");
        AddLink("all", "", "alice");

        using var response = await _content.GetAsync("/link/all/?format=zip");
        await using var archive = new ZipArchive(new MemoryStream(await response.Content.ReadAsByteArrayAsync()));

        var entries = archive.Entries.Select(entry => $"{entry.FullName}={new StreamReader(entry.Open()).ReadToEnd()}");
        Assert.Equal(["files/=", "files/..%5Cup=1", "files/empty=", "files/sub/=", "files/sub/ü.txt=text"], entries);
    }

    [Fact]
    public async Task A_zip_file_has_no_character_that_windows_forbids_in_a_name()
    {
        _pin = _content.AddSite("why?=1", "why*=2", ".. /a\nb.=3");
        AddLink("all", "", "alice");
        _content.Readers.Links["all"].Name = "Offer: \"ACME\" Inc.";

        using var response = await _content.GetAsync("/link/all/?format=zip");
        await using var archive = new ZipArchive(new MemoryStream(await response.Content.ReadAsByteArrayAsync()));

        string[] expected = ["", "..%20/", "..%20/a%0Ab%2E", "why%2A", "why%3F"];
        Assert.Equal(
            expected.Select(name => "Offer_ _ACME_ Inc_/" + name),
            archive.Entries.Select(entry => entry.FullName).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_listing_marks_a_folder_that_follows_hundreds_of_files()
    {
        _pin = _content.AddSite([.. Enumerable.Range(0, 300).Select(i => $"file{i}={i}"), "last/a=1"]);
        AddLink("all", "", "alice");

        Assert.Contains("<a href=\"last/\">last/</a>", await _content.ReadAsync("/link/all/"));
    }

    [Fact]
    public async Task A_zip_file_past_its_limit_breaks_off_once_and_is_then_refused_with_the_reason()
    {
        _pin = _content.AddSite($"{string.Join('/', Enumerable.Repeat(new string('b', 250), 70))}=1");
        AddLink("all", "", "alice");

        var error = await Record.ExceptionAsync(() => _content.ReadAsync("/link/all/?format=zip"));

        Assert.True(error is HttpRequestException or IOException, $"{error}");
        Assert.Matches("^501 .*too many or too long names", await _content.ReadAsync("/link/all/?format=zip"));
    }

    [Fact]
    public async Task A_zip_file_breaks_off_at_a_denied_file()
    {
        _content.Serving.Denied.Add(_content.Stored.Paths["out/a.html"]);

        var error = await Record.ExceptionAsync(() => _content.ReadAsync("/link/folder/?format=zip"));

        Assert.True(error is HttpRequestException or IOException, $"{error}");
    }

    [Theory]
    [InlineData("/link/TOKEN/a.pdf?download=true", "/link/***/a.pdf?download=true")]
    [InlineData("/%6cink/TOKEN/%0a%22", "/link/***/%0a%22")]
    [InlineData("/%2Flin%6B%2f//TOKEN%2Fa", "//link///***/a")]
    [InlineData("/link/%2e/TOKEN/", "/link/./***/")]
    [InlineData("/link/x/../CTOKEN/", "/link/x/../***/")]
    [InlineData("/link%5cCTOKEN", "/link%5c***")]
    [InlineData("/CTOKEN/a", "/***/a")]
    [InlineData("/LINK/./TOKEN/%zz", "/LINK/./***/%zz")]
    [InlineData("/api/v1/pages/0123456789abcdef0123456789abcdef0123456789abcdef/a/index.html", "/api/v1/pages/***/a/index.html")]
    [InlineData("/a?%73ecret=a%26TOKEN&api%2Dauth=b", "/a?secret=***&api-auth=***")]
    [InlineData("/link/%61bout", "/link/%61bout")]
    public void The_log_has_no_token(string target, string expected) =>
        Assert.Equal(expected, QuerySecrets.Remove(target.Replace("TOKEN", new string('x', 200))));

    private static string As(string user) => user == "" ? "" : $"Authorization: Bearer {KeySecret.Prefix}{user}";

    private void SetKeys(params string[] users) => _content.Keys.Apply(new()
    {
        Closed = true,
        Grants =
        {
            users.Select(user => new WatchAccessResponse.Types.Grant
            {
                Hash = KeySecret.Hash(KeySecret.Prefix + user),
                Caller = new() { User = user, Role = user is "alice" or "bob" ? Role.Pin : Role.Read },
            }),
        },
    });

    [Theory]
    [InlineData(0, "Thu, 01 Jan 1970 00:00:07 GMT")]
    [InlineData(9, "Thu, 01 Jan 1970 00:00:09 GMT")]
    public async Task A_file_without_a_date_has_that_of_its_version_or_else_of_its_pin(long version, string expected)
    {
        _content.Readers.Links["folder"].Terms.ClaimTime = 7_000_000;
        _content.Readers.Links["folder"].Terms.Modified = version;

        using var response = await _content.GetAsync("/link/folder/a.html");

        Assert.Equal(expected, response.GetHeader("Last-Modified"));
    }

    [Fact]
    public async Task Only_a_link_for_files_shows_what_an_index_page_hides()
    {
        _pin = _content.AddSite("run/index.html=report", "run/table.csv=1");
        AddLink("page", "", "alice");
        AddLink("files", "", "alice");
        _content.Readers.Links["files"].Terms.ListsFiles = true;

        Assert.Contains("href=\"table.csv\"", await _content.ReadAsync("/link/files/run/"));
        Assert.Equal("200 report", await _content.ReadAsync("/link/files/run/index.html"));
        Assert.Equal("200 report", await _content.ReadAsync("/link/page/run/"));
    }

    private void AddLink(string token, string path, string user) => _content.Readers.Links[token] = new()
    {
        Terms = new() { Cid = _pin.ToByteString(), Path = path, Expires = _timeProvider.GetUtcNow().ToUnixTimeSeconds() + 60 },
        KeyHash = KeySecret.Hash(KeySecret.Prefix + user),
        Name = path.Split('/')[^1],
    };

    /// <summary>Asks for the pin in every way in which a request can name it, and returns the whole answers.</summary>
    private async Task<List<string>> WalkAsync(string user)
    {
        (string Target, string Host)[] names =
        [
            ($"/ipfs/{_pin}?", ""), ($"/ipfs/{_pin}/salaries.txt?", ""), ($"/ipfs/{_pin}/absent?", ""), ($"/ipfs/ipfs/{_pin}?", ""),
            ($"/ipfs/{_pin}/?", "Host: example.net"), ("/salaries.txt?", $"Host: {_pin}.ipfs.example.net"), ($"/ipns/{_pin}?", ""),
            ($"/ipfs/?uri=ipfs://{_pin}&", ""), ($"/routing/v1/providers/{_pin}?", ""), ($"/hosts?domain={_pin}.ipfs.example.net&", ""),
            ($"/link/{_pin}?", ""), ("/link/revoked/salaries.txt?", ""),
        ];
        string[] formats = ["raw", "car", "tar", "dag-json", "dag-cbor", "json", "cbor", "ipns-record"];
        string[] headers =
        [
            "", "Range: bytes=0-1", "Range: bytes=999-", "If-None-Match: *", "If-Match: \"other\"", "Cache-Control: only-if-cached",
            "Accept: application/vnd.ipld.raw", "Service-Worker: script",
        ];
        var answers = new List<string>();
        foreach (var method in (HttpMethod[])[HttpMethod.Get, HttpMethod.Head])
        {
            foreach (var (target, host) in names)
            {
                foreach (var format in formats)
                    answers.Add(await DescribeAsync(method, $"{target}format={format}", host, As(user)));
                foreach (var header in headers)
                    answers.Add(await DescribeAsync(method, target, host, header, As(user)));
            }
        }

        return answers;
    }

    private async Task<string> DescribeAsync(HttpMethod method, string target, params string[] headers)
    {
        using var response = await _content.SendAsync(method, target, headers);
        response.Headers.Date = null;
        var body = Encoding.Latin1.GetString(await response.Content.ReadAsByteArrayAsync());
        return $"{(int)response.StatusCode} {response.Headers}{response.Content.Headers}{body}";
    }
}
