using System.Text.Json.Nodes;

namespace Cluster.Compatibility.Tests;

/// <summary>The recorded transcripts of <c>ipfs-cluster-ctl</c> that need peers.</summary>
internal static class CliTranscripts
{
    private const string OtherDaemon = "JS-IPFS answers otherwise than Kubo, with which this was recorded: v1.1.6 differs here too";

    private const string Allocations = "the allocations of what is not in the pinset are an empty list, not null";

    private const string DirectPin =
        "the pinset has a direct pin, which v1.1.6 takes for unexpectedly unpinned when it lists several (marked as its fault elsewhere)";

    private const string Nonsense = "--allocations rejects what is no peer; v1.1.6 drops it and uses other peers";

    private const string FollowedLink = "with -r, an argument that links to a directory is followed; v1.1.6 stores none of the content";

    private const string LoneFactor = "one factor works alone, so the error is that one peer cannot hold two copies";

    private const string EitherVersion = "a pin is found by either version of its CID";

    private const string KeptFactors = "an add of content that is pinned already does not lower its factors";

    // Steps that cannot pass, and why. Steps that record a fault of v1.1.6 are marked in the transcripts and not counted.
    private static readonly Dictionary<(string File, string Step), string> Exceptions = new()
    {
        [("add.json", "add --hash sha3-512 a.txt")] = OtherDaemon,
        [("add.json", "add --hash sha3-512 a.txt (json)")] = OtherDaemon,
        [("add.json", "add --hash blake2b-256 a.txt")] = OtherDaemon,
        [("add.json", "add --hash blake2b-256 a.txt (json)")] = OtherDaemon,
        [("add.json", "pin ls after the adds")] = OtherDaemon,
        [("add.json", "pin ls after the adds (json)")] = OtherDaemon,
        [("add-errors.json", "bad allocations are dropped")] = Nonsense,
        [("add-errors.json", "link to a directory")] = FollowedLink,
        [("add-errors.json", "link to a directory (json)")] = FollowedLink,
        [("pin.json", "pin ls v1 of a v0 pin")] = EitherVersion,
        [("pin.json", "pin ls v1 of a v0 pin (json)")] = EitherVersion,
        [("pin-errors.json", "only rmax (json)")] = LoneFactor,
        [("pin-errors.json", "only rmin")] = LoneFactor,
        [("pin-errors.json", "only rmin (json)")] = LoneFactor,
        [("basic.json", "an IPFS daemon as host")] = OtherDaemon,
        [("basic.json", "an IPFS daemon as host (json)")] = OtherDaemon,
        [("basic.json", "status --local of an unknown cid (json)")] = Allocations,
        [("status.json", "status three --local (json)")] = Allocations,
        [("pin-errors.json", "path through a file")] = OtherDaemon,
        [("pin-errors.json", "path through a file (json)")] = OtherDaemon,
        [("pin-errors.json", "ipns name that cannot be resolved")] = OtherDaemon,
        [("pin-errors.json", "ipns name that cannot be resolved (json)")] = OtherDaemon,
        [("status.json", "status --filter pinned")] = DirectPin,
        [("status.json", "status --filter pinned (json)")] = DirectPin,
        [("status.json", "status --filter pinned,pin_error (json)")] = DirectPin,
        [("status.json", "status --filter pinned,nothing")] = DirectPin,
        [("status.json", "status --filter pinned,nothing (json)")] = DirectPin,
        [("status.json", "status --filter  pinned (json)")] = DirectPin,
        [("three-basic.json", "health graph")] = OtherDaemon,
        [("three-basic.json", "health bandwidth")] =
            "other protocols are spoken: ours asks for heads at once, does not push its identity, and counts nothing under an empty name",
        [("three-pin.json", "status --filter remote")] = "v1.1.6 lists in the order of a hash table, here it is that of the CIDs",
        [("three-pin.json", "pin ls after add")] = KeptFactors,
        [("three-pin.json", "pin ls all")] = KeptFactors,
        [("three-down.json", "status --filter cluster_error")] = "the pin whose only holder is down is listed; v1.1.6 omits it",
        [("three-down.json", "health graph")] = OtherDaemon,
    };

    // Steps that show the mode.
    private static readonly Dictionary<string, string> RaftExceptions = new()
    {
        ["health graph"] = "the graph names the leader",
        ["health graph --file"] = "the graph names the leader",
        ["peers rm of itself (crdt)"] = "peers can be removed in Raft mode, except the last one",
        ["peers rm of itself (crdt) (json)"] = "peers can be removed in Raft mode, except the last one",
        ["peers rm of a stranger (crdt)"] = "who is no member need not be removed",
        ["peers rm of a stranger (crdt) (json)"] = "who is no member need not be removed",
    };

    /// <summary>Returns the transcripts whose number of peers matches, with that number.</summary>
    public static TheoryData<string, int> With(Predicate<int> peers)
    {
        var files = new TheoryData<string, int>();
        var folder = GoldenFiles.GetPath("cli", "ctl");
        if (!Directory.Exists(folder))
            return files;
        foreach (var file in Directory.EnumerateFiles(folder, "*.json").Order(StringComparer.Ordinal))
        {
            if (JsonNode.Parse(File.ReadAllText(file))!["needs"] is not { } needs)
                continue;
            var count = needs["peers"]?.GetValue<int>() ?? 1;
            if (peers(count))
                files.Add(Path.GetFileName(file), count);
        }

        return files;
    }

    /// <summary>Plays one of them; every command is to print what was recorded.</summary>
    /// <param name="file">Name of the transcript.</param>
    /// <param name="peers">Peers that it needs.</param>
    /// <param name="output">Of the test.</param>
    /// <param name="consensus">Mode of the peers: they were recorded in CRDT mode, and Raft mode answers alike.</param>
    public static async Task PlayAsync(string file, int peers, ITestOutputHelper output, string consensus = "crdt")
    {
        var recorded = GoldenFiles.GetPath("cli", "ctl", file);
        var lines = await CliReplay.PlayAsync(await RelaxedTimeoutTranscript.OfAsync(recorded, consensus), peers);
        foreach (var line in lines)
            output.WriteLine(line);
        Assert.Contains(lines, line => line.Contains(" steps, ", StringComparison.Ordinal));
        Assert.DoesNotContain(lines, line => line.StartsWith("FAIL cluster", StringComparison.Ordinal) || line.StartsWith("skip ", StringComparison.Ordinal));
        // A difference reads "  step: stdout", the texts below it are indented further.
        var differing = lines.Where(line => line.StartsWith("  ", StringComparison.Ordinal) && line[2] != ' '
            && !line.Contains("[recorded fault:", StringComparison.Ordinal) && !IsException(file, line)
            && (consensus == "crdt" || !RaftExceptions.Keys.Any(step => line.StartsWith($"  {step}: ", StringComparison.Ordinal)))).ToArray();
        Assert.True(differing.Length == 0, $"{differing.Length} differences:\n{string.Join('\n', lines)}");
    }

    private static bool IsException(string file, string line) =>
        Exceptions.Keys.Any(known => known.File == file && line.StartsWith($"  {known.Step}: ", StringComparison.Ordinal));
}
