using System.Security.Cryptography;
using System.Text;
using Cluster.Consensus.Census;
using Cluster.Consensus.Sites;
using Cluster.Fuzzing;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Records;
using Cluster.Pinset.SystemRecords;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Consensus.Tests.Sites;

public sealed class SiteRuleTests
{
    private const string Key = "k51qzi5uqu5dlvj2baxnqndepeb86cbk3ng7n3i46uzyxzyqj2xjonzllnv0v8";

    private static readonly DateTimeOffset Now = DateTimeOffset.FromUnixTimeSeconds(1_800_000_000);
    private static readonly Site Docs = new(Guid.NewGuid(), "docs", Now);

    private static readonly byte[][] FuzzCorpus =
    [
        .. new[] { "docs", "Docs.Example.ORG.", "bücher.example", "xn--bcher-kva.example", "ipns://example.org/", "/ipns/" + Key }
            .Append(string.Join('.', Enumerable.Repeat(new string('a', 62), 4))).Select(Encoding.UTF8.GetBytes),
    ];

    [Theory]
    [InlineData("Docs.Example.ORG.", "docs.example.org")]
    [InlineData("bücher.example", "xn--bcher-kva.example")]
    [InlineData("https://example.org", null)]
    [InlineData("example.org:443", null)]
    [InlineData("example.org/a", null)]
    [InlineData("*.example.org", null)]
    [InlineData("a b.example.org", null)]
    [InlineData("a..org", null)]
    [InlineData("-a.org", null)]
    [InlineData("localhost", null)]
    [InlineData("127.0.0.1", null)]
    [InlineData("", null)]
    public void A_host_is_stored_as_browsers_send_it_or_rejected(string text, string? expected)
    {
        if (expected is null)
            Assert.Contains("is not a host name", Assert.Throws<ClusterException>(() => SiteSettingsRule.ParseHost(text)).Message);
        else
            Assert.Equal(expected, SiteSettingsRule.ParseHost(text));
    }

    [Fact]
    public void Any_text_is_rejected_or_becomes_a_host_that_parses_to_itself()
    {
        var (random, accepted) = (new Random(1), 0);
        for (var i = 0; i < 5000; i++)
        {
            var text = new string(random.GetItems("abcXYZ019....-_ /:\0ü\u3002\ud800".AsSpan(), random.Next(9)));
            string? host = null;
            if (Record.Exception(() => host = SiteSettingsRule.ParseHost(text)) is { } error)
            {
                Assert.IsType<ClusterException>(error);
                continue;
            }

            accepted++;
            Assert.Matches(@"^[a-z0-9-]+(\.[a-z0-9-]+)+\z", host);
            Assert.Equal(host, SiteSettingsRule.ParseHost(host!));
        }

        Assert.InRange(accepted, 20, 4000);
    }

    [Fact]
    public void Fuzzed_names_and_hosts_are_rejected_or_stored_as_they_are_read_again() =>
        FuzzRunner.Run(FuzzSettings, FuzzCorpus, iterations: 3_000, seed: 1);

    [Fact, Trait("Category", "Long"), Trait("Category", "Slow")]
    public void Many_fuzzed_names_and_hosts_are_rejected_or_stored_as_they_are_read_again() =>
        FuzzRunner.Run(FuzzSettings, FuzzCorpus, iterations: 200_000, seed: Random.Shared.Next());

    [Theory]
    [InlineData("")]
    [InlineData("Docs")]
    [InlineData("a.b")]
    [InlineData("docs-")]
    [InlineData("ipfs")]
    public void The_name_of_a_site_must_be_a_free_label(string name) =>
        Assert.Throws<ClusterException>(() => SiteSettingsRule.Create(new() { Name = name }, Guid.NewGuid(), Now));

    [Theory]
    [InlineData("/ipns/" + Key, "/ipns/" + Key)]
    [InlineData(Key, "/ipns/" + Key)]
    [InlineData("ipns://Example.org/", "/ipns/example.org")]
    [InlineData("", "")]
    [InlineData("/ipns/example.org/blog", null)]
    [InlineData("/ipfs/bafkqaaa", null)]
    [InlineData("/ipns/k51", null)]
    public void A_followed_name_is_a_key_or_a_host(string text, string? expected)
    {
        var change = new Api.UpdateSiteRequest { Follow = text };
        if (expected is null)
            Assert.Throws<ClusterException>(() => SiteSettingsRule.Apply(Docs, change));
        else
            Assert.Equal(expected, SiteSettingsRule.Apply(Docs, change).Follow);
    }

