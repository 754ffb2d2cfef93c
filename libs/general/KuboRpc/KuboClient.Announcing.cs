using Ipld;

namespace KuboRpc;

public sealed partial class KuboClient
{
    /// <summary>Has Kubo queue stored blocks for one announcement to the network. See <see cref="KuboTraits.ProvidesOnce"/>.</summary>
    public async Task AnnounceAsync(IEnumerable<Cid> blocks, CancellationToken cancellationToken)
    {
        using var limit = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var response = await _transport.PostAsync($"provide/once?arg={string.Join("&arg=", blocks)}", limit);
        await response.ReadBytesAsync(Http.KuboResponse.MaxDocument);
    }
}
