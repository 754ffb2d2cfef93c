using Ipld;

namespace Libp2p.Bitswap;

/// <summary>Wants of one peer. Wants for missing blocks are kept until the block arrives.</summary>
internal sealed class PeerLedger(BitswapOptions options)
{
    // Maximum number of wants without a response; bounds the cost of one message.
    private const int MaxPendingWants = 8192;

    private readonly Lock _gate = new();
    private readonly Dictionary<Cid, Want> _wants = [];
    private readonly PriorityQueue<Want, (int Priority, long Order)> _due = new();
    private int _missing;
    private long _order;

    private sealed class Want(WantlistEntry entry)
    {
        public WantlistEntry Entry => entry;

        public bool Missing { get; set; }

        public bool ReceivedDuringLookup { get; set; }

        public bool Dropped { get; set; }
    }

    /// <summary>Number of stored wants.</summary>
    public int Count
    {
        get
        {
            lock (_gate) return _wants.Count;
        }
    }

    /// <summary>Processes the wantlist of a message.</summary>
    /// <returns>False if wants were dropped because there were too many.</returns>
    public bool Receive(BitswapMessage message)
    {
        bool all = true;
        lock (_gate)
        {
            if (message.Full)
            {
                foreach (var cid in _wants.Keys.ToArray()) Forget(cid);
            }
            foreach (var entry in message.Wantlist)
            {
                if (entry.Cid.Bytes.Length > options.MaxCidLength || entry.Cid.Multihash.Code == MultihashCode.Identity) continue;
                Forget(entry.Cid);
                if (entry.Cancel) continue;
                if (_wants.Count - _missing >= MaxPendingWants)
                {
                    all = false;
                    continue;
                }
                var want = new Want(entry);
                _wants.Add(entry.Cid, want);
                Enqueue(want);
            }
        }
        return all;
    }

    /// <summary>Handles a new block; returns whether the peer wants it.</summary>
    public bool OnBlockReceived(Cid cid)
    {
        lock (_gate)
        {
            if (!_wants.TryGetValue(cid, out var want)) return false;
            if (want.Missing)
            {
                want.Missing = false;
                _missing--;
                Enqueue(want);
            }
            else
            {
                // A concurrent lookup may have missed the block.
                want.ReceivedDuringLookup = true;
            }
            return true;
        }
    }

    /// <summary>Returns the next message for the peer, or null if there is nothing to send.</summary>
    /// <param name="store">Store of the blocks.</param>
    /// <param name="features">Features that the peer supports.</param>
    /// <param name="log">Log for errors of the store.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async ValueTask<BitswapMessage?> NextAnswerAsync(IBlockStore store, BitswapFeatures features, BitswapLog log, CancellationToken cancellationToken)
    {
        var answer = new BitswapMessage();
        int size = 0;
        while (size < options.TargetMessageSize && answer.Presences.Count < BitswapMessage.MaxEntries && TryNext() is { } want)
        {
            var entry = want.Entry;
            int? length = await store.GetSizeAsync(entry.Cid, cancellationToken);
            if (length > options.MaxMessageSize - 4096)
            {
                log.BlockTooLarge(entry.Cid, length.Value);
                length = null;
            }
            if (length is null)
            {
                if (entry.SendDontHave && features.HasFlag(BitswapFeatures.Presences)) answer.Presences.Add(new BlockPresence(entry.Cid, Have: false));
                Remember(want);
                continue;
            }
            if (entry.Type == WantType.Have && length > options.ReplaceHaveSize && features.HasFlag(BitswapFeatures.Presences))
            {
                answer.Presences.Add(new BlockPresence(entry.Cid, Have: true));
                Done(want);
                continue;
            }
            // Never more than a message holds: this one waits for the next.
            if (size > 0 && size + length > options.MaxMessageSize - 4096)
            {
                lock (_gate) Enqueue(want);
                break;
            }
            if (await store.GetAsync(entry.Cid, cancellationToken) is not { } data)
            {
                Remember(want);
                continue;
            }
            if (features.HasFlag(BitswapFeatures.BlockPrefixes)) answer.Blocks.Add(new Block(entry.Cid, data));
            else answer.LegacyBlocks.Add(data);
            size += data.Length;
            Done(want);
        }
        return answer.IsEmpty ? null : answer;
    }

    private Want? TryNext()
    {
        lock (_gate)
        {
            while (_due.TryDequeue(out var want, out _))
            {
                if (!want.Dropped && !want.Missing) return want;
            }
            return null;
        }
    }

    private void Remember(Want want)
    {
        lock (_gate)
        {
            if (want.Dropped || want.Missing) return;
            if (want.ReceivedDuringLookup)
            {
                want.ReceivedDuringLookup = false;
                Enqueue(want);
                return;
            }
            if (_missing >= options.MaxWantsPerPeer)
            {
                Forget(want.Entry.Cid);
                return;
            }
            want.Missing = true;
            _missing++;
        }
    }

    private void Done(Want want)
    {
        lock (_gate)
        {
            if (!want.Dropped) Forget(want.Entry.Cid);
        }
    }

    private void Forget(Cid cid)
    {
        if (!_wants.Remove(cid, out var want)) return;
        want.Dropped = true;
        if (want.Missing) _missing--;
        // Dropped wants stay in the queue; repeated wants and cancellations must not fill it.
        if (_due.Count <= 2 * MaxPendingWants) return;
        var kept = _due.UnorderedItems.Where(item => !item.Element.Dropped).ToArray();
        _due.Clear();
        foreach (var (element, priority) in kept) _due.Enqueue(element, priority);
    }

    private void Enqueue(Want want) => _due.Enqueue(want, (-Math.Max(want.Entry.Priority, -int.MaxValue), _order++));
}
