using System.Text.Json.Nodes;
using Cluster.Consensus.Allocation;
using Cluster.Model;
using Libp2p;

namespace Cluster.Consensus.Tests.Allocation;

[Trait("Category", "Golden")]
public class AllocatorGoldenTests
{
    private const string File = "bytes/allocator.json";

    private static readonly GoTime Now = GoTime.FromUnix(1_700_000_000);

    /// <summary>Cases with weights within 5%: the recorded result is that of some CIDs only.</summary>
    private static readonly string[] NearlyEqual =
    [
        "freespace only, equal weights and different value text", "tag only, one peer for each value", "random 21",
        .. new[] { 4, 6, 8, 10, 12, 13, 14, 18 }.Select(peers => $"region, az, freespace, {peers} peers"),
    ];

    /// <summary>Results that differ because the regions of current and preferred peers count.</summary>
    private static readonly Dictionary<string, string> SpreadFurther = new()
    {
        ["unequal groups with a current peer in the heavy group"] = "1,6,4",
        ["unequal groups with priority"] = "3,2,1,4",
        ["random 24"] = "3,5,2",
        ["random 26"] = "6,3,7",
    };

    [Fact]
    public void Every_case_is_allocated_as_recorded()
    {
        var golden = GoldenFiles.Read(File);
        var peers = golden["peers"]!.AsObject().ToDictionary(p => int.Parse(p.Key), p => PeerId.Parse(p.Value!.GetValue<string>()));
        var failures = new List<string>();
        foreach (var item in golden["cases"]!.AsArray())
        {
            var name = item!["name"]!.GetValue<string>();
            var errors = Enumerable.Range(0, 100).Select(cid => Check(item.AsObject(), peers, cid)).Distinct().ToList();
            if (NearlyEqual.Contains(name) ? errors.Count == 1 || !errors.Contains(null) : errors is not [null])
                failures.Add($"{name}: {string.Join("; ", errors.Select(error => error ?? "as recorded"))}");
        }

        Assert.True(failures.Count == 0, string.Join("\n", failures));
    }

    private static string? Check(JsonObject item, Dictionary<int, PeerId> peers, int cid)
    {
        var names = peers.ToDictionary(p => p.Value, p => p.Key);
        var metrics = (item["metrics"]?.AsArray() ?? []).Select(m => new Metric
        {
            Name = m!["name"]!.GetValue<string>(),
            Peer = peers[m["peer"]!.GetValue<int>()],
            Value = m["value"]!.GetValue<string>(),
            Weight = m["weight"]!.GetValue<long>(),
            Partitionable = m["partitionable"]!.GetValue<bool>(),
            Valid = m["invalid"]?.GetValue<bool>() != true,
            Expire = Now.Add(GoDuration.FromHours(m["expired"]?.GetValue<bool>() == true ? -1 : 1)).UnixNanoseconds,
        });
        var trusted = List("trusted_peers");
        Func<PeerId, bool>? eligible = item["pin_only_on_trusted_peers"]?.GetValue<bool>() == true ? trusted.Contains
            : item["pin_only_on_untrusted_peers"]?.GetValue<bool>() == true ? peer => !trusted.Contains(peer)
            : null;
        var request = new AllocationRequest(new(item["rpl_min"]!.GetValue<int>(), item["rpl_max"]!.GetValue<int>()))
        {
            Cid = TestPeer.Cid(cid),
            Current = List("current_allocations"), Priority = List("priority_list"), Excluded = List("blacklist"), Eligible = eligible,
        };
        var expectedError = item["error"]?.GetValue<string>();
        string result;
        try
        {
            var allocateBy = (item["allocate_by"]?.AsArray() ?? []).Select(n => n!.GetValue<string>()).ToArray();
            result = Text(Allocator.Allocate(request, PeerMetrics.Create(metrics, allocateBy, Now), new Random(7)).Select(peer => names[peer]));
        }
        catch (AllocationException e)
        {
            // v1.1.6 rejects such a configuration before an allocation.
            var message = expectedError?.StartsWith("config: ") == true ? "config: " + e.Message : e.Message;
            return expectedError == message ? null : $"expected {expectedError}, refused with {message}";
        }

        if (expectedError is not null)
            return $"expected {expectedError}, allocated {result}";
        if (item["result_is_empty"]?.GetValue<bool>() == true)
            return result.Length == 0 ? null : "allocated " + result;
        if (item["result_any_of"] is { } anyOf)
        {
            // v1.1.6's result depends on the order of a map: any of these sets is correct.
            var sets = anyOf.AsArray().Select(r => Text(r!.AsArray().Select(p => p!.GetValue<int>()).Order())).ToArray();
            return sets.Contains(Text(result.Split(',').Select(int.Parse).Order())) ? null : $"expected any of {anyOf.ToJsonString()}, allocated {result}";
        }

        var expected = SpreadFurther.GetValueOrDefault(item["name"]!.GetValue<string>()) ?? Text(item["result"]!.AsArray().Select(p => p!.GetValue<int>()));
        return expected == result ? null : $"expected {expected}, allocated {result}";

        List<PeerId> List(string key) => [.. (item[key]?.AsArray() ?? []).Select(p => peers[p!.GetValue<int>()])];

        static string Text(IEnumerable<int> numbers) => string.Join(',', numbers);
    }
}
