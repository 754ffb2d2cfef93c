using System.Collections.Concurrent;
using System.Text;
using System.Text.RegularExpressions;
using Ipld;

namespace Cluster.Testing.FakeIpfs;

/// <summary>An IPFS daemon that imports CAR files as Kubo does, and keeps the blocks in memory.</summary>
public sealed partial class ImportingDaemon : IAsyncDisposable
{
    public const string Id = "12D3KooWHfVCWrdyYBK6RtzKWwcUJv2mZTfLHi4aRXhpHZrgKpsf";

    public ImportingDaemon() => Daemon = new FakeIpfsDaemon(Answer);

    public FakeIpfsDaemon Daemon { get; }

    public ConcurrentDictionary<Cid, byte[]> Blocks { get; } = new();

    public ConcurrentBag<Cid> Pins { get; } = [];

    /// <summary>The error of all imports with blocks.</summary>
    public string? Failure { get; set; }

    /// <summary>Whether there is <c>dag/import</c>, or only <c>block/put</c>.</summary>
    public bool Imports { get; set; } = true;

    public ValueTask DisposeAsync() => Daemon.DisposeAsync();

    private IEnumerable<Step> Answer(ReceivedRequest request) => request.Command.Split('?')[0] switch
    {
        "id" => Step.Answer(200, $"{{\"ID\":\"{Id}\",\"Addresses\":[]}}"),
        "dag/import" when Imports => Import(request),
        "block/put" => Step.Streamed(request.Parts.Select(Put)),
        _ => Step.Answer(404, "404 page not found\n", "text/plain"),
    };

    private string Put((string Headers, string Content) part)
    {
        string name = FileName().Match(part.Headers).Groups[1].Value;
        Blocks[Cid.Parse(name)] = Encoding.Latin1.GetBytes(part.Content);
        return $"{{\"Key\":\"{name}\",\"Size\":{part.Content.Length}}}\n";
    }

    [GeneratedRegex("filename=\"([^\"]+)\"")]
    private static partial Regex FileName();

    private IEnumerable<Step> Import(ReceivedRequest request)
    {
        int count = 0;
        var lines = new List<string>();
        foreach ((_, string content) in request.Parts)
        {
            using CarReader car = CarReader.OpenAsync(new MemoryStream(Encoding.Latin1.GetBytes(content)), acceptVersion2: false, default).AsTask().GetAwaiter().GetResult();
            while (car.ReadBlockAsync(default).AsTask().GetAwaiter().GetResult() is var (cid, data))
            {
                Blocks[cid] = data.ToArray();
                count++;
            }

            if (!request.Target.Contains("pin-roots=true", StringComparison.Ordinal)) continue;
            foreach (Cid root in car.Roots)
            {
                Pins.Add(root);
                lines.Add($"{{\"Root\":{{\"Cid\":{{\"/\":\"{root}\"}},\"PinErrorMsg\":\"{(Blocks.ContainsKey(root) ? "" : "ipld: could not find " + root)}\"}}}}\n");
            }
        }

        if (count > 0 && Failure is not null) return Step.Answer(500, $"{{\"Message\":\"{Failure}\",\"Code\":0,\"Type\":\"error\"}}");
        lines.Add($"{{\"Stats\":{{\"BlockCount\":{count},\"BlockBytesCount\":0}}}}\n");
        return Step.Streamed(lines);
    }
}
