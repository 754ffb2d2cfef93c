namespace Cluster.Simulation.Tests.Clusters;

/// <summary>The wishes for one content, as the users know them from their calls. It reads no record of the pinset.</summary>
internal sealed class Ledger(SimCluster cluster)
{
    /// <summary>Expiries have whole seconds, and the ledger is not updated at every instant.</summary>
    private static readonly TimeSpan ExpiryMargin = TimeSpan.FromSeconds(3);

    /// <summary>A peer that expires a pin may have asked a slow majority this long before.</summary>
    private static readonly TimeSpan RenewalMargin = TimeSpan.FromSeconds(8);

    /// <summary>A slow peer may write for this long after its caller has given up.</summary>
    private static readonly TimeSpan LateWriteMargin = TimeSpan.FromSeconds(4);

    private readonly List<Wish> _wishes = [];
    private readonly List<Acknowledgement> _calls = [];

    /// <summary>The users who may have several requests for the content. A further pin changes only the newest of them.</summary>
    private readonly HashSet<string> _ambiguous = [];

    private bool _hasHadRemoval;
    private bool _hasHadRestore;
    private bool _isUnpinned;
    private Renewal? _renewal;

    /// <summary>The positions of all replicas after the last uncertain call; null while that call may still write.</summary>
    private Acknowledgement[]? _afterDoubt = [];

    /// <summary>The calls for the content that are running.</summary>
    public List<UserCall> Running { get; } = [];

    public bool IsBusy => Running.Count > 0;

    /// <summary>
    /// Whether a call has had an unknown outcome, or was lost with the only disk that had it. The content may then have any wish, and
    /// only later wishes stand.
    /// </summary>
    public bool IsUncertain => Doubts > 0;

    /// <summary>The number of such events.</summary>
    public int Doubts { get; private set; }

    /// <summary>Grows with every call and every expiry.</summary>
    public int Version { get; private set; }

    /// <summary>Whether a wish has been removed or has begun to expire.</summary>
    public bool HasHadRemoval => _hasHadRemoval;

    /// <summary>The most requests that the content can have. However often a backup is restored, it brings each back only once.</summary>
    public int MaxRequests => _wishes.Count(wish => wish is { IsRestored: false, Party: not Wish.Administrator }) + Successors.Count;

    public bool IsUnused => _wishes.Count == 0 && !IsUncertain;

    public bool IsAdministratorsAlone => !IsUncertain && _wishes.TrueForAll(wish => wish.Party == Wish.Administrator);

    /// <summary>The earliest expiry that a copy of this content's pin could have.</summary>
    public TimeSpan EarliestExpiry =>
        IsUncertain ? TimeSpan.Zero : _wishes.Select(wish => wish.WantedUntil).DefaultIfEmpty(TimeSpan.Zero).Min();

    /// <summary>The contents that were pinned as new versions of this one. It is kept until they have their copies.</summary>
    public List<Content> Successors { get; } = [];

    public IEnumerable<Wish> Standing => _wishes.Where(wish => wish.State == WishState.Standing);

    public bool IsWanted => Standing.Any();

    /// <summary>Whether the cluster has promised to keep the bytes that it has.</summary>
    public bool IsProtected => Standing.Any(wish => wish.ProtectsBytes && !wish.MayBeDirect);

    /// <summary>Whether the cluster has promised to keep at least the root block.</summary>
    public bool IsRootProtected => Standing.Any(wish => wish.ProtectsBytes);

    /// <summary>Whether some wish that stands is certain to ask for all blocks.</summary>
    public bool IsWantedWhole => Standing.Any(wish => !wish.MayBeDirect);

    /// <summary>Whether the content is wanted, and no party has ever asked for more than its root block.</summary>
    public bool IsWantedAsRoot => IsWanted && !IsUncertain && _wishes.TrueForAll(wish => wish.IsDirect);

    /// <summary>Whether a call may have made the administrator's claim direct.</summary>
    public bool MayHaveBeenDirect { get; private set; }

    public bool IsUnwanted => !IsUncertain && _wishes.TrueForAll(wish => wish.State == WishState.Ended);

