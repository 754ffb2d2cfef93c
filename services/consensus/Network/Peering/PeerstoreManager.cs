using Cluster.Hosting.Workers;
using Cluster.Model;
using DurableFiles;
using Libp2p;
using Microsoft.Extensions.Logging;
using Retries;

namespace Cluster.Consensus.Peering;

/// <summary>
/// The known peers and their addresses: of the configuration, of the <c>peerstore</c> file, and of connections. Ordered by priority: configured ones, then as in
/// the file, then the rest. The last addresses of a trusted peer stay until <see cref="TryForget"/>, however long it is away.
/// </summary>
public sealed class PeerstoreManager(Libp2pHost host, PeeringOptions settings, ILogger logger)
{
    /// <summary>A cluster that trusts all peers can have any number of followers, each of which may come once and never again.</summary>
    private const int MaxAbsentPeers = 256;

    /// <summary>The life of kept addresses in the host's peerstore. It differs from that of connected ones, which gets cut.</summary>
    private static readonly TimeSpan KeptTtl = 2 * AddressTtl.Connected;

    /// <summary>Timeout of a DNS lookup.</summary>
    private static readonly TimeSpan ResolveTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Interval for repeating failed DNS lookups: the servers may start after this peer.</summary>
    private static readonly TimeSpan ResolveInterval = TimeSpan.FromSeconds(30);

    /// <summary>At the start, when the peers behind a name may be starting as well; doubled until <see cref="ResolveInterval"/>.</summary>
    private static readonly TimeSpan InitialResolveInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<PeerId, int> _priorities = [];
    private readonly Dictionary<PeerId, KeptAddresses> _kept = [];

    // Addresses without a peer id (/dnsaddr/…). They are resolved for dialling, and written to the file unresolved.
    private readonly List<Multiaddr> _names = [];
    private readonly TaskCompletionSource<bool> _hasPeers = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _saving = Task.CompletedTask;
    private string? _saved;
    private bool _isUnreadable;
    private int _lastPriority;
    private volatile bool _hasChanged;

    /// <summary>Decides whose addresses are kept after a connection. Other peers find this one by themselves.</summary>
    public Func<PeerId, bool> IsTrusted { get; init; } = static _ => true;

    /// <summary>The peers that stay however many others are absent: the members in Raft mode, and otherwise the holders of pins.</summary>
    public IReadOnlySet<PeerId> Indispensable { get; set; } = new HashSet<PeerId>();

    /// <summary>Whether the kept addresses have changed since the last save.</summary>
    public bool HasChanged => _hasChanged;

    /// <summary>Whether the configuration, the command line or the file names other peers. Completes with <see cref="ImportAsync"/>.</summary>
    public Task<bool> NamesPeers => _hasPeers.Task;

    /// <summary>Whether the peer is in the configuration or on the command line: such peers are retried forever.</summary>
    public bool IsConfigured(PeerId peer)
    {
        lock (_lock)
            return _priorities.TryGetValue(peer, out var priority) && priority == 0;
    }

    /// <summary>All with an address, the most important first.</summary>
    public IReadOnlyList<PeerId> GetByPriority()
    {
        var peers = host.Peerstore.PeersWithAddresses();
        lock (_lock)
            return [.. peers.Union(_kept.Keys).Where(p => p != host.Id).OrderBy(GetPriority).ThenBy(p => p)];
    }

    /// <summary>Returns the present addresses of a peer, followed by the kept ones.</summary>
    public IReadOnlyList<Multiaddr> AddressesOf(PeerId peer)
    {
        var known = host.Peerstore.Addresses(peer);
        lock (_lock)
            return _kept.TryGetValue(peer, out var kept) ? [.. known.Union(kept.All)] : known;
    }

    /// <summary>Keeps the addresses of a peer that has announced its present ones.</summary>
    public void Identified(PeerConnection connection)
    {
        var peer = connection.RemotePeer;
        var (known, isTrusted) = (host.Peerstore.Addresses(peer), IsTrusted(peer));
        var remote = connection.IsRelayed || connection.IsPunched ? null : connection.RemoteAddress.WithoutPeer();
        lock (_lock)
        {
            if (known.Count == 0 || (!isTrusted && !_kept.ContainsKey(peer)))
                return;
            var before = _kept.GetValueOrDefault(peer, KeptAddresses.None);
            _kept[peer] = before.WithConnection(known, remote, connection.IsInbound, host.Options.Time.GetTimestamp());
            _hasChanged |= !before.All.ToHashSet().SetEquals(_kept[peer].All);
        }

        if (!host.IsConnected(peer))
            Disconnected(peer);
    }

    /// <summary>Keeps the last addresses of a peer from expiring, after its last connection has ended.</summary>
    public void Disconnected(PeerId peer)
    {
        lock (_lock)
        {
            if (!_kept.TryGetValue(peer, out var kept))
                return;
            _kept[peer] = kept with { SeenAt = host.Options.Time.GetTimestamp() };
            host.Peerstore.AddAddresses(peer, kept.All, KeptTtl);
        }
    }

