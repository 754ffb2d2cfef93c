using System.Globalization;
using Ipld;
using KuboRpc.Json;

namespace KuboRpc;

public sealed partial class KuboClient
{
    /// <summary>Returns the running requests of all clients, this one included, and the ended ones that Kubo still keeps.</summary>
    public async Task<IReadOnlyList<KuboRequest>> ListRequestsAsync(CancellationToken cancellationToken)
    {
        using var timeout = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var response = await _transport.PostAsync("diag/cmds", timeout);
        using var document = await response.ReadDocumentAsync();
        return KuboRequestParser.Read(document.RootElement, _options.Signature);
    }

    /// <summary>Sets the time for which Kubo keeps an ended request in its log. That is zero after each start.</summary>
    public async Task KeepRequestsAsync(TimeSpan time, CancellationToken cancellationToken)
    {
        using var timeout = _transport.Limit(_options.RequestTimeout, cancellationToken);
        var target = string.Create(CultureInfo.InvariantCulture, $"diag/cmds/set-time?arg={(long)time.TotalSeconds}s");
        using var response = await _transport.PostAsync(target, timeout);
        await response.ReadBytesAsync(MaxShortAnswer);
    }

    /// <summary>
    /// Returns the root of the MFS, once Kubo has recorded it on disk. Until then it would start from an earlier root after a crash, and
    /// fail if that block were gone.
    /// </summary>
    public async Task<Cid> GetFilesRootAsync(CancellationToken cancellationToken)
    {
        using var timeout = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var response = await _transport.PostAsync("files/flush?arg=/", timeout);
        using var document = await response.ReadDocumentAsync();
        return KuboCidParser.Parse(JsonFields.Text(document.RootElement, "Cid"));
    }
}
