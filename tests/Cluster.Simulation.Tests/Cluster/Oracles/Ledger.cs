namespace Cluster.Simulation.Tests.Clusters;

/// <summary>The wishes for one content, as the users know them from their calls. It reads no record of the pinset.</summary>
internal sealed class Ledger(SimCluster cluster)
{
    /// <summary>Expiries have whole seconds, and the ledger is not updated at every instant.</summary>
    private static readonly TimeSpan ExpiryMargin = TimeSpan.FromSeconds(3);

    private readonly List<Wish> _wishes = [];
    private readonly List<Acknowledgement> _calls = [];
    private bool _hasHadRemoval;

    /// <summary>Whether a call for the content is running. The users make one at a time, though through any peer.</summary>
    public bool IsBusy { get; set; }

    /// <summary>Whether a call has an unknown outcome, or was lost with the only disk that had it. Nothing is promised then.</summary>
    public bool IsUncertain { get; set; }

    /// <summary>Grows with every call and every expiry.</summary>
    public int Version { get; private set; }

    public bool IsUnused => _wishes.Count == 0 && !IsUncertain;

    public bool IsAdministratorsAlone => _wishes.TrueForAll(wish => wish.Party == Wish.Administrator);

    /// <summary>The earliest expiry that a copy of this content's pin could have.</summary>
    public TimeSpan EarliestExpiry =>
        IsUncertain ? TimeSpan.Zero : _wishes.Select(wish => wish.WantedUntil).DefaultIfEmpty(TimeSpan.Zero).Min();

    /// <summary>The contents that were pinned as new versions of this one. It is kept until they have their copies.</summary>
    public List<Content> Successors { get; } = [];

    public IEnumerable<Wish> Standing => _wishes.Where(wish => wish.State == WishState.Standing);

    public bool IsWanted => !IsUncertain && Standing.Any();

    /// <summary>Whether the cluster has promised to keep the bytes that it has.</summary>
    public bool IsProtected => !IsUncertain && Standing.Any(wish => wish.ProtectsBytes);

    public bool IsUnwanted => !IsUncertain && _wishes.TrueForAll(wish => wish.State == WishState.Ended);

    /// <summary>The number of copies that a wanted content needs: the most that one of its parties has asked for.</summary>
    public int MinCopies => Standing.Max(wish => wish.MinCopies);

    /// <summary>Returns whether a machine knows of all calls so far.</summary>
    public bool IsKnownTo(Machine machine) => !IsBusy && _calls.TrueForAll(call => call.IsKnownTo(machine));

    /// <summary>Returns the wishes that a machine certainly knows. Call it before a write through that machine.</summary>
    public HashSet<Wish> GetKnown(Machine machine) => [.. _wishes.Where(wish => wish.Acknowledgement.IsKnownTo(machine))];

    /// <summary>Adds a wish, which replaces the earlier ones of its party. If the peer did not know one of those, either may win.</summary>
    public void Add(Wish wish, HashSet<Wish> known)
    {
        wish.ProtectsBytes = !_hasHadRemoval || IsProtected;
        foreach (var earlier in _wishes.Where(earlier => earlier.Party == wish.Party))
        {
            if (earlier.State == WishState.Standing)
                earlier.State = WishState.Doubtful;
            if (known.Contains(earlier))
                continue;
            wish.MinCopies = Math.Min(wish.MinCopies, earlier.MinCopies);
            wish.WantedUntil = earlier.WantedUntil < wish.WantedUntil ? earlier.WantedUntil : wish.WantedUntil;
        }

        _wishes.Add(wish);
        Record(wish.Acknowledgement);
        Expire();
    }

    /// <summary>Gives up the promises that a removal may end. Call it before the removal, which acts before it is acknowledged.</summary>
    /// <returns>An action that restores them, for a removal that was rejected.</returns>
    public Action BeginRemoval(string party, HashSet<Wish> known)
    {
        var before = _wishes.ConvertAll(wish => (Wish: wish, wish.State, wish.ProtectsBytes));
        var version = ++Version;
        _hasHadRemoval = true;
        foreach (var wish in Standing.ToList())
        {
            wish.ProtectsBytes &= known.Contains(wish);

            // The administrator unpins for everybody, but the requests revive if the content is pinned again.
            if (wish.Party == party || party == Wish.Administrator)
                wish.State = WishState.Doubtful;
        }

        return () =>
        {
            if (Version == version)
                before.ForEach(each => (each.Wish.State, each.Wish.ProtectsBytes) = (each.State, each.ProtectsBytes));
        };
    }

    /// <summary>Ends the wishes of a party that the removing peer knew.</summary>
    public void EndRemoval(string party, HashSet<Wish> known, Acknowledgement acknowledgement)
    {
        foreach (var wish in known.Where(wish => wish.Party == party))
            wish.State = WishState.Ended;
        Record(acknowledgement);
    }

    /// <summary>Notes that a restore may have brought back any wish that was removed.</summary>
    public void Revive()
    {
        foreach (var wish in _wishes.Where(wish => wish.State == WishState.Ended))
            wish.State = WishState.Doubtful;
    }

    /// <summary>Applies the expiries that are due by the true time.</summary>
    public void Expire()
    {
        var now = cluster.Scheduler.Now;
        foreach (var wish in _wishes)
        {
            if (!wish.HasBegunToExpire && now + ExpiryMargin >= wish.WantedUntil)
            {
                (wish.HasBegunToExpire, _hasHadRemoval) = (true, true);
                Version++;
                if (wish.State == WishState.Standing)
                    wish.State = WishState.Doubtful;
                foreach (var other in Standing)
                    other.ProtectsBytes &= cluster.Machines.TrueForAll(other.Acknowledgement.IsKnownTo);
            }

            if (now > wish.Expiry)
                wish.State = WishState.Ended;
        }
    }

    /// <summary>Notes that a replica is gone. In CRDT mode, a call is lost with it if no other peer has fetched it.</summary>
    public void OnReplicaLost() => IsUncertain |= !_calls.TrueForAll(call => cluster.Machines.Exists(call.IsKnownTo));

    private void Record(Acknowledgement acknowledgement)
    {
        _calls.Add(acknowledgement);
        Version++;
    }
}
