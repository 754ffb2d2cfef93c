using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Ipld;

namespace Libp2p.Kademlia;

/// <content>Queries.</content>
public sealed partial class KademliaDht
{
    /// <summary>Finds the addresses of a peer; empty if none are known. A peer that is connected to it knows the present ones, others may have old ones.</summary>
    public async Task<IReadOnlyList<Multiaddr>> FindPeerAsync(PeerId peer, CancellationToken cancellationToken = default)
    {
        if (peer == _host.Id) return _host.AnnouncedAddresses();
        if (_host.IsConnected(peer) && _host.Peerstore.Addresses(peer) is { Count: > 0 } known) return known;
        List<Multiaddr> found = [];
        await QueryAsync(new KademliaMessage(KademliaMessageType.FindNode, peer.ToBytes()), (_, answer) =>
        {
            if (answer.CloserPeers.FirstOrDefault(other => other.Peer == peer) is not { Addresses.Count: > 0 } named) return false;
            bool connected = named.Connection == KademliaConnection.Connected;
            found.InsertRange(connected ? 0 : found.Count, named.Addresses);
            return connected;
        }, cancellationToken);
        return found.Count > 0 ? [.. found.Distinct()] : _host.Peerstore.Addresses(peer);
    }

    /// <summary>Finds the k peers nearest to a key, nearest first.</summary>
    public async Task<IReadOnlyList<PeerId>> FindClosestAsync(ReadOnlyMemory<byte> key, CancellationToken cancellationToken = default) =>
        (await QueryAsync(new KademliaMessage(KademliaMessageType.FindNode, key), static (_, _) => false, cancellationToken)).Nearest;

    /// <summary>Announces this host as provider of a CID to the k peers closest to its multihash. Valid for two days.</summary>
    /// <returns>The number of peers that received the announcement.</returns>
    public async Task<int> ProvideAsync(Cid cid, CancellationToken cancellationToken = default)
    {
        byte[] key = cid.Multihash.Bytes.ToArray();
        lock (_gate) _server.Store.AddProvider(key, _host.Id, Now);
        var nearest = await FindClosestAsync(key, cancellationToken);
        var message = new KademliaMessage(KademliaMessageType.AddProvider, key) { ProviderPeers = [new KademliaPeer(_host.Id, _host.AnnouncedAddresses())] };
        return await SendToAllAsync(nearest, message, answer: false, cancellationToken);
    }

    /// <summary>Finds peers that have some content, as they become known; each once. Their addresses are in the peerstore.</summary>
    public async IAsyncEnumerable<PeerId> FindProvidersAsync(Cid cid, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        byte[] key = cid.Multihash.Bytes.ToArray();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        // Bounded by the number of responding peers and the peers each may name.
        var found = Channel.CreateUnbounded<PeerId>(new UnboundedChannelOptions { SingleReader = true });
        HashSet<PeerId> seen = [];
        IReadOnlyList<PeerId> own;
        lock (_gate) own = _server.Store.Providers(key, Now);
        foreach (var peer in own)
        {
            if (seen.Add(peer)) yield return peer;
        }
        var query = Task.Run(async () =>
        {
            try
            {
                await QueryAsync(new KademliaMessage(KademliaMessageType.GetProviders, key), (_, answer) =>
                {
                    foreach (var provider in answer.ProviderPeers) found.Writer.TryWrite(provider.Peer);
                    return false;
                }, stop.Token);
                found.Writer.Complete();
            }
            catch (Exception failure)
            {
                found.Writer.Complete(failure);
            }
        }, CancellationToken.None);
        try
        {
            await foreach (var peer in found.Reader.ReadAllAsync(cancellationToken))
            {
                if (seen.Add(peer)) yield return peer;
            }
        }
        finally
        {
            await stop.CancelAsync();
            await query;
        }
    }