    [Fact]
    public void A_change_leaves_the_other_settings_and_stays_within_the_limits()
    {
        var site = Docs with { Hosts = [.. Enumerable.Range(0, 20).Select(i => $"h{i}.org")], Owner = "alice", Keep = 3, HasIpns = true };
        var changed = SiteSettingsRule.Apply(site, new() { AddHosts = { "new.org", "H1.org" }, RemoveHosts = { "h0.org" } });
        Assert.Equal([.. site.Hosts.Skip(1), "new.org"], changed.Hosts);
        Assert.Equal(site, changed with { Hosts = site.Hosts });
        Api.UpdateSiteRequest[] wrong =
            [new() { AddHosts = { "new.org" } }, new() { RemoveHosts = { "new.org" } }, new() { Keep = 0 }, new() { Keep = 100 }];
        Assert.All(wrong, change => Assert.Throws<ClusterException>(() => SiteSettingsRule.Apply(site, change)));
    }

    [Fact]
    public void Records_are_read_as_they_were_written_and_a_damaged_one_is_ignored()
    {
        var site = Docs with { Hosts = ["a.org"], Owner = "bob", Keep = 3, Replication = new(-1, -1), HasIpns = true, Follow = "/ipns/b" };
        var version = CreateVersion(5, hadCopies: true) with { Author = "alice", RestoredNumber = 2 };
        var denial = new DeniedCid(TestPeer.Cid(1), "ticket 17", "root", Now);
        Assert.Equivalent(site.Hosts, SiteRecordCodec.ReadSite(Store(site.ToPin()))!.Hosts);
        Assert.Equal(site, SiteRecordCodec.ReadSite(Store(site.ToPin()))! with { Hosts = site.Hosts });
        Assert.Equal(version, SiteRecordCodec.ReadVersion(Store(version.ToPin())));
        Assert.Equal(denial, SiteRecordCodec.ReadDenial(Store(denial.ToPin())));
        foreach (var pin in new[] { site.ToPin(), version.ToPin(), denial.ToPin() })
        {
            var metadata = Metadata.From(pin.Options.Metadata!.Select(entry => KeyValuePair.Create(entry.Key, "-9")));
            var damaged = pin with { Options = pin.Options with { Metadata = metadata } };
            Assert.Null(SiteRecordCodec.ReadSite(damaged));
            Assert.Null(SiteRecordCodec.ReadVersion(damaged));
            Assert.Null(SiteRecordCodec.ReadDenial(damaged));
        }

        static Pin Store(Pin pin) => PinRecord.Read(PinRecord.ToBytes(pin));
    }

    [Fact]
    public void The_stored_bytes_of_records_stay_the_same()
    {
        var site = new Site(Guid.AllBitsSet, "docs", Now.AddMilliseconds(5)) { Hosts = ["a.org"], Replication = new(-1, -1) };
        Pin[] records =
        [
            site.ToPin(),
            new DeniedCid(TestPeer.Cid(1), "ticket 17", "root", Now).ToPin(),
            new NameReport(site.Id, Enum.GetValues<NameUse>()[0], "text").ToPin(GoTime.FromDateTimeOffset(Now)),
            new User("alice", UserRole.Pin, Now) { MaxBytes = 1000 }.ToPin(),
        ];

        var hashes = records.Select(static record => Convert.ToHexString(SHA256.HashData(PinRecord.ToBytes(record)))[..16]);

        Assert.Equal("AEBE1B6778E1AD7C DC616951F5038288 C890C0CF73D81A31 05CC6DAF467D44D8", string.Join(' ', hashes));
    }

    [Fact]
    public void A_number_is_the_time_unless_a_clock_that_is_ahead_has_given_a_higher_one()
    {
        var time = Now.ToUnixTimeMilliseconds();
        Assert.Equal(time, VersionRule.GetNextNumber([CreateVersion(7, hadCopies: true)], Now));
        Assert.Equal(time + 501, VersionRule.GetNextNumber([CreateVersion(time + 500, hadCopies: false)], Now));
    }

