using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Cluster.Gateway.Rest;
using Cluster.Model;
using Grpc.Core;
using Ipld;
using Pin = Cluster.Contracts.V1.Pin;
using PinMode = Cluster.Contracts.V1.PinMode;

namespace Cluster.Gateway.IpfsProxy;

/// <summary><c>pin/ls</c> on the pinset of the cluster.</summary>
internal sealed class PinListCommand(ServiceClients peer, PinCommands pins)
{
    private const string StreamError = "X-Stream-Error";

    /// <summary>Which pins are listed, and with which fields.</summary>
    /// <param name="Mode">Only pins of this mode; null = all.</param>
    /// <param name="IsEmpty">Whether only indirect pins are requested, which the pinset does not have.</param>
    /// <param name="Name">Part of the name; empty = any.</param>
    /// <param name="ShowsNames">Whether names are written.</param>
    private readonly record struct Selection(PinMode? Mode, bool IsEmpty, string Name, bool ShowsNames)
    {
        public bool Includes(Pin pin) => IncludesMode(pin) && (Name.Length == 0 || pin.Options.Name.Contains(Name, StringComparison.Ordinal));

        public bool IncludesMode(Pin pin) => !IsEmpty && (Mode is null || Mode == pin.Options.Mode);
    }

    public ValueTask ListAsync(RequestContext exchange)
    {
        Selection selection = ReadSelection(exchange);
        bool streams = exchange.Query.GetFlag("stream", "s") ?? false;
        string[] arguments = exchange.Parameters.GetOrDefault("arg") is { } segment
            ? [segment]
            : [.. exchange.Query.Pairs.Where(static pair => pair.Key == "arg" && pair.Value.Length > 0).Select(static pair => pair.Value)];
        return arguments.Length == 0 ? ListAllAsync(exchange, selection, streams) : ListSomeAsync(exchange, arguments, selection, streams);
    }

    private static Selection ReadSelection(RequestContext exchange)
    {
        string type = exchange.Query.GetOption("type", "t") ?? "";
        if (type is not ("" or "all" or "recursive" or "direct" or "indirect"))
            throw new ProxyException(500, $"invalid type '{type}', must be one of {{direct, indirect, recursive, all}}");
        PinMode? mode = type switch { "recursive" => PinMode.Recursive, "direct" => PinMode.Direct, _ => null };
        string name = exchange.Query.GetOption("name", "n") ?? "";
        return new Selection(mode, type == "indirect", name, name.Length > 0 || exchange.Query.GetFlag("names") == true);
    }

    private async ValueTask ListSomeAsync(RequestContext exchange, string[] arguments, Selection selection, bool streams)
    {
        var found = new List<Pin>(arguments.Length);
        foreach (string argument in arguments)
        {
            Cid cid = await ReadCidAsync(argument, exchange.Aborted);
            Pin? pin = await pins.FindAsync(cid, exchange.Aborted)
                ?? await peer.FindSubstituteAsync(cid.ToByteString(), exchange.Aborted);
            if (pin is null || !selection.IncludesMode(pin)) throw new ProxyException(500, $"Error: path '{argument}' is not pinned");
            if (selection.Includes(pin)) found.Add(pin);
        }

        PooledBufferWriter buffer = exchange.Scratch;
        if (!streams) buffer.Append("{\"Keys\":{"u8);
        for (int i = 0; i < found.Count; i++)
        {
            if (i > 0) buffer.Append(streams ? (byte)'\n' : (byte)',');
            if (streams) WriteLine(buffer, found[i], selection);
            else WriteKey(buffer, found[i], selection);
        }

        if (!streams) buffer.Append("}}"u8);
        await exchange.SendAsync(200, ProxyResponses.Json, buffer);
    }

    private async ValueTask<Cid> ReadCidAsync(string argument, CancellationToken cancellationToken)
    {
        if (!argument.Contains('/', StringComparison.Ordinal)) return Cid.TryParse(argument, out Cid cid, out string complaint) ? cid : throw new ProxyException(500, complaint);
        if (!CommandArguments.TryParsePath(argument, out ContentPath path, out string error)) throw new ProxyException(500, error);
        return await pins.ResolveAsync(path, cancellationToken);
    }

    /// <summary>Streams the pinset in any case. An error in the middle is a trailer of a stream of lines, and a cut connection for a single
    /// document: a client must not take half of it for the pinset.</summary>
    private async ValueTask ListAllAsync(RequestContext exchange, Selection selection, bool streams)
    {
        await exchange.BeginListAsync();
        (AsyncServerStreamingCall<PinBatch> call, bool more) = await peer.OpenListAsync(
            "Allocations", options => peer.Cluster.Allocations(new AllocationsRequest(), options), exchange.Aborted);
        using (call)
        using (ChunkedResponseBody body = exchange.PrepareStream())
        {
            if (streams) exchange.ResponseHeaders["Trailer"] = StreamError;
            else body.Buffer.Append("{\"Keys\":{"u8);
            exchange.StartStream();
            string? error = null;
            bool first = true;
            try
            {
                for (; more; more = await call.ResponseStream.MoveNext(exchange.Aborted))
                {
                    foreach (Pin pin in call.ResponseStream.Current.Pins)
                    {
                        if (!selection.Includes(pin)) continue;
                        if (streams)
                        {
                            WriteLine(body.Buffer, pin, selection);
                            body.Buffer.Append((byte)'\n');
                        }
                        else
                        {
                            if (!first) body.Buffer.Append((byte)',');
                            WriteKey(body.Buffer, pin, selection);
                        }

                        first = false;
                    }

                    if (body.ShouldFlush) await body.FlushAsync(exchange.Aborted);
                }
            }
            catch (RpcException failure) when (!exchange.Aborted.IsCancellationRequested)
            {
                error = RestErrors.MessageFor(failure);
            }

            if (!streams)
            {
                if (error is not null)
                {
                    exchange.Abort();
                    return;
                }

                body.Buffer.Append("}}"u8);
            }

            await body.EndAsync(error is null ? [] : [new(StreamError, error)], exchange.Aborted);
            exchange.Count(body.Sent);
        }
    }

    private static void WriteKey(PooledBufferWriter buffer, Pin pin, Selection selection)
    {
        var json = new GoJsonWriter(buffer);
        json.Cid(pin.Cid.Span);
        json.Raw(pin.Options.Mode == PinMode.Direct ? ":{\"Type\":\"direct\""u8 : ":{\"Type\":\"recursive\""u8);
        if (selection.ShowsNames)
        {
            json.Raw(",\"Name\":"u8);
            json.String(pin.Options.Name);
        }

        json.Raw((byte)'}');
        json.Flush();
    }

    private static void WriteLine(PooledBufferWriter buffer, Pin pin, Selection selection)
    {
        var json = new GoJsonWriter(buffer);
        json.Raw("{\"Cid\":"u8);
        json.Cid(pin.Cid.Span);
        if (selection.ShowsNames && pin.Options.Name.Length > 0)
        {
            json.Raw(",\"Name\":"u8);
            json.String(pin.Options.Name);
        }

        json.Raw(pin.Options.Mode == PinMode.Direct ? ",\"Type\":\"direct\"}"u8 : ",\"Type\":\"recursive\"}"u8);
        json.Flush();
    }
}