    /// <summary>The number of copies that a wanted content needs: the most that one of its parties has asked for.</summary>
    public int MinCopies => Standing.Max(wish => wish.MinCopies);

    /// <summary>Whether some wish, which may have ended, has asked for a copy on every peer.</summary>
    public bool WasOnAllPeers => IsUncertain || _wishes.Exists(wish => wish.MaxCopies == Wish.AllPeers);

    /// <summary>Whether the peers may still list the content when they have settled.</summary>
    public bool MayBePinned => !_isUnpinned && _wishes.Exists(MayLast);

    /// <summary>The highest number of copies that a settled pin may ask for. An administrator's expired claim goes with the pin.</summary>
    public int MaxCopies => _wishes.Except(Standing.SelectMany(wish => wish.Overwritten))
        .Where(wish => MayLast(wish) || wish is { Party: Wish.Administrator, HasBegunToExpire: true })
        .Select(wish => wish.MaxCopies).DefaultIfEmpty().Max();

    /// <summary>The highest factor of a request, which may have ended.</summary>
    public int MaxRequestedCopies =>
        _wishes.Where(wish => wish.Party != Wish.Administrator).Select(wish => wish.MaxCopies).DefaultIfEmpty().Max();

    /// <summary>The highest factor that an upload of the administrator may have taken over from the wishes of other parties.</summary>
    public int InheritedCopies { get; private set; }

    /// <summary>Whether some wish has an expiry that is still to come.</summary>
    public bool WillExpire => _wishes.Exists(wish => wish.State != WishState.Ended && wish.Expiry != TimeSpan.MaxValue);

    /// <summary>Returns whether no call for the content can have succeeded up to a running time.</summary>
    public bool WasUnusedAt(TimeSpan time) => !IsUncertain && _wishes.TrueForAll(wish => wish.AcknowledgedAt > time);

    /// <summary>Returns the wishes that a party has had, whatever their state.</summary>
    public IEnumerable<Wish> GetWishes(string party) => _wishes.Where(wish => wish.Party == party);

    /// <summary>
    /// Returns whether a machine knows a wish that the last call has outlived, and a majority knew that call before the wish expired. The
    /// machine must then keep the pin, even if it has not heard of the call.
    /// </summary>
    public bool IsRenewedFor(Machine machine) => _renewal is { IsKnownToMajority: true, Wish.State: WishState.Standing } renewal
        && Array.Exists(renewal.Earlier, wish => wish.Acknowledgement.IsKnownTo(machine));

    /// <summary>Returns whether a machine knows of all calls so far.</summary>
    public bool IsKnownTo(Machine machine) => !IsBusy && AreDoubtsKnownTo(machine) && _calls.TrueForAll(call => call.IsKnownTo(machine));

    /// <summary>Returns whether a machine knows whatever the uncertain calls have written, so that its next write comes after it.</summary>
    public bool AreDoubtsKnownTo(Machine machine) => _afterDoubt?.All(position => position.IsKnownTo(machine)) == true;

    /// <summary>Notes that any wish may have been added, changed or removed.</summary>
    public void Doubt()
    {
        BeginRemoval(Wish.Administrator, known: []);
        (_hasHadRestore, _afterDoubt, _renewal) = (true, null, null);
        var doubt = ++Doubts;
        cluster.Scheduler.Schedule(LateWriteMargin, () =>
        {
            if (doubt == Doubts)
                _afterDoubt = [.. from machine in cluster.Machines where machine.Replica is not null select Acknowledgement.From(machine)];
        });
    }

    /// <summary>Returns the wishes that a machine certainly knows. Call it before a write through that machine.</summary>
    public HashSet<Wish> GetKnown(Machine machine) => [.. _wishes.Where(wish => wish.Acknowledgement.IsKnownTo(machine))];

