using System.Globalization;
using System.Runtime.CompilerServices;
using Ipld;
using KuboRpc.Json;

namespace KuboRpc;

public sealed partial class KuboClient
{
    /// <summary>Passes on the parts of a stored file below a root, each valid until its task completes. A length of 0 means all.</summary>
    /// <remarks>Unless it is told to stay offline, Kubo searches the network for a corrupt or missing block, and the read hangs.</remarks>
    public Task ReadFileAsync(
        Cid root, string path, long offset, long length, Func<ReadOnlyMemory<byte>, Task> onRead, CancellationToken cancellationToken)
    {
        var target = string.Create(CultureInfo.InvariantCulture, $"cat?arg={EscapePath(root, path)}&offset={offset}&offline=true");
        var limit = length > 0 ? string.Create(CultureInfo.InvariantCulture, $"&length={length}") : "";
        return ReadPartsAsync(target + limit, onRead, cancellationToken);
    }

    /// <summary>Passes on the parts of a stored file or directory as a tar archive, each valid until its task completes.</summary>
    public Task ReadTarAsync(Cid root, string path, Func<ReadOnlyMemory<byte>, Task> onRead, CancellationToken cancellationToken) =>
        ReadPartsAsync($"get?arg={EscapePath(root, path)}&archive=true&offline=true", onRead, cancellationToken);

    /// <summary>Describes a file or directory below a root. The sizes are those that its own root states.</summary>
    public async Task<(Cid Cid, bool IsDirectory, ulong Size, ulong DagSize)> StatFileAsync(
        Cid root, string path, bool fetches, CancellationToken cancellationToken)
    {
        using var timeout = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var response = await _transport.PostAsync($"files/stat?arg={EscapePath(root, path)}{StayOffline(!fetches)}", timeout);
        using var document = await response.ReadDocumentAsync();
        var entry = document.RootElement;
        var isDirectory = JsonFields.Text(entry, "Type") == "directory";
        return Cid.TryParse(JsonFields.Text(entry, "Hash"), out var cid, out var error)
            ? (cid, isDirectory, JsonFields.Size(entry, "Size"), JsonFields.Size(entry, "CumulativeSize"))
            : throw new InvalidKuboResponseException(error);
    }

    /// <summary>Lists a stored directory below a root, with the types as UnixFS numbers them. A file has no entries.</summary>
    public async IAsyncEnumerable<(string Name, Cid Cid, uint Type, ulong Size)> ListFilesAsync(
        Cid root, string path, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var timeout = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var response = await _readerTransport.PostAsync($"ls?arg={EscapePath(root, path)}&stream=true&offline=true", timeout);
        await foreach (var value in response.ReadValuesAsync())
        {
            timeout.Pause();
            using var document = JsonFields.Parse(value);
            var objects = document.RootElement.GetProperty("Objects").EnumerateArray();
            foreach (var link in objects.SelectMany(item => item.GetProperty("Links").EnumerateArray()))
            {
                // The links of a file are its chunks.
                if (JsonFields.Text(link.GetProperty("Name")) is not { Length: > 0 } name)
                    yield break;
                var cid = Cid.Parse(JsonFields.Text(link.GetProperty("Hash")));
                yield return (name, cid, (uint)JsonFields.Size(link, "Type"), JsonFields.Size(link, "Size"));
            }

            timeout.Restart();
        }
    }

    /// <summary>Throws Kubo's refusal if a path is on its denylist. The blocks need not be stored.</summary>
    public async Task RequireNotBlockedAsync(Cid root, string path, CancellationToken cancellationToken)
    {
        using var timeout = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var response = await _transport.PostOrDefaultAsync(
            $"block/stat?arg={EscapePath(root, path)}&offline=true", timeout, static error => error.Cause != KuboErrorCause.Blocked);
        if (response is not null)
            await response.ReadBytesAsync(MaxShortAnswer);
    }

    /// <summary>Returns whether the IPFS daemon is really the proxy of another cluster.</summary>
    public async Task<bool> IsClusterProxyAsync(CancellationToken cancellationToken)
    {
        // A proxy names itself only in the commands that it carries out. With a malformed argument, this one costs nothing.
        using var timeout = _transport.Limit(_options.RequestTimeout, cancellationToken);
        try
        {
            using var response = await _transport.PostAsync("pin/ls?arg=-&type=direct", timeout);
            return false;
        }
        catch (KuboResponseException error) when (!error.IsDaemonAway)
        {
            return error.Server.StartsWith("ipfs-cluster/", StringComparison.Ordinal);
        }
    }

    private static string StayOffline(bool isOffline) => isOffline ? "&offline=true" : "";

    private static string EscapePath(Cid root, string path) => JsonFields.Escape($"/ipfs/{root}/{path}".TrimEnd('/'));

    private async Task ReadPartsAsync(string target, Func<ReadOnlyMemory<byte>, Task> onRead, CancellationToken cancellationToken)
    {
        using var timeout = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var response = await _readerTransport.PostAsync(target, timeout);

        // Kubo flushes every few kilobytes, and each part may become a message through four processes.
        await response.ReadPartsAsync(onRead, minBytes: 60 << 10);
        if (response.LateError is { } error)
            throw new InvalidKuboResponseException(error);
    }
}
