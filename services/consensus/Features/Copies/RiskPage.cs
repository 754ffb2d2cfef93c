using System.Globalization;
using Cluster.Contracts;
using Cluster.Hosting.PublicApi;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>
/// Selects one page of pins in the order of their risk, from pins that come in any order: the fewest good copies first, then the most
/// needed ones. It keeps no more than the page. Does no I/O. Not thread-safe.
/// </summary>
/// <param name="token">The token of the last pin of the page before; empty for the first page.</param>
internal sealed class RiskPage(string token)
{
    /// <summary>One more than the largest page, which shows whether another follows.</summary>
    private const int MaxPins = 1001;

    private readonly (int Good, int NegatedNeed, Cid Cid)? _after = token.Length == 0 ? null : Parse(token);
    private readonly PriorityQueue<V1.CountedPin, (int Good, int NegatedNeed, Cid Cid)> _safestFirst =
        new(Comparer<(int, int, Cid)>.Create(static (a, b) => b.CompareTo(a)));

    /// <summary>The pins of the page and perhaps later ones, in their order.</summary>
    public IEnumerable<V1.CountedPin> Pins =>
        _safestFirst.UnorderedItems.OrderBy(static item => item.Priority).Select(static item => item.Element);

    /// <summary>Returns the token of the page that follows a pin.</summary>
    public static string GetToken(Contracts.Api.V1.CountedPin pin) => FormattableString.Invariant($"{pin.Good}.{pin.Needed}.{pin.Cid}");

    public void Add(IEnumerable<V1.CountedPin> pins)
    {
        foreach (var pin in pins)
        {
            var risk = (pin.Good, -pin.Needed, pin.Cid.ToCid());
            if (_after is { } after && risk.CompareTo(after) <= 0)
                continue;
            _safestFirst.Enqueue(pin, risk);
            if (_safestFirst.Count > MaxPins)
                _safestFirst.Dequeue();
        }
    }

    private static (int, int, Cid) Parse(string token) => token.Split('.') is [var first, var second, var third]
        && int.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var good)
        && int.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out var needed)
        && Cid.TryParse(third, out var cid, out _)
            ? (good, -needed, cid)
            : throw ApiStatus.InvalidPageToken();
}
