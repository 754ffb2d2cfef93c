using Cluster.Gateway.Adder;
using Cluster.Gateway.Http;
using Cluster.Gateway.Rest;
using Cluster.Model;
using Ipld;

namespace Cluster.Gateway.IpfsProxy;

/// <summary>Arguments of an IPFS command.</summary>
internal static class CommandArguments
{
    // More fit neither into a URL nor into the response of a single command; `ipfs pin add` reads them from its standard input.
    private const int MaxCount = 100_000;
    private const int MaxLineLength = 4096;

    /// <summary>Returns the values of <c>arg</c>, or the one in the path, followed by the lines of the body, in which the <c>ipfs</c>
    /// command sends what it read from its standard input.</summary>
    /// <exception cref="ProxyException">The body cannot be read or has too many lines.</exception>
    public static async ValueTask<List<string>> ReadAsync(RequestContext exchange)
    {
        List<string> arguments = exchange.Parameters.GetOrDefault("arg") is { } segment
            ? [segment]
            : [.. exchange.Query.Pairs.Where(static pair => pair.Key == "arg").Select(static pair => pair.Value)];
        if (!MultipartReader.TryGetBoundary(exchange.RequestHeaders.ContentType, out string boundary, out _)) return arguments;
        await exchange.BeginUploadAsync();
        try
        {
            using var reader = new MultipartReader(exchange.Body.AsStream(leaveOpen: true), boundary);
            while (await reader.NextAsync(exchange.Aborted) is { } part) await ReadLinesAsync(part.Body, arguments, exchange);
        }
        catch (MultipartException error)
        {
            throw new ProxyException(400, error.Message, error);
        }

        return arguments;
    }

    /// <summary>Parses <c>/ipfs/…</c>, <c>/ipns/…</c>, <c>/ipld/…</c>, <c>ipfs://…</c>, <c>ipns://…</c>, <c>&lt;cid&gt;</c> or <c>&lt;cid&gt;/path</c>.</summary>
    public static bool TryParsePath(string text, out ContentPath path, out string error)
    {
        if (text.StartsWith("ipfs://", StringComparison.OrdinalIgnoreCase)) return ContentPath.TryParse("ipfs", text[7..], out path, out error);
        if (text.StartsWith("ipns://", StringComparison.OrdinalIgnoreCase)) return ContentPath.TryParse("ipns", text[7..], out path, out error);
        string[] parts = text.Split('/', 3);
        if (parts[0].Length > 0)
        {
            if (Cid.TryParse(parts[0], out _, out _)) return ContentPath.TryParse("ipfs", text, out path, out error);
        }
        else if (parts.Length == 3 && parts[1].Length > 0)
        {
            if (parts[1] is "ipfs" or "ipns" or "ipld") return ContentPath.TryParse(parts[1], parts[2], out path, out error);
            path = default;
            error = $"invalid path {GoQuote.Quote(text)}: unknown namespace: {GoQuote.Quote(parts[1])}";
            return false;
        }

        path = default;
        error = $"invalid path {GoQuote.Quote(text)}: path does not have enough components";
        return false;
    }

    private static async ValueTask ReadLinesAsync(Stream body, List<string> arguments, RequestContext exchange)
    {
        using var reader = new StreamReader(body, leaveOpen: true);
        var line = new System.Text.StringBuilder();
        char[] buffer = new char[4096];
        int read;
        while ((read = await reader.ReadAsync(buffer, exchange.Aborted)) > 0)
        {
            for (int i = 0; i < read; i++)
            {
                if (buffer[i] == '\n') Add();
                else if (line.Length < MaxLineLength) line.Append(buffer[i]);
                else throw new ProxyException(400, $"an argument in the request body is longer than {MaxLineLength} characters");
            }
        }

        Add();

        void Add()
        {
            string argument = line.ToString().Trim();
            line.Clear();
            if (argument.Length == 0) return;
            if (arguments.Count == MaxCount) throw new ProxyException(400, $"too many arguments: at most {MaxCount} are accepted in one request");
            exchange.Reserve(argument.Length * sizeof(char));
            arguments.Add(argument);
        }
    }
}