    /// <summary>Adds a wish, which replaces the earlier ones of its party. If the peer did not know one of those, either may win.</summary>
    public void Add(Wish wish, HashSet<Wish> known)
    {
        wish.PrecedesRemovals = wish.ProtectsBytes = !_hasHadRemoval || IsProtected;
        wish.AcknowledgedAt = cluster.Scheduler.RunningTime;
        if (IsUncertain && wish.State == WishState.Standing)
            cluster.Count("wishes after an uncertain call");
        var renewal = new Renewal(wish, [.. Standing]);

        // A restore that the peer did not know of may have written any earlier request again.
        var isRacing = _hasHadRestore && known.Count < _wishes.Count;
        if (wish.Party != Wish.Administrator && (_hasHadRestore || !known.IsSupersetOf(GetWishes(wish.Party))))
            _ambiguous.Add(wish.Party);
        if (!_ambiguous.Contains(wish.Party))
            wish.Overwritten.AddRange(GetWishes(wish.Party).Where(known.Contains));
        foreach (var earlier in GetWishes(wish.Party))
        {
            if (earlier.State == WishState.Standing)
                earlier.State = WishState.Doubtful;
            if (known.Contains(earlier) && !isRacing)
                continue;
            wish.MayBeDirect |= earlier.MayBeDirect;
            wish.MinCopies = Math.Min(wish.MinCopies, earlier.MinCopies);
            wish.WantedUntil = earlier.WantedUntil < wish.WantedUntil ? earlier.WantedUntil : wish.WantedUntil;
        }

        _wishes.Add(wish);
        Record(wish.Acknowledgement);
        _renewal = renewal.Earlier.Length > 0 ? renewal : null;
        Expire();
    }

    /// <summary>An upload never lowers the factors of a pin, and a peer in the middle of a merge may not know whose they are.</summary>
    public void OnUploadedWhileMerging() => InheritedCopies = _wishes.Max(wish => wish.MaxCopies);

    /// <summary>Gives up the promises that a removal may end. Call it before the removal, which acts before it is acknowledged.</summary>
    /// <returns>An action that restores them, for a removal that was rejected.</returns>
    /// <remarks>The administrator unpins for all parties, but the requests revive if the content is pinned again.</remarks>
    public Action BeginRemoval(string party, HashSet<Wish> known) =>
        BeginRemoval(wish => wish.Party == party || party == Wish.Administrator, known);

    /// <summary>Gives up the promises that a direct claim of the administrator may end: those of the claim that it overwrites.</summary>
    /// <returns>An action that restores them, for a call that was rejected; null if there are none.</returns>
    public Action? BeginNarrowing(HashSet<Wish> known)
    {
        MayHaveBeenDirect = true;
        var overwrites = GetWishes(Wish.Administrator).Any(wish => !wish.IsDirect);
        return overwrites ? BeginRemoval(wish => wish.Party == Wish.Administrator, known) : null;
    }

    private Action BeginRemoval(Func<Wish, bool> isRemoved, HashSet<Wish> known)
    {
        var before = _wishes.ConvertAll(wish => (Wish: wish, wish.State, wish.ProtectsBytes));
        var (version, renewal) = (++Version, _renewal);
        _hasHadRemoval = true;

        // The cluster also removes wishes without a call, such as a request that it gives up. A pin that goes with one has not expired.
        if (renewal?.Earlier.Any(isRemoved) == true)
            _renewal = null;
        foreach (var wish in Standing.ToList())
        {
            wish.ProtectsBytes &= known.Contains(wish);
            if (isRemoved(wish))
                wish.State = WishState.Doubtful;
        }

        return () =>
        {
            if (Version != version)
                return;
            before.ForEach(each => (each.Wish.State, each.Wish.ProtectsBytes) = (each.State, each.ProtectsBytes));
            _renewal = renewal;
        };
    }

    /// <summary>Ends the wishes of a party that the removing peer knew.</summary>
    /// <param name="party">The party.</param>
    /// <param name="known">The wishes that the peer knew.</param>
    /// <param name="knewAllCalls">Whether the peer knew all earlier calls, so that an administrator's unpin leaves nothing.</param>
    /// <param name="acknowledgement">The removal.</param>
    public void EndRemoval(string party, HashSet<Wish> known, bool knewAllCalls, Acknowledgement acknowledgement)
    {
        foreach (var wish in known.Where(wish => wish.Party == party))
            wish.State = WishState.Ended;
        Record(acknowledgement);
        _isUnpinned = party == Wish.Administrator && knewAllCalls;
    }

