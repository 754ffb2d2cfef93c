using Cluster.Contracts.V1;
using Grpc.Core;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>A call in progress, with the wishes that its peer knew at its start.</summary>
internal sealed record UserCall(PeerProcess Peer, Content Content, Ledger Ledger)
{
    private readonly List<UserCall> _overlapping = [];
    private readonly Machine[]? _cut = Peer.Machine.Cluster.Network.Cut;
    private readonly int? _knownDoubts = Ledger.AreDoubtsKnownTo(Peer.Machine) ? Ledger.Doubts : null;
    private string? _removedParty;
    private bool _isDirect;
    private bool _mayBeDirect;
    private Action? _undoNarrowing;

    public HashSet<Wish> Known { get; } = Ledger.GetKnown(Peer.Machine);

    public bool KnowsAllCalls { get => field && !IsOverlapped; } = Ledger.IsKnownTo(Peer.Machine);

    /// <summary>Whether the call adds or removes one wish and does nothing else. Only such calls may overlap.</summary>
    public bool IsSimple { get; set; }

    /// <summary>Whether another call for the content has run at the same time.</summary>
    public bool IsOverlapped => _overlapping.Count > 0;

    /// <summary>Whether the call is a publication that ends the claim of the administrator's upload, which rewrites the pin.</summary>
    public bool WithdrawsClaim { get; set; }

    /// <summary>The wish that the call has committed, if it is an upload.</summary>
    public Wish? Uploaded { get; set; }

    /// <summary>The description for the history.</summary>
    public string Text { get; set; } = string.Empty;

    /// <summary>Makes the call. A failure other than a rejection leaves its outcome unknown.</summary>
    public async Task RunAsync(Func<Task> make)
    {
        _overlapping.AddRange(Ledger.Running);
        Ledger.Running.ForEach(other => other._overlapping.Add(this));
        Ledger.Running.Add(this);
        try
        {
            await make();
        }
        catch (RpcException error)
        {
            if (Users.IsRejection(error))
                _undoNarrowing?.Invoke();
            else
                Ledger.Doubt();
            throw;
        }
        finally
        {
            Ledger.Running.Remove(this);
        }
    }

    /// <summary>Notes that the call writes a direct claim, or may do so because it copies the options of another.</summary>
    public void BeginDirect(bool isCertain)
    {
        _isDirect = isCertain;
        _mayBeDirect = true;
        _undoNarrowing = Ledger.BeginNarrowing(Known);
    }

    public Wish AddWish(string party, int minCopies, TimeSpan wantedUntil, TimeSpan expiry, WishState state = WishState.Standing)
    {
        var wish = new Wish(party, Acknowledge())
        {
            State = _knownDoubts == Ledger.Doubts ? state : WishState.Doubtful,
            IsHiddenFrom = other => IsSimple && _cut == other.Cluster.Network.Cut && other.Side != Peer.Machine.Side,
            IsDirect = _isDirect,
            MayBeDirect = _mayBeDirect,
            MinCopies = minCopies,
            MaxCopies = minCopies,
            Payer = Users.Owners.Contains(party) ? party : null,
            WantedUntil = wantedUntil,
            Expiry = expiry,
        };
        Ledger.Add(wish, Known);

        // A wish for all peers takes the factors of a pin with a rule, which can be lower than those of the wishes that it races with.
        if (minCopies == Wish.AllPeers && wish.MinCopies != minCopies && Peer.Machine.Cluster.Rules.HasHadRule(Content))
            wish.MinCopies = 1;

        // An upload that overlaps the call may have seen the claim, and never weakens it.
        foreach (var upload in _overlapping.Select(other => other.Uploaded).OfType<Wish>().Where(upload => upload.Party == party))
            upload.MaxCopies = Math.Max(upload.MaxCopies, minCopies);

        // A removal that overlaps the call may have seen the wish.
        foreach (var removed in _overlapping.Select(other => other._removedParty).OfType<string>())
            Ledger.BeginRemoval(removed, known: []);
        return wish;
    }

    /// <summary>Adds a wish of the administrator whose options the peer has copied from another pin.</summary>
    public void AddCopiedWish(Pin pin, WishState state = WishState.Standing)
    {
        Text += $" with {Users.Describe(pin.Options)}";
        var expiry = Users.ToRunTime(pin.Options.ExpireAt);
        AddWish(Wish.Administrator, Wish.ToCopies(pin.Options.ReplicationFactorMin), expiry, expiry, state);
    }

    public async Task RemoveAsync(string party, Func<Task> remove, Func<bool>? sparesOthers = null)
    {
        _removedParty = party;
        var standing = Ledger.Standing.ToList();
        var undo = Ledger.BeginRemoval(party, Known);
        var version = Ledger.Version;
        try
        {
            await remove();

            // A removal ends no wish that it cannot have seen.
            if (Ledger.Version == version)
                standing.FindAll(wish => wish.IsHiddenFrom(Peer.Machine)).ForEach(wish => wish.State = WishState.Standing);
            Ledger.EndRemoval(party, Known, KnowsAllCalls && sparesOthers?.Invoke() != true, Acknowledge());
        }
        catch (RpcException error) when (Users.IsRejection(error))
        {
            undo();
            throw;
        }
    }

    /// <summary>Notes that the call has taken effect, even if it then fails to get its copies.</summary>
    public Acknowledgement Acknowledge()
    {
        _undoNarrowing = null;
        return Peer.Raft is { } raft
            ? new(BitConverter.GetBytes(Math.Max(raft.Consensus.Applied, Peer.Machine.Cluster.Raft!.GetLastWrite(Peer.Machine.Id))))
            : new(Peer.Consensus.GetPosition());
    }
}