    /// <summary>Stores a record at the k peers closest to its key.</summary>
    /// <returns>The number of peers that stored it.</returns>
    /// <exception cref="ArgumentException">No validator accepts the record.</exception>
    public async Task<int> PutValueAsync(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, CancellationToken cancellationToken = default)
    {
        if (_options.ValidatorOf(key.Span) is not { } validator || !validator.IsValid(key.Span, value.Span)) throw new ArgumentException("No validator takes the record.", nameof(value));
        var record = new KademliaRecord(key, value);
        lock (_gate) _server.Store.Put(record, Now);
        var nearest = await FindClosestAsync(key, cancellationToken);
        return await SendToAllAsync(nearest, new KademliaMessage(KademliaMessageType.PutValue, key) { Record = record }, answer: true, cancellationToken);
    }

    /// <summary>Finds the best record for a key; null if no valid one is found.</summary>
    /// <exception cref="ArgumentException">There is no validator for such keys.</exception>
    public async Task<ReadOnlyMemory<byte>?> GetValueAsync(ReadOnlyMemory<byte> key, CancellationToken cancellationToken = default)
    {
        var validator = _options.ValidatorOf(key.Span) ?? throw new ArgumentException("No validator is there for such keys.", nameof(key));
        ReadOnlyMemory<byte>? best = null;
        lock (_gate)
        {
            if (_server.Store.Record(key.Span, Now) is { } own) best = own.Value;
        }
        await QueryAsync(new KademliaMessage(KademliaMessageType.GetValue, key), (_, answer) =>
        {
            if (answer.Record is not { } record || !validator.IsValid(key.Span, record.Value.Span)) return false;
            if (best is null || validator.IsBetter(record.Value.Span, best.Value.Span)) best = record.Value;
            return false;
        }, cancellationToken);
        return best;
    }

    private async Task<int> SendToAllAsync(IReadOnlyList<PeerId> peers, KademliaMessage message, bool answer, CancellationToken cancellationToken)
    {
        int told = 0;
        await Parallel.ForEachAsync(peers, new ParallelOptions { MaxDegreeOfParallelism = _options.Concurrency, CancellationToken = cancellationToken }, async (peer, token) =>
        {
            try
            {
                await RequestAsync(peer, message, token, answer);
                Interlocked.Increment(ref told);
            }
            catch (Exception failure) when (failure is IOException or TimeoutException)
            {
                Remove(peer, failure.Message);
            }
        });
        return told;
    }

    /// <summary>Runs an iterative query until the closest peers have responded or <paramref name="enough"/> returns true.</summary>
    private async Task<Lookup> QueryAsync(KademliaMessage request, Func<PeerId, KademliaMessage, bool> enough, CancellationToken cancellationToken)
    {
        var target = KademliaKey.Of(request.Key.Span);
        var lookup = new Lookup(target, _host.Id, _options.BucketSize, _options.Concurrency);
        lock (_gate) lookup.Add(_table.Nearest(target, _options.BucketSize));
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _stopping.Token);
        Dictionary<Task<KademliaMessage>, PeerId> asked = [];
        try
        {
            while (true)
            {
                while (lookup.Next() is { } peer) asked.Add(RequestAsync(peer, request, stop.Token), peer);
                if (asked.Count == 0) return lookup;
                var done = await Task.WhenAny(asked.Keys);
                asked.Remove(done, out var answered);
                try
                {
                    var answer = await done;
                    lookup.Answered(answered, answer.CloserPeers.Where(IsReachable).Select(other => other.Peer));
                    if (enough(answered, answer)) return lookup;
                }
                catch (Exception failure) when (failure is IOException or TimeoutException)
                {
                    lookup.Failed(answered);
                }
            }
        }
        finally
        {
            await stop.CancelAsync();
            // Cancelled requests end with the token; their errors are irrelevant now.
            await Task.WhenAll(asked.Keys).ContinueWith(static _ => { }, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        }
    }

    private bool IsReachable(KademliaPeer peer) => Usable(peer.Addresses).Count > 0 || _host.IsConnected(peer.Peer) || Usable(_host.Peerstore.Addresses(peer.Peer)).Count > 0;
}
