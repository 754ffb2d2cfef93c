using Ipld;

namespace Libp2p.Bitswap;

/// <summary>Entries to send, by peer.</summary>
internal sealed class WantOutput
{
    public List<(PeerId Peer, WantlistEntry Entry)> Entries { get; } = [];

    public void Add(PeerId peer, WantlistEntry entry) => Entries.Add((peer, entry));
}

/// <summary>State of one want at one peer.</summary>
internal enum WantState
{
    /// <summary>Want-have sent, no response yet.</summary>
    AskedHave,

    /// <summary>It has it.</summary>
    Has,

    /// <summary>Want-block sent.</summary>
    AskedBlock,

    /// <summary>Want-block sent, and the response timed out.</summary>
    Silent,

    /// <summary>It does not have it now.</summary>
    Lacks,
}

/// <summary>A block that is wanted here.</summary>
internal sealed class Want(Cid cid, int priority, DateTimeOffset since)
{
    public Cid Cid => cid;

    public int Priority => priority;

    /// <summary>Completes with the block's bytes.</summary>
    public TaskCompletionSource<ReadOnlyMemory<byte>> Completion { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The sessions that wait.</summary>
    public List<SessionPeers> Sessions { get; } = [];

    public Dictionary<PeerId, WantState> Asked { get; } = [];

    /// <summary>The peer that is to send the block now.</summary>
    public PeerId? Source { get; set; }

    public DateTimeOffset SourceSince { get; set; }

    public DateTimeOffset Since => since;

    /// <summary>Time of the last request to all peers, or null.</summary>
    public DateTimeOffset? Broadcast { get; set; }
}

/// <summary>Peers that had blocks of a session or announced them. They are asked first.</summary>
internal sealed class SessionPeers
{
    public HashSet<PeerId> Peers { get; } = [];
}

/// <summary>
/// Decides which peers to ask for the wanted blocks. Does no I/O; not thread-safe. Peers that are known to have blocks get a
/// want-block at once. Otherwise all peers get a want-have, and one of those that have the block gets the want-block.
/// </summary>
internal sealed class WantManager(BitswapOptions options)
{
    private readonly Dictionary<Cid, Want> _wants = [];
    private readonly Dictionary<PeerId, int> _peers = []; // with the number of blocks requested from each
    private int _nextPriority = int.MaxValue;

    public int Count => _wants.Count;

    public IReadOnlyCollection<PeerId> Peers => _peers.Keys;

    public bool Contains(Cid cid) => _wants.ContainsKey(cid);

    /// <summary>Adds a want of a session for a block.</summary>
    public Want Add(Cid cid, SessionPeers session, DateTimeOffset now, WantOutput output)
    {
        if (!_wants.TryGetValue(cid, out var want))
        {
            // Priorities decrease, so that older wants are served first.
            want = new Want(cid, _nextPriority > 1 ? _nextPriority-- : 1, now);
            _wants.Add(cid, want);
        }
        want.Sessions.Add(session);
        SendNextWants(want, now, output);
        return want;
    }

    /// <summary>Removes a want of a session for a block.</summary>
    public void Remove(Want want, SessionPeers session, WantOutput output)
    {
        if (!want.Sessions.Remove(session) || want.Sessions.Count > 0) return;
        // The want may be completed, and the same block wanted again since.
        if (!_wants.TryGetValue(want.Cid, out var present) || present != want) return;
        _wants.Remove(want.Cid);
        Release(want);
        Cancel(want, except: null, output);
    }

    public void PeerAdded(PeerId peer, DateTimeOffset now, WantOutput output)
    {
        if (!_peers.TryAdd(peer, 0)) return;
        foreach (var want in InOrder())
        {
            if (want.Broadcast is not null) SendWantHave(want, peer, output);
            SendNextWants(want, now, output);
        }
    }

    public void PeerRemoved(PeerId peer, DateTimeOffset now, WantOutput output)
    {
        if (!_peers.Remove(peer)) return;
        foreach (var want in InOrder())
        {
            want.Asked.Remove(peer);
            if (want.Source != peer) continue;
            want.Source = null;
            SendNextWants(want, now, output);
        }
    }

