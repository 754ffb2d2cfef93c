using System.Collections.Concurrent;
using Cluster.Hosting.Workers;
using Libp2p;

namespace Cluster.Consensus.Replication;

/// <summary>
/// The kinds of operations that peers understand. Each kind is announced as the name of a protocol, so that libp2p's identify reports it
/// on every connection. A peer that is down counts as it was last seen, and as an old one if this process never saw it. Thread-safe.
/// </summary>
public sealed class PeerCapabilities : IHostObserver, IDisposable
{
    /// <summary>A peer of 2.5.0 writes <see cref="StateOperation.OnlyRelabels"/> only if all members announce this.</summary>
    private const string RelabelingProtocol = "/cluster-micro/operations/relabel";

    private const int MaxRememberedPeers = 16_384;

    private static readonly TimeSpan IdentifyTimeout = TimeSpan.FromSeconds(3);

    private readonly Libp2pHost _host;
    private readonly OperationKinds _kinds;
    private readonly ConcurrentDictionary<PeerId, StateOperationKind[]> _announced = new();
    private readonly IDisposable _observing;

    /// <summary>Announces the kinds of the local peer and begins to collect those of others.</summary>
    public PeerCapabilities(Libp2pHost host, OperationKinds kinds)
    {
        _host = host;
        _kinds = kinds;
        foreach (var protocol in kinds.Understood.Select(GetProtocol).Append(RelabelingProtocol))
            host.Handle(protocol, static (_, _) => Task.CompletedTask, maxInboundPerPeer: 1);
        _observing = host.Observe(this);
    }

    /// <inheritdoc/>
    public void OnIdentified(PeerConnection connection)
    {
        if (_announced.Count >= MaxRememberedPeers)
        {
            foreach (var peer in _announced.Keys.Where(peer => !_host.IsConnected(peer)))
                _announced.TryRemove(peer, out _);
        }

        var protocols = _host.Peerstore.Protocols(connection.RemotePeer);
        _announced[connection.RemotePeer] = [.. _kinds.Understood.Where(kind => protocols.Contains(GetProtocol(kind)))];
    }

    /// <inheritdoc/>
    public void OnUpdated(PeerConnection connection) => OnIdentified(connection);

    /// <summary>Stops collecting. The announcement stays: the others must not remember a stopping peer as an old one.</summary>
    public void Dispose() => _observing.Dispose();

    /// <summary>Returns whether all members understand a kind. Connects to those that are not known to.</summary>
    internal async ValueTask<bool> SupportsAsync(
        StateOperationKind kind, IReadOnlyList<PeerId> members, CancellationToken cancellationToken)
    {
        if (_kinds.Assumed.Contains(kind))
            return true;
        if (!_kinds.Understood.Contains(kind))
            return false;
        await Task.WhenAll(members.Where(peer => !Understands(peer, kind)).Select(peer => IdentifyAsync(peer, cancellationToken)));
        return members.All(peer => Understands(peer, kind));
    }

    /// <summary>Returns whether all members are known to understand a kind, without connecting to any.</summary>
    internal bool IsKnownToAll(StateOperationKind kind, IReadOnlyList<PeerId> members) =>
        _kinds.Understood.Contains(kind) && members.All(peer => Understands(peer, kind));

    /// <summary>Rejects operations that a member could not carry out. The members are only listed for a new kind.</summary>
    /// <exception cref="ClusterException">The message names the members.</exception>
    internal void ThrowIfUnsupported(IReadOnlyList<StateOperation> operations, Func<IReadOnlyList<PeerId>> getMembers)
    {
        IReadOnlyList<PeerId>? members = null;
        for (var i = 0; i < operations.Count; i++)
        {
            if (!_kinds.Assumed.Contains(operations[i].Kind))
                ThrowIfUnsupported(operations[i].Kind, members ??= getMembers());
        }
    }

    /// <summary>Returns the kinds that a joining peer lacks and that may be in use, because no member is known to lack them.</summary>
    internal async Task<StateOperationKind[]> GetMissingAsync(
        PeerId joining, IReadOnlyList<PeerId> members, CancellationToken cancellationToken)
    {
        var known = members.Where(_announced.ContainsKey).ToArray();
        var required = _kinds.Understood.Except(_kinds.Assumed).Where(kind => known.All(peer => Understands(peer, kind))).ToArray();
        if (required.Length > 0)
            await IdentifyAsync(joining, cancellationToken);
        return [.. required.Where(kind => !Understands(joining, kind))];
    }

    /// <summary>Returns whether another peer announced a kind when it was last seen.</summary>
    internal bool Announces(PeerId peer, StateOperationKind kind) => _announced.TryGetValue(peer, out var kinds) && kinds.Contains(kind);

    /// <summary>Returns the protocol that announces a kind.</summary>
    internal static string GetProtocol(StateOperationKind kind) => $"/cluster-micro/operations/{(int)kind}";

    private bool Understands(PeerId peer, StateOperationKind kind) =>
        peer == _host.Id || _kinds.Assumed.Contains(kind) || Announces(peer, kind);

    private void ThrowIfUnsupported(StateOperationKind kind, IReadOnlyList<PeerId> members)
    {
        if (!_kinds.Understood.Contains(kind))
            throw OperationKinds.CreateUnknownError(kind);
        if (members.Where(peer => !Understands(peer, kind)).ToArray() is { Length: > 0 } old)
        {
            throw new ClusterException(
                ClusterErrorKind.FailedPrecondition,
                $"not all peers are known to understand operation {kind}. Start or upgrade {string.Join(", ", old)}");
        }
    }

    private async Task IdentifyAsync(PeerId peer, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(IdentifyTimeout, _host.Options.Time, cancellationToken);
        try
        {
            var connection = await _host.DialAsync(peer, deadline.Token);
            await connection.Identified.WaitAsync(deadline.Token);
            OnIdentified(connection);
        }
        catch (Exception e) when (e is IOException || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            // The caller reports the peer as one that is not known to understand the kind.
        }
    }
}