    /// <summary>Adds the address of a member that the cluster has named in a join. That member may be off for a long time.</summary>
    public void AddMember(Multiaddr address)
    {
        if (address.PeerId is not { } peer || peer == host.Id)
            return;
        if (IsTrusted(peer))
            Keep(peer, address);
        else
            host.Peerstore.AddAddress(address, AddressTtl.Imported);
    }

    /// <summary>Removes the addresses of a peer that has left the cluster, unless <c>peer_addresses</c> names it.</summary>
    /// <returns>False if the peer is still connected, and has not been removed for that reason.</returns>
    public bool TryForget(PeerId peer)
    {
        if (host.IsConnected(peer))
            return false;
        if (settings.Cluster.PeerAddresses.Any(address => address.PeerId == peer))
            return true;
        lock (_lock)
        {
            _hasChanged |= _kept.Remove(peer) | _priorities.Remove(peer);
            host.Peerstore.ClearAddresses(peer);
        }

        return true;
    }

    /// <summary>Removes a peer of another private network, unless the user named it or it was connected before.</summary>
    public void RemoveForeign(PeerId peer)
    {
        lock (_lock)
        {
            if (_priorities.ContainsKey(peer) || _kept.ContainsKey(peer) || host.Peerstore.Protocols(peer).Count > 0)
                return;
        }

        host.Peerstore.Remove(peer);
    }

    /// <summary>Adds a permanent address of a peer with priority.</summary>
    public void AddPriorityPeer(Multiaddr address)
    {
        ArgumentNullException.ThrowIfNull(address);
        if (address.PeerId is not { } peer || peer == host.Id)
            return;
        PeeringLog.AddingAddress(logger, address);
        host.Peerstore.AddAddress(address, AddressTtl.Permanent);
        lock (_lock)
            _priorities[peer] = 0;
    }

    /// <summary>Imports the configured addresses, then the file. Addresses without a peer id are left to <see cref="CreateNameResolver"/>.</summary>
    public async Task ImportAsync(CancellationToken cancellationToken)
    {
        foreach (var address in settings.Cluster.PeerAddresses.Concat(settings.Bootstrap))
        {
            if (address.PeerId is not null)
                AddPriorityPeer(address);
        }

        var lines = await ReadFileAsync(cancellationToken);
        foreach (var address in PeerstoreFile.Usable(lines))
            Import(address);
        lock (_lock)
            _names.AddRange(lines.Where(a => a.PeerId is null).Distinct());
        _hasPeers.TrySetResult(settings.Cluster.PeerAddresses.Concat(settings.Bootstrap).Concat(lines).Any(address => address.PeerId != host.Id));
    }

    /// <summary>
    /// Returns a worker that finds the peers of addresses without a peer id, such as <c>/dnsaddr/…</c> or the name of all peers in a
    /// container network, until each has some. It looks again whenever this peer is alone, because the machines behind a name change.
    /// </summary>
    /// <param name="found">Called when there are new peers.</param>
    public IWorker CreateNameResolver(Action found)
    {
        ArgumentNullException.ThrowIfNull(found);
        List<(Multiaddr Name, Action<Multiaddr> Take)> open =
            [.. settings.Cluster.PeerAddresses.Concat(settings.Bootstrap).Where(a => a.PeerId is null).Distinct().Select(name => (name, (Action<Multiaddr>)AddPriorityPeer))];
        lock (_lock)
            open.AddRange(_names.Select(name => (name, (Action<Multiaddr>)Import)));
        var names = open.ToArray();
        var interval = InitialResolveInterval;
        return new DelegateWorker("peer-names", ResolveOpenAsync);

        async Task<Pace> ResolveOpenAsync(CancellationToken cancellationToken)
        {
            foreach (var (name, take) in open.Count == 0 && host.ConnectedPeers.Count == 0 ? names : [.. open])
            {
                var addresses = await ResolveAsync(name, isFirst: interval == InitialResolveInterval, cancellationToken);
                if (addresses.Count == 0)
                    continue;
                open.Remove((name, take));
                foreach (var address in addresses)
                    take(address);
                found();
            }

            var pace = open.Count > 0 ? Pace.After(interval) : names.Length > 0 ? Pace.After(ResolveInterval) : Pace.Done;
            interval = new Backoff(InitialResolveInterval, ResolveInterval).Next(interval);
            return pace;
        }
    }