    [Fact]
    public void Pruning_leaves_the_newest_live_versions_of_any_history()
    {
        var random = new Random(2);
        for (var run = 0; run < 2000; run++)
        {
            var site = Docs with { Keep = random.Next(1, 4) };
            SiteVersion[] versions =
            [
                .. Enumerable.Range(1, random.Next(9)).Reverse()
                    .Select(number => CreateVersion(number, random.Next(3) > 0) with { Failure = random.Next(4) == 0 ? "gone" : null }),
            ];
            var now = Now.AddHours(random.Next(50));
            SiteVersion[] left = [.. versions.Except(VersionRule.ListSurplus(site, versions, now))];
            Assert.Equal(versions.Where(each => each.IsLive).Take(site.Keep), left.Where(each => each.IsLive));
            Assert.Empty(VersionRule.ListSurplus(site, left, now));
            Assert.Equal(versions, VersionRule.ListSurplus(null, versions, now));

            // A version that may still become the served one stays.
            var above = versions.TakeWhile(each => !each.IsLive).Where(each => VersionRule.GetFailure(each, now) is null);
            Assert.Empty(above.Except(left));
        }
    }

    [Theory]
    [InlineData(2, CopyState.Good, CopyState.Waiting, CopyState.Waiting, false)]
    [InlineData(2, CopyState.Good, CopyState.Waiting, CopyState.Good, true)]
    [InlineData(1, CopyState.Waiting, CopyState.Waiting, CopyState.Good, false)]
    [InlineData(-1, CopyState.Good, CopyState.Absent, CopyState.Waiting, true)]
    [InlineData(-1, CopyState.Good, CopyState.Unknown, CopyState.Good, false)]
    [InlineData(-1, CopyState.Absent, CopyState.Absent, CopyState.Good, false)]
    public void A_version_needs_its_minimum_with_a_trusted_copy(int factor, CopyState a, CopyState b, CopyState follower, bool isReady)
    {
        PeerCopy[] copies = [new(TestPeer.Id(0), a), new(TestPeer.Id(1), b), new(TestPeer.Id(2), follower)];
        var count = new CopyCount { Good = copies.Count(copy => copy.State == CopyState.Good) };
        var counted = new PinCensus(TestPeer.Request(1), count, copies);
        var (good, needed) = VersionRule.CountCopies(new(factor, factor), counted, id => id != TestPeer.Id(2));
        Assert.Equal(isReady, good >= needed);
    }

    private static SiteVersion CreateVersion(long number, bool hadCopies) =>
        new(PinningRequestId.Create(Now.ToUnixTimeMilliseconds() * 1000), Docs.Id, number, TestPeer.Cid(1)) { HadCopies = hadCopies };

    /// <summary>The fuzz target for the name of a site, its hosts and the name that it follows.</summary>
    private static void FuzzSettings(ReadOnlySpan<byte> input)
    {
        var text = Encoding.UTF8.GetString(input);
        Api.CreateSiteRequest[] requests =
            [new() { Name = text }, new() { Name = "a", Hosts = { text } }, new() { Name = "a", Follow = text }];
        foreach (var request in requests)
        {
            Site site;
            try
            {
                site = SiteSettingsRule.Create(request, Docs.Id, Now);
            }
            catch (ClusterException error)
            {
                Assert.Equal(ClusterErrorKind.InvalidArgument, error.Kind);
                continue;
            }

            Assert.Matches(@"^[a-z0-9-]{1,63}\z", site.Name);
            Assert.All(site.Hosts, static host => Assert.Matches(@"^(?=.{3,253}\z)[a-z0-9-]{1,63}(\.[a-z0-9-]{1,63})+\z", host));
            var again = SiteSettingsRule.Create(new() { Name = site.Name, Hosts = { site.Hosts }, Follow = site.Follow }, Docs.Id, Now);
            var stored = SiteRecordCodec.ReadSite(PinRecord.Read(PinRecord.ToBytes(again.ToPin())))!;
            Assert.Equal([site.Name, site.Follow, .. site.Hosts], (string[])[stored.Name, stored.Follow, .. stored.Hosts]);
        }
    }
}
