using System.Collections.Concurrent;
using Libp2p.Relay;

namespace Libp2p;

/// <summary>A kind of reservation request to relays, with its result.</summary>
/// <param name="IsRenewal">Whether a reservation existed.</param>
/// <param name="Status">The relay's answer; <see cref="CircuitStatus.Unused"/> if it gave none.</param>
public readonly record struct ReservationRequest(bool IsRenewal, CircuitStatus Status);

/// <summary>Results of hole punching.</summary>
public enum HolePunchOutcome
{
    /// <summary>There is a direct connection.</summary>
    Success,

    /// <summary>There is a direct connection, at another address.</summary>
    Cancelled,

    /// <summary>There is no direct connection.</summary>
    Failed,

    /// <summary>The two peers have no addresses that fit each other.</summary>
    NoSuitableAddress,
}

/// <summary>A kind of hole punching, with its result.</summary>
/// <param name="IsInitiator">Whether this host began: the one that was dialled through a relay does.</param>
/// <param name="Attempts">Number of attempts.</param>
/// <param name="Outcome">The result.</param>
/// <param name="IpVersion">4 or 6 for the result at one address of this host; 0 for the result as a whole.</param>
public readonly record struct HolePunch(bool IsInitiator, int Attempts, HolePunchOutcome Outcome, int IpVersion = 0);

/// <summary>Shows how other peers reach a host: directly, through relays or by hole punching. Counts since the host was made. Thread-safe.</summary>
public sealed class ReachabilityStatistics
{
    private readonly ConcurrentDictionary<ReservationRequest, long> _requests = new();
    private readonly ConcurrentDictionary<HolePunch, long> _punches = new();
    private long _opened;
    private long _closed;
    private long _updates;
    private volatile bool _isPublic;

    internal ReachabilityStatistics(bool usesRelays) => UsesRelays = usesRelays;

    /// <summary>Whether the host uses relays at all.</summary>
    public bool UsesRelays { get; }

    /// <summary>Whether a peer of the public network has connected to the host directly. It needs no relays until the last such connection ends.</summary>
    public bool IsPublic
    {
        get => _isPublic;
        internal set => _isPublic = value;
    }

    /// <summary>Number of reservations that the host tries to hold at the moment.</summary>
    public int DesiredReservations => UsesRelays && !IsPublic ? RelayReservations.Wanted : 0;

    /// <summary>Reservations that were made.</summary>
    public long ReservationsOpened => Interlocked.Read(ref _opened);

    /// <summary>Reservations that have ended.</summary>
    public long ReservationsClosed => Interlocked.Read(ref _closed);

    /// <summary>Changes of the addresses through relays.</summary>
    public long RelayAddressUpdates => Interlocked.Read(ref _updates);

    /// <summary>Requests for reservations.</summary>
    public IReadOnlyCollection<KeyValuePair<ReservationRequest, long>> ReservationRequests => _requests.ToArray();

    /// <summary>Attempts to replace relayed connections by direct ones.</summary>
    public IReadOnlyCollection<KeyValuePair<HolePunch, long>> HolePunches => _punches.ToArray();

    internal void Requested(bool isRenewal, CircuitStatus status)
    {
        Count(_requests, new ReservationRequest(isRenewal, status));
        if (status == CircuitStatus.Ok && !isRenewal) Interlocked.Increment(ref _opened);
    }

    internal void ReservationClosed() => Interlocked.Increment(ref _closed);

    internal void RelayAddressesUpdated() => Interlocked.Increment(ref _updates);

    /// <summary>Counts the end of hole punching, for each address of this host too.</summary>
    /// <param name="isInitiator">Whether this host began.</param>
    /// <param name="attempts">Number of attempts.</param>
    /// <param name="own">Addresses that this host named.</param>
    /// <param name="others">Addresses that the peer named.</param>
    /// <param name="connected">The peer's address of the direct connection; null without one.</param>
    internal void Punched(bool isInitiator, int attempts, IReadOnlyList<Multiaddr> own, IReadOnlyList<Multiaddr> others, Multiaddr? connected)
    {
        bool fits = false;
        foreach (int version in own.Select(VersionOf))
        {
            bool matches = others.Any(other => VersionOf(other) == version);
            fits |= matches;
            var outcome = !matches ? HolePunchOutcome.NoSuitableAddress
                : connected is null ? HolePunchOutcome.Failed
                : VersionOf(connected) == version ? HolePunchOutcome.Success : HolePunchOutcome.Cancelled;
            Count(_punches, new HolePunch(isInitiator, attempts, outcome, version));
        }
        Count(_punches, new HolePunch(isInitiator, attempts, connected is not null ? HolePunchOutcome.Success : fits ? HolePunchOutcome.Failed : HolePunchOutcome.NoSuitableAddress));
    }

    private static int VersionOf(Multiaddr address) => address.Ip?.AddressFamily == System.Net.Sockets.AddressFamily.InterNetworkV6 ? 6 : 4;

    private static void Count<TKey>(ConcurrentDictionary<TKey, long> counts, TKey key)
        where TKey : notnull => counts.AddOrUpdate(key, 1, static (_, count) => count + 1);
}