    /// <summary>Writes the file, if there is anything new to write. It is replaced as a whole or not at all.</summary>
    public async Task SaveAsync(CancellationToken cancellationToken)
    {
        // A join and the regular save share the draft file, so each waits for the one before.
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            await Interlocked.Exchange(ref _saving, done.Task);
            await WriteFileAsync(cancellationToken);
        }
        finally
        {
            done.SetResult();
        }
    }

    private async Task WriteFileAsync(CancellationToken cancellationToken)
    {
        ForgetSurplus();
        _hasChanged = false;
        var text = PeerstoreFile.Format(ToKeep());

        // The user repairs an unreadable file; its addresses are not known here.
        if (text == _saved || _isUnreadable)
            return;
        var path = settings.Cluster.PeerstorePath;
        if (path.Length == 0)
            return;
        try
        {
            await Task.Run(() => AtomicFile.WriteText(path, text, new() { IsPublic = true }), cancellationToken);
            _saved = text;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            PeeringLog.PeerstoreNotSaved(logger, path, e.Message);
        }
    }

    /// <summary>Every peer with where it is; of one with names the names only, as the addresses behind them change.</summary>
    internal IReadOnlyList<Multiaddr> ToKeep()
    {
        var addresses = new List<Multiaddr>();
        lock (_lock)
            addresses.AddRange(_names);
        foreach (var peer in GetByPriority())
            addresses.AddRange(AddressesOf(peer).Order(AddressOrder).Select(a => a.WithPeer(peer)));
        return [.. addresses.Where(a => a.PeerId is null), .. PeerstoreFile.Usable(addresses)];
    }

    private static readonly Comparer<Multiaddr> AddressOrder =
        Comparer<Multiaddr>.Create(static (a, b) => string.CompareOrdinal(a.ToString(), b.ToString()));

    private void Import(Multiaddr address)
    {
        if (address.PeerId is not { } peer || peer == host.Id)
            return;
        PeeringLog.AddingAddress(logger, address);
        lock (_lock)
            _priorities.TryAdd(peer, ++_lastPriority);
        Keep(peer, address);
    }

    private void Keep(PeerId peer, Multiaddr address)
    {
        lock (_lock)
        {
            _kept[peer] = _kept.GetValueOrDefault(peer, KeptAddresses.None).WithGiven(address.WithoutPeer());
            host.Peerstore.AddAddress(address, KeptTtl);
        }
    }

    private int GetPriority(PeerId peer) => _priorities.GetValueOrDefault(peer, int.MaxValue);

    /// <summary>Forgets the absent peers beyond the limit: first the untrusted ones, then those that were seen longest ago.</summary>
    private void ForgetSurplus()
    {
        (PeerId Peer, long SeenAt, int Priority)[] kept;
        lock (_lock)
            kept = [.. _kept.Select(entry => (entry.Key, entry.Value.SeenAt, GetPriority(entry.Key)))];
        var absent = kept.Where(entry => entry.Priority != 0 && !host.IsConnected(entry.Peer) && !Indispensable.Contains(entry.Peer))
            .OrderByDescending(entry => (IsTrusted(entry.Peer), entry.SeenAt)).ThenBy(static entry => entry.Priority);
        foreach (var entry in absent.Skip(MaxAbsentPeers))
            TryForget(entry.Peer);
    }

    private async Task<IReadOnlyList<Multiaddr>> ReadFileAsync(CancellationToken cancellationToken)
    {
        var path = settings.Cluster.PeerstorePath;
        try
        {
            if (path.Length == 0 || !File.Exists(path))
                return [];
            _saved = TextFileDecoder.Decode(await File.ReadAllBytesAsync(path, cancellationToken));
            var lines = _saved.Split('\r', '\n').Select(static line => line.Trim());
            return PeerstoreFile.Parse(string.Join('\n', lines), (line, reason) => PeeringLog.PeerstoreLineDamaged(logger, line, reason));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException)
        {
            _isUnreadable = true;
            PeeringLog.PeerstoreNotRead(logger, path, e.Message);
            return [];
        }
    }

    /// <summary>Returns the address with the peer that listens there; null if it is this one, or if no peer responds.</summary>
    private async Task<Multiaddr?> IdentifyAsync(Multiaddr address, CancellationToken cancellationToken)
    {
        if (address.PeerId is not null)
            return address;
        try
        {
            var peer = await host.IdentifyAsync(address, cancellationToken);
            return peer == host.Id ? null : address.WithPeer(peer);
        }
        catch (Exception e) when (e is IOException or NotSupportedException)
        {
            PeeringLog.NotIdentified(logger, address, e.Message);
            return null;
        }
    }

    private async Task<IReadOnlyList<Multiaddr>> ResolveAsync(Multiaddr name, bool isFirst, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(ResolveTimeout, host.Options.Time, cancellationToken);
        try
        {
            var resolved = await host.ResolveAsync(name, deadline.Token);
            var found = (await Task.WhenAll(resolved.Select(address => IdentifyAsync(address, deadline.Token)))).OfType<Multiaddr>().ToList();
            if (found.Count == 0 && isFirst)
                PeeringLog.NameWithoutPeers(logger, name);
            return found;
        }
        catch (Exception e) when (e is IOException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            if (isFirst)
                PeeringLog.NameNotResolved(logger, name, e.Message);
            return [];
        }
    }
}
