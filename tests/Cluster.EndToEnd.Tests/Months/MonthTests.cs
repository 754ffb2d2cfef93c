using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cluster.EndToEnd.Tests.Setup;
using static System.FormattableString;

namespace Cluster.EndToEnd.Tests.Months;

/// <summary>Takes three real peers through a month, to find what goes wrong only after something has expired or piled up.</summary>
[Trait("Category", "Long")]
public sealed partial class MonthTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const int Days = 32;
    private const int FirstOutage = 6;
    private const int Retirement = 13;
    private const int SecondOutage = 17;

    /// <summary>From this day on all days are alike, so that one week can be compared with the next.</summary>
    private const int Steady = 18;

    /// <summary>In these nights <c>three</c> is shut down and not only frozen.</summary>
    private const int LastNights = 5;

    /// <summary>A file is one block, which begins with its name. That tells on the disk which files a Kubo stores.</summary>
    private const int FileBytes = 100_000;

    private const string Blocks = ".ipfs-cluster/ipfs/blocks";
    private const string Rotting = "kept-1";

    private readonly Dictionary<string, string> _cids = [];
    private readonly Dictionary<int, Usage> _usage = [];
    private readonly Stopwatch _watch = Stopwatch.StartNew();
    private LeapingCluster _cluster = null!;
    private string[] _members = ["one", "two", "three"];

    public async ValueTask InitializeAsync() => _cluster = await LeapingCluster.CreateAsync();

    public async ValueTask DisposeAsync() => await _cluster.DisposeAsync();

    [MachineFact("curl", "jq", "pgrep")]
    public async Task A_cluster_is_whole_after_a_month_of_nights_outages_and_changes()
    {
        await _cluster.FoundAsync();
        await _cluster.MeetAsync(_members);
        for (var day = 1; day <= Days; day++)
        {
            await PassAsync(TimeSpan.FromHours(14));
            await ChangeContentAsync(day);
            if (day == Retirement)
                await RetireFounderAsync();
            if (day == Retirement + 1)
                await RotAsync("two");
            if (day is FirstOutage or SecondOutage)
                await PassOutageAsync(day);
            await PassNightAsync(day);
            _usage[day] = await MeasureAsync("two");
            Report(Invariant($"day {day}: {_usage[day]}"));
        }

        await AssertSpaceComesBackAsync();
        await AssertScrubbedAsync();
        foreach (var name in _members)
            await AssertWholeAsync(name);
        AssertLevelledOff();
    }

    [GeneratedRegex("\"oldestScrubTime\": *\"([^\"]+)\"")]
    private static partial Regex OldestScrub();

    private static string CreateContent(string file) => Invariant($"{{ echo {file}.; printf %0{FileBytes}d 0; }}");

    private void Report(string text) => output.WriteLine(Invariant($"{_watch.Elapsed.TotalSeconds,4:0} s  {text}"));

    private async Task PassAsync(TimeSpan span)
    {
        _cluster.Leap(span);
        await _cluster.MeetAsync(_members);
    }

    /// <summary>Adds a file that stays, one that expires and one that is removed on the next day, through the peers in turn.</summary>
    private async Task ChangeContentAsync(int day)
    {
        const string Twice = "replication-min=2&replication-max=2";
        var name = _members[day % _members.Length];
        await AddAsync(name, Invariant($"kept-{day}"), day % 2 == 0 ? Twice : "");
        await AddAsync(name, Invariant($"expiring-{day}"), "expire-in=30h");
        if (day < Days)
            await AddAsync(name, Invariant($"removed-{day}"), Twice);
        if (_cids.GetValueOrDefault(Invariant($"removed-{day - 1}")) is { } cid)
            await _cluster.WaitAsync(name, $"curl -fsS -X DELETE 127.0.0.1:9094/pins/{cid}");
    }

    private async Task AddAsync(string name, string file, string options)
    {
        var response = await _cluster[name].RunAsync(
            $"{CreateContent(file)} | curl -sS --fail-with-body -F file=@- "
            + $"'127.0.0.1:9094/add?cid-version=1&stream-channels=false&name={file}&{options}'");
        _cids[file] = (string)JsonNode.Parse(response)![0]!["cid"]!;
    }

    /// <summary>Changes a byte of a block that no client reads. Only the routine scrub can find that.</summary>
    private async Task RotAsync(string name)
    {
        await _cluster.WaitAsync(name, $"curl -fs 127.0.0.1:9094/pins/{_cids[Rotting]}?local=true | grep -q '\"pinned\"'");
        await _cluster[name].RunAsync($"printf X | dd of=$(grep -rlxF {Rotting}. {Blocks}) bs=1 seek=5000 conv=notrunc status=none");
    }

    /// <summary>Takes <c>three</c> away for ten hours. Freezing it is quicker, so it is shut down only on some nights.</summary>
    private async Task PassNightAsync(int day)
    {
        var isShutDown = day == Retirement + 2 || (day < Days && day >= Days - LastNights);
        if (isShutDown)
            Assert.Equal(0, await _cluster["three"].SignalAsync("TERM"));
        else
            await _cluster.SetAwakeAsync("three", false);
        await _cluster.SetLinkAsync("three", isUp: false);
        _cluster.Leap(TimeSpan.FromHours(10));
        await _cluster.MeetAsync(_members[..^1]);
        await _cluster.SetLinkAsync("three", isUp: true);
        await (isShutDown ? _cluster.StartAsync("three") : _cluster.SetAwakeAsync("three", true));
        await _cluster.MeetAsync(_members);
    }

    /// <summary>Cuts all links for a day, during which the oldest member takes a file and gets another address.</summary>
    private async Task PassOutageAsync(int day)
    {
        foreach (var name in _members)
            await _cluster.SetLinkAsync(name, isUp: false);
        foreach (var hours in (int[])[1, 23])
        {
            _cluster.Leap(TimeSpan.FromHours(hours));
            await Task.WhenAll(_members.Select(name => _cluster.MeetAsync(name)));
        }

        await AddAsync(_members[0], Invariant($"kept-alone-{day}"), "");
        await _cluster.RenumberAsync(_members[0], 100 + day);
        foreach (var name in _members)
            await _cluster.SetLinkAsync(name, isUp: true);
        await PassAsync(TimeSpan.FromMinutes(1));
    }

    /// <summary>Follows "Retire a machine" of the manual, and destroys the founder.</summary>
    private async Task RetireFounderAsync()
    {
        await _cluster["two"].RunAsync("ipfs-cluster-ctl peers drain one --wait");
        await _cluster["two"].RunAsync("ipfs-cluster-ctl peers ok-to-stop one");
        Assert.Equal(0, await _cluster["one"].SignalAsync("TERM"));
        await _cluster["one"].DisposeAsync();
        await _cluster["two"].RunAsync("ipfs-cluster-ctl peers drain one --cancel");
        _members = ["two", "three"];
        await PassAsync(TimeSpan.FromMinutes(30));
    }

    private async Task<Usage> MeasureAsync(string name)
    {
        const string Resident = "awk '/^RssAnon/ { sum += $2 } END { printf \"%.0f\", sum * 1024 }'";
        var peer = Invariant($"{_cluster[name].ProcessId}");
        return new(
            _cluster[name].Log.Split('\n').Where(static line => !line.Contains("\trestapilog\t")).Sum(static line => line.Length),
            await _cluster.ReadNumberAsync(name, "du -sb --exclude=ipfs .ipfs-cluster 2>/dev/null | cut -f1"),
            await _cluster.ReadNumberAsync(
                name, $"for p in {peer} $(pgrep -P {peer}); do cat /proc/$p/status; done | {Resident}"));
    }

    /// <summary>Returns the expiring and the removed files that are on a disk, each after the name of its machine.</summary>
    private async Task<string[]> ListFormerPinsAsync()
    {
        var lists = await Task.WhenAll(_members.Select(name =>
            _cluster[name].RunAsync($"grep -rhaoE '^(expiring|removed)-[0-9]+' {Blocks} 2>/dev/null | sed s/^/{name}:/")));
        return string.Join('\n', lists).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
    }

    /// <summary>The last file expires after 30 hours. Its grace takes a day, and the next garbage collection another.</summary>
    private async Task AssertSpaceComesBackAsync()
    {
        string[] left = [];
        for (var hours = 0; hours < 5 * 24; hours += 4)
        {
            await PassAsync(TimeSpan.FromHours(4));
            left = await ListFormerPinsAsync();
            Report(Invariant($"{hours + 4} hours later, {left.Length} blocks of former pins are left"));
            if (left.Length == 0)
                break;
        }

        Assert.Empty(left);
    }

    private async Task AssertScrubbedAsync()
    {
        await _cluster.WaitAsync("two", $"{CreateContent(Rotting)} | cmp - $(grep -rlxF {Rotting}. {Blocks})");
        var peers = await _cluster["two"].RunAsync("curl -fsS 127.0.0.1:9094/api/v1/peers");
        Report(peers);
        var times = OldestScrub().Matches(peers).Select(match => DateTimeOffset.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture));
        Assert.Equal(_members.Length, times.Count(time => _cluster.Now - time < TimeSpan.FromDays(LeapingCluster.ScrubDays + 1)));
    }

    private async Task AssertWholeAsync(string name)
    {
        await _cluster.WaitAsync(name, "ipfs-cluster-ctl health summary");
        await _cluster.WaitAsync(name, "ipfs-cluster-ctl health copies");
        await _cluster.WaitAsync(name, "ipfs-cluster-service doctor");
        Assert.Equal(1, await _cluster.ReadNumberAsync(name, "sed 's|.*/||' .ipfs-cluster/peerstore | sort -u | wc -l"));

        // With two members, each holds every file, so its Kubo must have it without asking the other.
        var kept = _cids.Where(static file => file.Key.StartsWith("kept", StringComparison.Ordinal)).ToList();
        Assert.Equal(kept.Count, await _cluster.ReadNumberAsync(name, "curl -fsS 127.0.0.1:9094/allocations | wc -l"));
        await _cluster[name].RunAsync(string.Join('\n', kept.SelectMany(static file => (string[])
        [
            $"curl -fsS -X POST '127.0.0.1:5001/api/v0/cat?offline=true&arg={file.Value}' | cmp - <({CreateContent(file.Key)})",
            $"curl -fsS 127.0.0.1:9098/ipfs/{file.Value} | cmp - <({CreateContent(file.Key)})",
        ])));
    }

    /// <summary>Compares the last week of <c>two</c>, which has never been restarted, with the one before.</summary>
    private void AssertLevelledOff()
    {
        var start = _usage[Steady];
        var middle = _usage[(Steady + Days) / 2];
        var end = _usage[Days];
        Assert.InRange(end.LogBytes - middle.LogBytes, 0, Math.Min((2 * (middle.LogBytes - start.LogBytes)) + 10_000, 500_000));
        Assert.InRange(end.DataBytes, 0, middle.DataBytes + Math.Max(0, middle.DataBytes - start.DataBytes) + 1_000_000);
        Assert.InRange(end.MemoryBytes, 1, middle.MemoryBytes * 1.25);
    }

    /// <summary>The size of a peer's log without the test's requests, of its own files with all journals, and of its heaps.</summary>
    private sealed record Usage(long LogBytes, long DataBytes, long MemoryBytes);
}
