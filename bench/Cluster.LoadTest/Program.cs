using System.CommandLine;
using Cluster.LoadTest;

var url = new Option<Uri>("--url")
{
    Description = "REST endpoint, http://host:port or unix:///path",
    DefaultValueFactory = _ => new Uri("http://127.0.0.1:9094"),
    CustomParser = parsed => new Uri(parsed.Tokens[^1].Value),
};
var rpc = new Option<Uri>("--ipfs")
{
    Description = "RPC API of the peer's IPFS daemon, http://host:port",
    DefaultValueFactory = _ => new Uri("http://127.0.0.1:5001"),
    CustomParser = parsed => new Uri(parsed.Tokens[^1].Value),
};
var credentials = new Option<string?>("--basic-auth") { Description = "user:password" };
var seed = new Option<ulong>("--seed") { Description = "which family of CIDs; the same seed names the same CIDs", DefaultValueFactory = _ => (ulong)Environment.TickCount64 };
var count = new Option<int>("--count", "-n") { Description = "how many requests", DefaultValueFactory = _ => 20_000 };
var connections = new Option<int>("--connections", "-c") { Description = "keep-alive connections", DefaultValueFactory = _ => 32 };
var pinned = new Option<int>("--pinned") { Description = "how many pins of this seed exist", DefaultValueFactory = _ => 20_000 };
var path = new Option<string>("--path") { Description = "list to read", DefaultValueFactory = _ => "/pins" };

var members = new Option<Uri[]>("--member")
{
    Description = "REST endpoint of another member; may be given several times",
    CustomParser = parsed => [.. parsed.Tokens.Select(token => new Uri(token.Value))],
};

var ipfs = new Option<Uri>("--ipfs")
{
    Description = "RPC API of the IPFS daemon, http://host:port",
    DefaultValueFactory = _ => new Uri("http://127.0.0.1:5001"),
    CustomParser = parsed => new Uri(parsed.Tokens[^1].Value),
};
var size = new Option<int>("--size") { Description = "size of a file in MiB", DefaultValueFactory = _ => 256 };
var rounds = new Option<int>("--rounds") { Description = "files for each of the two", DefaultValueFactory = _ => 5 };
var query = new Option<string>("--query") { Description = "query of POST /add", DefaultValueFactory = _ => "" };
var folder = new Option<string?>("--folder") { Description = "configuration folder of peers on this machine, for their processor time" };

var root = new RootCommand("Puts load on the REST API of an IPFS Cluster peer, ours or another, and prints what it bore.");
root.Options.Add(url);
root.Options.Add(credentials);
url.Recursive = credentials.Recursive = true;

void Add(string name, string description, Option[] options, Func<ParseResult, LoadTarget, CancellationToken, Task<bool>> run)
{
    var command = new Command(name, description);
    foreach (var option in options) command.Options.Add(option);
    command.SetAction(async (parsed, cancellation) =>
        await run(parsed, new LoadTarget(parsed.GetValue(url)!, parsed.GetValue(credentials)), cancellation) ? 0 : 1);
    root.Subcommands.Add(command);
}

Add("compare", "Pin at the IPFS daemon, then through the peer, and compare the rates.", [rpc, seed, count, connections],
    (p, target, cancellation) => IpfsComparison.MeasureAsync(
        target, new LoadTarget(p.GetValue(rpc)!, null), p.GetValue(seed), p.GetValue(count), p.GetValue(connections), cancellation));
Add("pin", "Post pins.", [seed, count, connections],
    (p, target, cancellation) => Workloads.PinAsync(target, p.GetValue(seed), p.GetValue(count), p.GetValue(connections), cancellation));
Add("status", "Ask for the status of single pins.", [seed, pinned, count, connections],
    (p, target, cancellation) => Workloads.StatusAsync(target, p.GetValue(seed), p.GetValue(pinned), p.GetValue(count), p.GetValue(connections), cancellation));
Add("list", "Read a whole list.", [path], (p, target, cancellation) => Workloads.ListAsync(target, p.GetValue(path)!, cancellation));
Add("spread", "Post pins to one member and wait until the others have applied them.", [members, seed, count, connections],
    (p, target, cancellation) => ReplicationLatency.MeasureReplicationAsync(
        target, [.. (p.GetValue(members) ?? []).Select(url => new LoadTarget(url, p.GetValue(credentials)))],
        p.GetValue(seed), p.GetValue(count), p.GetValue(connections), cancellation));
Add("await", "Wait until a member, perhaps one that starts just now, has all pins of a seed.", [seed, count],
    (p, target, cancellation) => ReplicationLatency.AwaitAsync(target, p.GetValue(seed), p.GetValue(count), cancellation));
Add("adds", "Add files to an IPFS daemon and through its peer in turn, and compare the times.", [ipfs, size, rounds, query, folder],
    (p, _, cancellation) => AddComparison.RunAsync(
        p.GetValue(url)!, p.GetValue(ipfs)!, p.GetValue(query)!, p.GetValue(size), p.GetValue(rounds), p.GetValue(folder), cancellation));
Add("api-pin", "Pin singly, then in batches of the public API, and compare the rates.", [seed, count, connections],
    (p, _, cancellation) => PublicApiWorkloads.PinAsync(p.GetValue(url)!, p.GetValue(seed), p.GetValue(count), p.GetValue(connections), cancellation));
Add("api-add", "Add files with POST /add and with the public API in turn, and compare the times.", [size, rounds],
    (p, _, cancellation) => PublicApiWorkloads.AddAsync(p.GetValue(url)!, p.GetValue(size), p.GetValue(rounds), cancellation));
Add("api-search", "Search the pins that bench/api has imported.", [pinned],
    (p, _, cancellation) => PublicApiWorkloads.SearchAsync(p.GetValue(url)!, p.GetValue(pinned), cancellation));
Add("all", "Post pins, then list them three ways, then ask for single ones.", [seed, count, connections], async (p, target, cancellation) =>
{
    var (s, n, c) = (p.GetValue(seed), p.GetValue(count), p.GetValue(connections));
    return await Workloads.PinAsync(target, s, n, c, cancellation)
        & await Workloads.ListAsync(target, "/allocations", cancellation)
        & await Workloads.ListAsync(target, "/pins", cancellation)
        & await Workloads.ListAsync(target, "/pins?local=true", cancellation)
        & await Workloads.StatusAsync(target, s, n, n, 16, cancellation);
});
return await root.Parse(args).InvokeAsync();
