using Cluster.Hosting.Workers;
using Cluster.Model;
using DurableFiles;
using Libp2p;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.Peering;

/// <summary>
/// The known peers and their addresses: of the configuration, of the <c>peerstore</c> file, and of connections. Ordered by priority: configured ones, then as in
/// the file, then the rest.
/// </summary>
public sealed class PeerstoreManager(Libp2pHost host, PeeringOptions settings, ILogger logger)
{
    /// <summary>Timeout of a DNS lookup.</summary>
    private static readonly TimeSpan ResolveTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Interval for repeating failed DNS lookups: the servers may start after this peer.</summary>
    private static readonly TimeSpan ResolveInterval = TimeSpan.FromSeconds(30);

    /// <summary>At the start, when the peers behind a name may be starting as well; doubled until <see cref="ResolveInterval"/>.</summary>
    private static readonly TimeSpan InitialResolveInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<PeerId, int> _priorities = [];
    private readonly Dictionary<PeerId, List<Multiaddr>> _imported = [];

    // Addresses without a peer id (/dnsaddr/…). They are resolved for dialling, and written to the file unresolved.
    private readonly List<Multiaddr> _names = [];
    private readonly TaskCompletionSource<bool> _hasPeers = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _saving = Task.CompletedTask;
    private string? _saved;
    private bool _isUnreadable;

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
            return [.. peers.Where(p => p != host.Id).OrderBy(p => _priorities.GetValueOrDefault(p, int.MaxValue)).ThenBy(p => p)];
    }

    /// <summary>Returns the addresses of a peer; those of the file if there are no newer ones, and its names, because they lead to new addresses.</summary>
    public IReadOnlyList<Multiaddr> AddressesOf(PeerId peer)
    {
        var known = host.Peerstore.Addresses(peer);
        lock (_lock)
        {
            if (!_imported.TryGetValue(peer, out var imported))
                return known;
            return known.Count == 0 ? [.. imported] : [.. known.Union(imported.Where(PeerstoreFile.HasName))];
        }
    }

    /// <summary>Replaces the addresses of the file by those of a peer that was connected and has announced its present ones.</summary>
    public void Identified(PeerId peer)
    {
        var known = host.Peerstore.Addresses(peer);
        if (known.Count == 0)
            return;
        lock (_lock)
        {
            if (_imported.TryGetValue(peer, out var imported))
                _imported[peer] = [.. imported.Where(PeerstoreFile.HasName).Union(known)];
        }
    }

    /// <summary>Removes a peer of another private network, unless the user named it or it was connected before.</summary>
    public void RemoveForeign(PeerId peer)
    {
        lock (_lock)
        {
            if (_priorities.ContainsKey(peer) || host.Peerstore.Protocols(peer).Count > 0)
                return;
        }

        host.Peerstore.Remove(peer);
    }

    /// <summary>Returns peers of the configuration and the file whose addresses expired: no other source would name them again.</summary>
    public IReadOnlyList<PeerId> GetExpired()
    {
        lock (_lock)
            return [.. _imported.Keys.Where(p => p != host.Id && host.Peerstore.Addresses(p).Count == 0)];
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
    /// container network, until each has some.
    /// </summary>
    /// <param name="found">Called when there are new peers.</param>
    public IWorker CreateNameResolver(Action found)
    {
        ArgumentNullException.ThrowIfNull(found);
        List<(Multiaddr Name, Action<Multiaddr> Take)> open =
            [.. settings.Cluster.PeerAddresses.Concat(settings.Bootstrap).Where(a => a.PeerId is null).Distinct().Select(name => (name, (Action<Multiaddr>)AddPriorityPeer))];
        lock (_lock)
            open.AddRange(_names.Select(name => (name, (Action<Multiaddr>)Import)));
        var interval = InitialResolveInterval;
        return new DelegateWorker("peer-names", ResolveOpenAsync);

        async Task<Pace> ResolveOpenAsync(CancellationToken cancellationToken)
        {
            foreach (var (name, take) in open.ToArray())
            {
                var addresses = await ResolveAsync(name, isFirst: interval == InitialResolveInterval, cancellationToken);
                if (addresses.Count == 0)
                    continue;
                open.Remove((name, take));
                foreach (var address in addresses)
                    take(address);
                found();
            }

            var pace = open.Count > 0 ? Pace.After(interval) : Pace.Done;
            interval = interval * 2 < ResolveInterval ? interval * 2 : ResolveInterval;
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
        foreach (var peer in GetByPriority().Concat(GetExpired()))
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
        host.Peerstore.AddAddress(address, AddressTtl.Imported);
        lock (_lock)
        {
            _priorities.TryAdd(peer, _priorities.Count + 1);
            if (!_imported.TryGetValue(peer, out var known))
                _imported.Add(peer, known = []);
            known.Add(address.WithoutPeer());
        }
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
