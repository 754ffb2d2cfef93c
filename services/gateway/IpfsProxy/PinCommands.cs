using System.Collections.Concurrent;
using System.Text;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Cluster.Gateway.Rest;
using Google.Protobuf;
using Grpc.Core;
using Ipld;

namespace Cluster.Gateway.IpfsProxy;

/// <summary><c>pin/add</c>, <c>pin/rm</c> and <c>pin/update</c> on the pinset of the cluster.</summary>
internal sealed class PinCommands(ServiceClients peer)
{
    private const int MaxNameBytes = 255;

    // Pins of one request share commits of the pinset.
    private const int MaxConcurrentCalls = 64;

    /// <summary>Pins all arguments. They are checked first, so that a typing error does not leave half of them pinned.</summary>
    public async ValueTask AddAsync(RequestContext exchange)
    {
        List<ContentPath> paths = await ReadPathsAsync(exchange);
        string name = exchange.Query.GetOption("name", "n") ?? "";
        int length = Encoding.UTF8.GetByteCount(name);
        if (length > MaxNameBytes) throw new ProxyException(500, $"pin name is {length} bytes (max {MaxNameBytes} bytes)");
        bool recursive = exchange.Query.GetFlag("recursive", "r") ?? true;
        Model.PinMode mode = !recursive || exchange.Query.Get("type") == "direct" ? Model.PinMode.Direct : Model.PinMode.Recursive;
        using var wait = new FirstCopyWait(peer, exchange);
        var written = new ConcurrentQueue<Pin>();
        IEnumerable<ByteString> pinned = await ForEachAsync(paths, PinOneAsync);
        exchange.ReportExisting(written.Select(static pin => pin.Existing));
        await wait.RespondAsync(pinned, () => Task.FromResult(pinned));

        async Task<ByteString> PinOneAsync(ContentPath path)
        {
            Cid cid = await ResolveAsync(path, exchange.Aborted);
            Pin? existing = await FindClaimAsync(cid, exchange.Aborted);
            // A recursive pin covers its node, and stays: clients of v1.1.6 send recursive=false for such pins and expect success.
            if (!recursive && existing?.Options.Mode == PinMode.Recursive) return existing.Cid;
            Model.PinOptions options = GetKeptOptions(existing);
            options = options with { Mode = mode, Name = name.Length > 0 ? name : options.Name };
            Pin pin = await PinAsync(path with { Plain = cid }, options, exchange.Aborted);
            written.Enqueue(pin);
            return pin.Cid;
        }
    }

    /// <summary>Returns the options for a recursive pin that replaces an existing one. IPFS commands cannot repeat them.</summary>
    public Model.PinOptions GetKeptOptions(Pin? existing)
    {
        if (existing is null) return Model.PinOptions.Default;
        PinOptions stored = existing.Options.Clone();
        // With this mark the pin would end with the last request of the Pinning Service API.
        Model.PinningService.MarkCodec.Remove(stored.Metadata);
        Model.PinOptions options = stored.ToModel();
        return options with
        {
            Mode = Model.PinMode.Recursive,
            PinUpdate = default,
            ShardSize = Model.PinOptions.Default.ShardSize,
            ExpireAt = options.ExpireAt < Model.GoTime.Now(peer.Time) ? Model.PinOptions.Default.ExpireAt : options.ExpireAt,
        };
    }

    /// <summary>Unpins all arguments.</summary>
    public async ValueTask RemoveAsync(RequestContext exchange)
    {
        List<ContentPath> paths = await ReadPathsAsync(exchange);
        bool force = exchange.Query.GetFlag("force") ?? false;
        await ProxyResponses.SendPinsAsync(exchange, await ForEachAsync(paths, path => UnpinAsync(path, force, exchange.Aborted)));
    }

