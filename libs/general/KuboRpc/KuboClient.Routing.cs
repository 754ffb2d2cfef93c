using System.Globalization;
using Ipld;
using KuboRpc.Json;

namespace KuboRpc;

public sealed partial class KuboClient
{
    // The other events of a routing query name the nodes that were asked.
    private const int ProviderEvent = 4;

    /// <summary>Returns the addresses of nodes that offer a CID, by their IDs. The timeout ends the search and is no error.</summary>
    public async Task<IReadOnlyDictionary<string, string[]>> FindProvidersAsync(
        Cid cid, int maxProviders, TimeSpan timeout, CancellationToken cancellationToken = default)
    {
        var providers = new Dictionary<string, string[]>();
        using var search = _transport.Limit(timeout, cancellationToken);
        try
        {
            using var limit = _transport.Limit(_options.RequestTimeout, search.Token);
            var target = string.Create(CultureInfo.InvariantCulture, $"routing/findprovs?arg={cid}&num-providers={maxProviders}");
            using var response = await _transport.PostAsync(target, limit);
            await foreach (var value in response.ReadValuesAsync())
            {
                using var document = JsonFields.Parse(value);
                if (JsonFields.Integer(document.RootElement, "Type") != ProviderEvent)
                    continue;
                foreach (var node in JsonFields.List(document.RootElement, "Responses").Take(maxProviders - providers.Count))
                    providers[JsonFields.Text(node, "ID")] = [.. JsonFields.List(node, "Addrs").Select(JsonFields.Text)];
            }
        }
        catch (OperationCanceledException) when (search.Token.IsCancellationRequested)
        {
            cancellationToken.ThrowIfCancellationRequested();
        }

        return providers;
    }
}
