using System.Collections.Concurrent;

namespace Cluster.Testing.FakeIpfs;

/// <summary>
/// An IPFS daemon that responds like Kubo, holds pins in memory, and has the faults of real ones: it restarts, also with an empty repository, shuts down for long, is
/// behind a failing proxy, lacks content, or hangs. It keeps its port.
/// </summary>
public sealed class ScriptedIpfsDaemon : IAsyncDisposable
{
    public const string PeerId = "12D3KooWGHHVX4zjxRXbJHVgoVBtaYzh7vbhASUpzHxPHCDC1NA4";

    /// <summary>The id after <see cref="Replace"/>.</summary>
    public const string OtherPeerId = "12D3KooWRawPbxPtP1eZaJpumGnyWX2DcUyd3RQnydr3eAto4Az7";

    private const string Closed = "pinner closed";

    private readonly ConcurrentDictionary<string, string> _pins = new();
    private string _peerId = PeerId;
    private TaskCompletionSource _shuttingDown = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private FakeIpfsDaemon _daemon;

    private readonly TaskCompletionSource _collecting = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public ScriptedIpfsDaemon() => _daemon = new FakeIpfsDaemon(Answer);

    /// <summary>CIDs whose pin/add reports progress and never ends.</summary>
    public ConcurrentDictionary<string, byte> Hanging { get; } = new();

    /// <summary>CIDs whose pin/add fails.</summary>
    public ConcurrentDictionary<string, byte> Failing { get; } = new();

    /// <summary>Commands that get no response.</summary>
    public ConcurrentDictionary<string, byte> Silent { get; } = new();

    /// <summary>Number of pins after which a listing ends during a shutdown.</summary>
    public int PinsUntilShutdown { get; set; }

    /// <summary>Status of a proxy that responds instead of the IPFS daemon; 0 for none.</summary>
    public int ProxyStatus { get; set; }

    /// <summary>Completes when the first garbage collection is requested.</summary>
    public Task Collecting => _collecting.Task;

    /// <summary>Duration of a pin/add.</summary>
    public TimeSpan PinTakes { get; set; }

    public FakeIpfsDaemon Daemon => _daemon;

    public ICollection<string> Pins => _pins.Keys;

    /// <summary>Pins directly or recursively, without a request.</summary>
    public void Pin(string cid, string type = "recursive") => _pins[cid] = type;

    /// <summary>Begins a shutdown: Kubo responds further, but ends running pins and rejects others.</summary>
    public void ShutDown() => _shuttingDown.TrySetResult();

    /// <summary>Ends the process: connections break, new ones are refused.</summary>
    public ValueTask StopAsync() => _daemon.DisposeAsync();

    /// <summary>Starts another process on the same port.</summary>
    public void Start()
    {
        _shuttingDown = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _daemon = new FakeIpfsDaemon(Answer, port: _daemon.Port);
    }

    /// <summary>Puts a new, empty repository in the place of the stopped one.</summary>
    public void Replace()
    {
        _pins.Clear();
        _peerId = OtherPeerId;
    }

    public ValueTask DisposeAsync() => _daemon.DisposeAsync();

    private IEnumerable<Step> Answer(ReceivedRequest request)
    {
        if (ProxyStatus > 0)
            return Step.Answer(ProxyStatus, "<html>the upstream does not respond</html>\n", "text/html");
        var query = request.Command.Split('?', 2);
        var cid = query.Length > 1
            ? query[1].Split('&').Where(pair => pair.StartsWith("arg=", StringComparison.Ordinal)).Select(pair => pair[4..]).FirstOrDefault() ?? ""
            : "";
        if (query[0] == "repo/gc")
            _collecting.TrySetResult();
        if (Silent.ContainsKey(query[0]))
            return [new Step.Hang()];
        var closed = _shuttingDown.Task.IsCompleted;
        return query[0] switch
        {
            "id" => Step.Answer(200, $"{{\"ID\":\"{_peerId}\",\"Addresses\":[\"/ip4/127.0.0.1/tcp/4001/p2p/{_peerId}\"]}}"),
            "diag/healthy" => closed ? Error("daemon is shutting down (started 1s ago)") : Step.Answer(200, "\"ok\""),
            "repo/stat" => Step.Answer(200, "{\"RepoSize\":100,\"StorageMax\":1000}"),
            "repo/gc" => Step.Streamed([]),
            "pin/ls" when cid.Length > 0 && closed => Error(Closed),
            "pin/ls" when cid.Length > 0 => _pins.TryGetValue(cid, out var type) && request.Command.EndsWith("type=" + type, StringComparison.Ordinal)
                ? Step.Streamed([$"{{\"Cid\":\"{cid}\",\"Type\":\"{type}\"}}\n"])
                : Error($"path '{cid}' is not pinned"),
            "pin/ls" => List(query[1][(query[1].LastIndexOf('=') + 1)..]),
            "pin/add" when closed => Error("pin: " + Closed),
            "pin/add" when Hanging.ContainsKey(cid) => Interrupted(),
            "pin/add" when Failing.ContainsKey(cid) => Step.Streamed(["{\"Progress\":1}\n"], "pin: merkledag: not found"),
            "pin/add" => Add(cid, request.Command.Contains("recursive=true", StringComparison.Ordinal) ? "recursive" : "direct"),
            "pin/rm" => _pins.TryRemove(cid, out _) ? Step.Answer(200, $"{{\"Pins\":[\"{cid}\"]}}") : Error("not pinned or pinned indirectly"),
            _ => Step.Answer(404, "404 page not found\n", "text/plain"),
        };
    }

    private IEnumerable<Step> List(string type)
    {
        var pins = _pins.Where(pin => pin.Value == type);
        if (PinsUntilShutdown > 0)
        {
            // As Kubo does: the list ends early and looks complete.
            pins = pins.Take(PinsUntilShutdown);
            ShutDown();
        }

        return Step.Streamed(pins.Select(pin => $"{{\"Cid\":\"{pin.Key}\",\"Type\":\"{pin.Value}\"}}\n"));
    }

    private IEnumerable<Step> Add(string cid, string type)
    {
        if (PinTakes > TimeSpan.Zero)
            yield return new Step.Pause(PinTakes);
        if (type == "direct" && _pins.GetValueOrDefault(cid) == "recursive")
        {
            foreach (var step in Error($"pin: {cid} already pinned recursively"))
                yield return step;
            yield break;
        }

        _pins[cid] = type;
        foreach (var step in Step.Streamed(["{\"Progress\":1,\"Bytes\":10}\n", $"{{\"Pins\":[\"{cid}\"]}}\n"]))
            yield return step;
    }

    /// <summary>A pin whose content arrives slowly, until a shutdown ends it.</summary>
    private IEnumerable<Step> Interrupted()
    {
        var steps = Step.Streamed(["{\"Progress\":1,\"Bytes\":10}\n", "{\"Progress\":2,\"Bytes\":20}\n"], "pin: promise channel was closed");
        return [.. steps.SkipLast(1), new Step.Do(token => _shuttingDown.Task.WaitAsync(token)), steps[^1]];
    }

    private static IReadOnlyList<Step> Error(string message) =>
        Step.Answer(500, System.Text.Json.JsonSerializer.Serialize(new { Message = message, Code = 0, Type = "error" }));
}