    /// <summary>Pins the second argument with the options of the first, and unpins that when the second has a copy.</summary>
    public async ValueTask UpdateAsync(RequestContext exchange)
    {
        string[] arguments = [.. exchange.Query.Pairs.Where(static pair => pair.Key == "arg").Select(static pair => pair.Value)];
        if (arguments.Length == 0 || arguments[0].Length == 0) throw new ProxyException(400, "argument \"from-path\" is required");
        if (arguments.Length == 1 || arguments[1].Length == 0) throw new ProxyException(400, "argument \"to-path\" is required");
        if (!CommandArguments.TryParsePath(arguments[0], out ContentPath fromPath, out string error)) throw new ProxyException(500, $"error parsing \"from-path\" argument: {error}");
        if (!CommandArguments.TryParsePath(arguments[1], out ContentPath toPath, out error)) throw new ProxyException(500, $"error parsing \"to-path\" argument: {error}");
        bool unpins = exchange.Query.GetFlag("unpin") ?? true;
        bool force = exchange.Query.GetFlag("force") ?? false;
        using var wait = new FirstCopyWait(peer, exchange);

        Cid from = await ResolveAsync(fromPath, exchange.Aborted);
        Pin target = await PinAsync(toPath, Model.PinOptions.Default with { PinUpdate = from }, exchange.Aborted);
        exchange.ReportExisting([target.Existing]);
        ByteString to = target.Cid;
        ByteString old = from.ToByteString();
        // An update to itself has nothing to unpin.
        unpins &= to != old;
        // Holders keep an old version until the new one is whole, but they do not know that of its shards.
        if (unpins && await FindAsync(from, exchange.Aborted) is { Type: PinType.Meta }
            && await FindAsync(to.ToCid(), exchange.Aborted) is not { Type: PinType.Meta })
        {
            throw new ProxyException(
                500, $"{to.ToCid()} is being pinned and may need the shards of {from}. Unpin that when the new version has its copies");
        }

        await wait.RespondAsync([to], FinishAsync);

        async Task<IEnumerable<ByteString>> FinishAsync()
        {
            if (unpins)
                await peer.CallAsync(new Call { Unpin = new() { Cid = old, Force = force } }, exchange.Aborted);
            return [old, to];
        }
    }

    /// <summary>Returns the CID that a path leads to.</summary>
    public async ValueTask<Cid> ResolveAsync(ContentPath path, CancellationToken cancellationToken)
    {
        if (path.Plain is { } cid) return cid;
        var request = new ResolveRequest { Path = path.Text };
        ResolveResponse resolved = await peer.UnaryAsync("Resolve", o => peer.Connector.ResolveAsync(request, o), ServiceClients.CallDeadline, cancellationToken);
        return Cid.FromBytes(resolved.Cid.Span);
    }

    /// <summary>Returns the pin of a CID, or null if it is not in the pinset.</summary>
    public ValueTask<Pin?> FindAsync(Cid cid, CancellationToken cancellationToken) => peer.FindExactPinAsync(cid.ToByteString(), cancellationToken);

    /// <summary>Returns the pin of a CID as the caller has asked for it, without what the requests of others add.</summary>
    public async ValueTask<Pin?> FindClaimAsync(Cid cid, CancellationToken cancellationToken)
    {
        try
        {
            var call = new Call { Allocation = new() { Cid = cid.ToByteString(), OwnClaim = true } };
            return (await peer.CallAsync(call, cancellationToken)).Pin;
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.NotFound)
        {
            return null;
        }
    }

    private static async ValueTask<List<ContentPath>> ReadPathsAsync(RequestContext exchange)
    {
        List<string> arguments = await CommandArguments.ReadAsync(exchange);
        // The message for a missing argument is that of an empty one.
        if (arguments.Count == 0) arguments.Add("");
        var paths = new List<ContentPath>(arguments.Count);
        foreach (string argument in arguments)
        {
            if (!CommandArguments.TryParsePath(argument, out ContentPath path, out string error)) throw new ProxyException(500, $"Error parsing IPFS Path: {error}");
            paths.Add(path);
        }

        return paths;
    }

    /// <summary>Calls a function for all paths, some of them at the same time, and returns the results in order. After an error no further
    /// calls are made.</summary>
    private static async ValueTask<List<ByteString>> ForEachAsync(List<ContentPath> paths, Func<ContentPath, Task<ByteString>> call)
    {
        var results = new List<ByteString>(paths.Count);
        foreach (ContentPath[] group in paths.Chunk(MaxConcurrentCalls)) results.AddRange(await Task.WhenAll(group.Select(call)));
        return results;
    }

    private async Task<Pin> PinAsync(ContentPath path, Model.PinOptions options, CancellationToken cancellationToken)
    {
        if (path.Plain is { } cid)
        {
            var call = new Call { Pin = new() { Cid = cid.ToByteString(), Options = options.ToMessage() } };
            return (await peer.CallAsync(call, cancellationToken)).Pin;
        }

        var request = new PinPathRequest { Path = path.Text, Options = options.ToMessage() };
        return await peer.UnaryAsync("PinPath", o => peer.Cluster.PinPathAsync(request, o), ServiceClients.CallDeadline, cancellationToken);
    }

    private async Task<ByteString> UnpinAsync(ContentPath path, bool force, CancellationToken cancellationToken)
    {
        if (path.Plain is { } cid) return (await peer.UnpinAsync(cid.ToByteString(), force, cancellationToken)).Cid;
        var request = new UnpinPathRequest { Path = path.Text, Force = force };
        return (await peer.UnaryAsync("UnpinPath", o => peer.Cluster.UnpinPathAsync(request, o), ServiceClients.CallDeadline, cancellationToken)).Cid;
    }
}
