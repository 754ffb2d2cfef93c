using System.Collections.Immutable;

namespace Libp2p.Hosting;

/// <summary>The handlers of the protocols.</summary>
internal sealed class ProtocolHandlers
{
    internal sealed record Handler(Func<PeerStream, CancellationToken, Task> Serve, int? MaxInboundPerPeer);

    private ImmutableDictionary<string, Handler> _handlers = ImmutableDictionary<string, Handler>.Empty;

    /// <summary>Names, sorted by their bytes as Go does.</summary>
    public IReadOnlyList<string> Names => [.. _handlers.Keys.Order(StringComparer.Ordinal)];

    public void Set(string protocol, Handler handler) => ImmutableInterlocked.AddOrUpdate(ref _handlers, protocol, handler, (_, _) => handler);

    public bool Remove(string protocol) => ImmutableInterlocked.TryRemove(ref _handlers, protocol, out _);

    public bool Supports(string protocol) => _handlers.ContainsKey(protocol);

    public Handler? Find(string protocol) => _handlers.GetValueOrDefault(protocol);
}
