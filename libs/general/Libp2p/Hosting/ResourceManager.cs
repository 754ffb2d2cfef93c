using System.Runtime.InteropServices;
using Libp2p.Muxing;

namespace Libp2p.Hosting;

/// <summary>Counts the resources that peers use and enforces the limits.</summary>
internal sealed class ResourceManager(ResourceLimits limits)
{
    private readonly Lock _gate = new();
    private readonly ResourceLimits _limits = limits;
    private readonly Dictionary<PeerId, ResourceScope> _accounts = [];
    private int _connections;
    private int _inboundConnections;
    private int _pendingInbound;
    private int _inboundStreams;
    private long _memory;

    private sealed class ResourceScope
    {
        public int Connections;
        public int InboundConnections;
        public int Streams;
        public int InboundStreams;
        public long Memory;
        public readonly Dictionary<string, int> InboundByProtocol = [];

        public bool IsIdle => Connections == 0 && Streams == 0 && Memory == 0;
    }

    /// <summary>A place for an inbound connection that is not secured yet. Returns the limit that is reached, or null.</summary>
    public string? TryBeginInbound()
    {
        lock (_gate)
        {
            if (_pendingInbound >= _limits.PendingInbound) return $"{_pendingInbound} of {_limits.PendingInbound} connections that are not secured yet";
            if (_inboundConnections >= _limits.InboundConnections) return $"{_inboundConnections} of {_limits.InboundConnections} inbound connections";
            if (_connections >= _limits.Connections) return $"{_connections} of {_limits.Connections} connections";
            _pendingInbound++;
            return null;
        }
    }

    /// <summary>Places taken by <see cref="TryBeginInbound"/>.</summary>
    public int PendingInbound
    {
        get
        {
            lock (_gate) return _pendingInbound;
        }
    }

    public void EndInbound()
    {
        lock (_gate) _pendingInbound--;
    }

    public string? TryAddConnection(PeerId peer, bool inbound)
    {
        lock (_gate)
        {
            var account = AccountOf(peer);
            string? refusal =
                _connections >= _limits.Connections ? $"{_connections} of {_limits.Connections} connections"
                : inbound && _inboundConnections >= _limits.InboundConnections ? $"{_inboundConnections} of {_limits.InboundConnections} inbound connections"
                : inbound && account.InboundConnections >= _limits.InboundConnectionsPerPeer
                    ? $"{account.InboundConnections} of {_limits.InboundConnectionsPerPeer} inbound connections of peer {peer}"
                : account.Connections >= _limits.ConnectionsPerPeer ? $"{account.Connections} of {_limits.ConnectionsPerPeer} connections of peer {peer}"
                : null;
            if (refusal is null)
            {
                _connections++;
                account.Connections++;
                if (inbound)
                {
                    _inboundConnections++;
                    account.InboundConnections++;
                }
            }
            RemoveIfEmpty(peer, account);
            return refusal;
        }
    }

    public void RemoveConnection(PeerId peer, bool inbound)
    {
        lock (_gate)
        {
            var account = AccountOf(peer);
            _connections--;
            account.Connections--;
            if (inbound)
            {
                _inboundConnections--;
                account.InboundConnections--;
            }
            RemoveIfEmpty(peer, account);
        }
    }

    public string? TryAddStream(PeerId peer, bool inbound)
    {
        lock (_gate)
        {
            var account = AccountOf(peer);
            string? refusal =
                inbound && _inboundStreams >= _limits.InboundStreams ? $"{_inboundStreams} of {_limits.InboundStreams} inbound streams"
                : inbound && account.InboundStreams >= _limits.InboundStreamsPerPeer
                    ? $"{account.InboundStreams} of {_limits.InboundStreamsPerPeer} inbound streams of peer {peer}"
                : account.Streams >= _limits.StreamsPerPeer ? $"{account.Streams} of {_limits.StreamsPerPeer} streams of peer {peer}"
                : null;
            if (refusal is null)
            {
                account.Streams++;
                if (inbound)
                {
                    _inboundStreams++;
                    account.InboundStreams++;
                }
            }
            RemoveIfEmpty(peer, account);
            return refusal;
        }
    }

    /// <summary>A place for an inbound stream on its protocol, known after negotiation.</summary>
    public string? TryAddToProtocol(PeerId peer, string protocol, int? protocolLimit)
    {
        lock (_gate)
        {
            int limit = protocolLimit ?? _limits.InboundStreamsPerPeerAndProtocol;
            ref int count = ref CollectionsMarshal.GetValueRefOrAddDefault(AccountOf(peer).InboundByProtocol, protocol, out _);
            if (count >= limit) return $"{count} of {limit} inbound streams of peer {peer} on {protocol}";
            count++;
            return null;
        }
    }

    public void RemoveStream(PeerId peer, bool inbound, string? protocol)
    {
        lock (_gate)
        {
            var account = AccountOf(peer);
            account.Streams--;
            if (inbound)
            {
                _inboundStreams--;
                account.InboundStreams--;
                if (protocol is not null && --CollectionsMarshal.GetValueRefOrAddDefault(account.InboundByProtocol, protocol, out _) <= 0)
                    account.InboundByProtocol.Remove(protocol);
            }
            RemoveIfEmpty(peer, account);
        }
    }

    /// <summary>The memory of one peer's streams.</summary>
    public IMemoryManager MemoryOf(PeerId peer) => new PeerMemoryManager(this, peer);

    private ResourceScope AccountOf(PeerId peer) =>
        CollectionsMarshal.GetValueRefOrAddDefault(_accounts, peer, out _) ??= new ResourceScope();

    private void RemoveIfEmpty(PeerId peer, ResourceScope account)
    {
        if (account.IsIdle) _accounts.Remove(peer);
    }

    private sealed class PeerMemoryManager(ResourceManager ledger, PeerId peer) : IMemoryManager
    {
        public bool TryReserve(long bytes)
        {
            lock (ledger._gate)
            {
                var account = ledger.AccountOf(peer);
                bool ok = ledger._memory + bytes <= ledger._limits.Memory && account.Memory + bytes <= ledger._limits.MemoryPerPeer;
                if (ok)
                {
                    ledger._memory += bytes;
                    account.Memory += bytes;
                }
                ledger.RemoveIfEmpty(peer, account);
                return ok;
            }
        }

        public void Release(long bytes)
        {
            lock (ledger._gate)
            {
                var account = ledger.AccountOf(peer);
                ledger._memory -= bytes;
                account.Memory -= bytes;
                ledger.RemoveIfEmpty(peer, account);
            }
        }
    }
}
