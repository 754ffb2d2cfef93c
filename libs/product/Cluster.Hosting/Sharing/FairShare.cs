namespace Cluster.Hosting.Sharing;

/// <summary>
/// Decides whose turn it is at a resource that several parties share, such as the slots for pins or the memory for transfers. The party
/// that holds the least goes first. Among those that hold the same, it is the one that has lately held the least for the shortest time.
/// The caller keeps the waiting requests of each party, and passes the readings of a monotonic clock. Not thread-safe.
/// </summary>
/// <remarks>
/// Taking turns at starting would not be fair, because one request holds its part for milliseconds and another for a day. Past use fades
/// within minutes, so a party that has used much is passed over for a while but never starves. A party that neither holds nor waits is
/// forgotten, and each call costs the logarithm of the number of waiting parties.
/// </remarks>
/// <typeparam name="TParty">The key of a party, such as the name of a user.</typeparam>
public sealed class FairShare<TParty>
    where TParty : notnull
{
    /// <summary>The seconds in which past use fades to 1/e.</summary>
    private const double FadeSeconds = 60;

    /// <summary>Use below this, in units times seconds, hardly changes a party's place.</summary>
    private const double NegligibleUse = 0.001;

    private readonly Dictionary<TParty, Account> _accounts = [];
    private readonly SortedSet<Account> _waiting = new(Comparer<Account>.Create(
        static (a, b) => (a.Held, a.Rank, a.Sequence).CompareTo((b.Held, b.Rank, b.Sequence))));

    private long _sequence;

    /// <summary>The amount that all parties hold together.</summary>
    public long Total { get; private set; }

    /// <summary>The number of parties that hold something or wait.</summary>
    public int Parties => _accounts.Count;

    /// <summary>The waiting parties in the order of their turns. Any change ends the enumeration.</summary>
    public IEnumerable<TParty> Waiting => _waiting.Select(static account => account.Party);

    /// <summary>Returns the amount that a party holds.</summary>
    public long HeldBy(TParty party) => _accounts.TryGetValue(party, out var account) ? account.Held : 0;

    /// <summary>Returns the waiting party whose turn it is. It stays in the queue until <see cref="SetWaiting"/> removes it.</summary>
    public bool TryPeek(out TParty party)
    {
        party = _waiting.Min is { } first ? first.Party : default!;
        return _waiting.Count > 0;
    }

    /// <summary>Returns whether an amount fits. Only a party that holds nothing may use the reserve beyond the capacity.</summary>
    public bool Fits(TParty party, long amount, long capacity, long reserve) =>
        Total + amount <= capacity + (HeldBy(party) == 0 ? reserve : 0);

    /// <summary>Notes whether a party has requests that wait.</summary>
    public void SetWaiting(TParty party, bool isWaiting, TimeSpan now)
    {
        if (isWaiting != (_accounts.GetValueOrDefault(party)?.IsWaiting ?? false))
            Update(party, 0, isWaiting, now);
    }

    /// <summary>Adds to the amount that a party holds. It checks no limit, and the party goes on waiting if it did.</summary>
    public void Take(TParty party, long amount, TimeSpan now)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(amount);
        Update(party, amount, null, now);
    }

    /// <summary>Returns an amount that a party has taken.</summary>
    public void Release(TParty party, long amount, TimeSpan now)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(amount);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(amount, HeldBy(party));
        Update(party, -amount, null, now);
    }

    private void Update(TParty party, long change, bool? isWaiting, TimeSpan now)
    {
        if (!_accounts.TryGetValue(party, out var account))
            _accounts[party] = account = new Account(party);
        if (account.IsWaiting)
            _waiting.Remove(account);

        var kept = Math.Exp(-Math.Max(0, (now - account.UpdatedAt).TotalSeconds) / FadeSeconds);
        account.Use = (account.Use * kept) + (account.Held * FadeSeconds * (1 - kept));
        account.UpdatedAt = now;
        account.Rank = now.TotalSeconds + (FadeSeconds * Math.Log(1 + (account.Use / NegligibleUse)));
        account.Sequence = ++_sequence;
        account.Held += change;
        account.IsWaiting = isWaiting ?? account.IsWaiting;
        Total += change;

        if (account.IsWaiting)
            _waiting.Add(account);
        else if (account.Held == 0)
            _accounts.Remove(party);
    }

    private sealed class Account(TParty party)
    {
        public TParty Party => party;

        public long Held { get; set; }

        public bool IsWaiting { get; set; }

        /// <summary>The held amount, summed over time and faded until <see cref="UpdatedAt"/>.</summary>
        public double Use { get; set; }

        public TimeSpan UpdatedAt { get; set; }

        /// <summary>The second at which <see cref="Use"/> will have faded away. Unlike the use, it does not change with time.</summary>
        public double Rank { get; set; }

        public long Sequence { get; set; }
    }
}