    /// <summary>Notes that a restore may have brought back any wish that was removed, also over one that its peer did not know.</summary>
    public void Revive(HashSet<Wish> known)
    {
        _hasHadRestore = true;
        foreach (var wish in Standing.Except(known).Where(wish => wish.Party != Wish.Administrator))
            wish.State = WishState.Doubtful;
        foreach (var wish in _wishes.Where(wish => wish.State == WishState.Ended))
            wish.State = WishState.Doubtful;
    }

    /// <summary>Notes the restore of a backup. It may write any wish again, and must bring back the saved ones that had ended.</summary>
    /// <param name="saved">The wishes that the backup certainly has; none if the peer did not know all calls.</param>
    /// <param name="known">The wishes that the peer knew. It replaces none of those.</param>
    /// <param name="acknowledgement">The restore.</param>
    public void RestoreBackup(Wish[] saved, HashSet<Wish> known, Acknowledgement acknowledgement)
    {
        var returning = Array.FindAll(saved, wish => !IsUncertain && wish is { IsReplaced: false, HasBegunToExpire: false }
            && GetWishes(wish.Party).All(each => each.State == WishState.Ended && !each.HasBegunToExpire)
            && !_wishes.Exists(each => MayHaveFollowed(each, wish)));
        foreach (var wish in Standing.Except(known))
            wish.State = WishState.Doubtful;
        _wishes.AddRange(_wishes.FindAll(wish => !wish.IsRestored).ConvertAll(wish => new Wish(wish.Party, acknowledgement)
        {
            IsRestored = true,
            State = returning.Contains(wish) ? WishState.Standing : WishState.Doubtful,
            IsDirect = wish.IsDirect,
            MayBeDirect = wish.MayBeDirect,
            MinCopies = wish.MinCopies,
            MaxCopies = wish.MaxCopies,
            Payer = wish.Payer,
            WantedUntil = wish.WantedUntil,
            Expiry = wish.Expiry,
        }));
        _hasHadRestore = true;
        Record(acknowledgement);
        Expire();

        // A request that a user has made since the backup takes the place of the saved ones.
        bool MayHaveFollowed(Wish other, Wish wish) => other is { Payer: not null, State: not WishState.Ended }
            && other.Payer == wish.Payer && !Array.Exists(saved, each => each.Party == other.Party);
    }

    /// <summary>Applies the expiries that are due by the true time.</summary>
    public void Expire()
    {
        var now = cluster.Scheduler.Now;
        if (_renewal is { IsKnownToMajority: false } renewal && Array.TrueForAll(renewal.Earlier, IsFarFromExpiry))
            renewal.IsKnownToMajority = 2 * cluster.Members.Count(renewal.Wish.Acknowledgement.IsKnownTo) > cluster.Settings.Peers;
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

            if (wish is { State: WishState.Standing, KnownToAllAt: null } && cluster.Machines.TrueForAll(wish.Acknowledgement.IsKnownTo))
                wish.KnownToAllAt = cluster.Scheduler.RunningTime;
            if (now > wish.Expiry)
                wish.State = WishState.Ended;
        }
    }

    /// <summary>Notes that a replica is gone. In CRDT mode, a call is lost with it if no other peer has fetched it.</summary>
    public void OnReplicaLost()
    {
        if (!_calls.TrueForAll(call => cluster.Members.Any(call.IsKnownTo)))
            Doubt();
        _renewal = null;
    }

    private static bool MayLast(Wish wish) => wish.State != WishState.Ended || wish.IsReplaced;

    private bool IsFarFromExpiry(Wish wish) => cluster.Scheduler.Now + RenewalMargin < wish.WantedUntil;

    private void Record(Acknowledgement acknowledgement)
    {
        _calls.Add(acknowledgement);
        (_isUnpinned, _renewal) = (false, null);
        Version++;
    }

    /// <summary>The wish of the last call, and the wishes that stood before it.</summary>
    private sealed record Renewal(Wish Wish, Wish[] Earlier)
    {
        public bool IsKnownToMajority { get; set; }
    }
}