    /// <summary>A peer has a block, or has not.</summary>
    public void OnBlockPresence(PeerId from, BlockPresence presence, DateTimeOffset now, WantOutput output)
    {
        // Ignore responses that were not requested.
        if (!_wants.TryGetValue(presence.Cid, out var want) || !want.Asked.TryGetValue(from, out var state)) return;
        if (presence.Have)
        {
            foreach (var session in want.Sessions) session.Peers.Add(from);
            if (state is not WantState.AskedBlock) want.Asked[from] = WantState.Has;
        }
        else
        {
            want.Asked[from] = WantState.Lacks;
            if (want.Source == from) Release(want);
        }
        SendNextWants(want, now, output);
    }

    /// <summary>Handles a received block with a verified hash.</summary>
    /// <param name="from">The sender, or null if the block arrived in another way.</param>
    /// <param name="cid">The CID of the block.</param>
    /// <param name="output">Receives the cancellations.</param>
    /// <returns>The completed want, or null if the block was not wanted.</returns>
    public Want? Block(PeerId? from, Cid cid, WantOutput output)
    {
        if (!_wants.Remove(cid, out var want)) return null;
        if (from is { } giver)
            foreach (var session in want.Sessions) session.Peers.Add(giver);
        Release(want);
        Cancel(want, from, output);
        return want;
    }

    /// <summary>Time has passed: call about once a second while something is wanted.</summary>
    public void Tick(DateTimeOffset now, WantOutput output)
    {
        foreach (var want in InOrder())
        {
            if (want.Source is { } source && now - want.SourceSince >= options.AnswerTimeout)
            {
                want.Asked[source] = WantState.Silent;
                Release(want);
                SendNextWants(want, now, output);
            }
            if (want.Broadcast is null)
            {
                if (now - want.Since >= options.SearchDelay) BroadcastWant(want, now, output);
            }
            else if (now - want.Broadcast >= options.ResendInterval)
            {
                ResendWant(want, now, output);
            }
        }
    }

    private Want[] InOrder() => [.. _wants.Values.OrderByDescending(want => want.Priority)];

    private void SendNextWants(Want want, DateTimeOffset now, WantOutput output)
    {
        if (want.Source is not null) return;
        if (Best(want) is { } source)
        {
            want.Source = source;
            want.SourceSince = now;
            want.Asked[source] = WantState.AskedBlock;
            _peers[source]++;
            output.Add(source, new WantlistEntry(want.Cid, want.Priority, SendDontHave: true));
            return;
        }
        if (want.Broadcast is null) BroadcastWant(want, now, output);
    }

    /// <summary>Of the peers that have the block, or else of those that may, the one with the least to do.</summary>
    private PeerId? Best(Want want)
    {
        PeerId? best = null;
        (bool Guess, int Load) rank = default;
        foreach (var (peer, state) in want.Asked)
            if (state == WantState.Has) Consider(peer, guess: false);
        foreach (var session in want.Sessions)
            foreach (var peer in session.Peers)
                if (!want.Asked.TryGetValue(peer, out var state) || state == WantState.AskedHave) Consider(peer, guess: true);
        return best;

        void Consider(PeerId peer, bool guess)
        {
            if (!_peers.TryGetValue(peer, out int load)) return;
            if (best is not null && (guess, load).CompareTo(rank) >= 0) return;
            best = peer;
            rank = (guess, load);
        }
    }

    private void BroadcastWant(Want want, DateTimeOffset now, WantOutput output)
    {
        want.Broadcast = now;
        foreach (var peer in _peers.Keys) SendWantHave(want, peer, output);
    }

    private static void SendWantHave(Want want, PeerId peer, WantOutput output)
    {
        if (!want.Asked.TryAdd(peer, WantState.AskedHave)) return;
        // No DONT_HAVE requested: the peer keeps the want and sends the block when it has it.
        output.Add(peer, new WantlistEntry(want.Cid, want.Priority, Type: WantType.Have));
    }

    private void ResendWant(Want want, DateTimeOffset now, WantOutput output)
    {
        foreach (var peer in want.Asked.Keys.ToArray())
            if (peer != want.Source) want.Asked.Remove(peer);
        BroadcastWant(want, now, output);
        SendNextWants(want, now, output);
    }

    private void Release(Want want)
    {
        if (want.Source is { } source && _peers.TryGetValue(source, out int load)) _peers[source] = load - 1;
        want.Source = null;
    }

    private void Cancel(Want want, PeerId? except, WantOutput output)
    {
        foreach (var (peer, state) in want.Asked)
        {
            // A peer that sent HAVE or the block does not keep the want.
            if (peer == except || state == WantState.Has || !_peers.ContainsKey(peer)) continue;
            output.Add(peer, new WantlistEntry(want.Cid, 0, Cancel: true));
        }
    }
}
