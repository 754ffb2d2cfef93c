using System.Text;

namespace Libp2p;

/// <summary>Why a dial failed.</summary>
public enum DialFailure
{
    /// <summary>No address of the peer is known.</summary>
    NoAddresses,

    /// <summary>None of the known addresses is of a form that can be dialled.</summary>
    NoDialableAddresses,

    /// <summary>All addresses failed a short while ago and are not tried again yet.</summary>
    Backoff,

    /// <summary>A name has no addresses.</summary>
    Unresolved,

    /// <summary>The connection was refused.</summary>
    Refused,

    /// <summary>No way leads to the address.</summary>
    Unreachable,

    /// <summary>The attempt timed out.</summary>
    TimedOut,

    /// <summary>The pre-shared keys differ, or only one of the peers is in a private network.</summary>
    OtherNetwork,

    /// <summary>The two sides have no security protocol or muxer in common.</summary>
    NoCommonProtocol,

    /// <summary>Another peer than the expected one responded.</summary>
    OtherPeer,

    /// <summary>The remote peer failed the security handshake or violated a protocol.</summary>
    HandshakeFailed,

    /// <summary>A resource limit of this host is reached.</summary>
    LimitReached,

    /// <summary>The host dialled itself.</summary>
    Self,

    /// <summary>Anything else.</summary>
    Other,

    /// <summary>The peer was reached through a relay, but not directly.</summary>
    OnlyRelayed,
}

/// <summary>Result of dialling one address.</summary>
/// <param name="Address">The address.</param>
/// <param name="Failure">Kind of failure.</param>
/// <param name="Reason">Error message.</param>
public sealed record DialAttempt(Multiaddr Address, DialFailure Failure, string Reason);

/// <summary>A peer could not be dialled.</summary>
public sealed class DialException : IOException
{
    // The most specific failure first.
    private static readonly DialFailure[] Weight =
    [
        DialFailure.OtherPeer, DialFailure.OtherNetwork, DialFailure.NoCommonProtocol, DialFailure.HandshakeFailed, DialFailure.LimitReached,
        DialFailure.OnlyRelayed, DialFailure.Refused, DialFailure.TimedOut, DialFailure.Unreachable, DialFailure.Unresolved, DialFailure.Other,
    ];

    internal DialException(PeerId peer, DialFailure failure, string reason) : base($"Dialling {peer} failed: {reason}")
    {
        Peer = peer;
        Failure = failure;
        Attempts = [];
        Reason = reason;
    }

    internal DialException(PeerId peer, IReadOnlyList<DialAttempt> attempts, Exception? inner) : base(Describe(peer, attempts), inner)
    {
        Peer = peer;
        Attempts = attempts;
        Reason = Message;
        Failure = Weight.FirstOrDefault(w => attempts.Any(a => a.Failure == w), attempts[0].Failure);
    }

    /// <summary>The peer that was dialled.</summary>
    public PeerId Peer { get; }

    /// <summary>The most specific failure.</summary>
    public DialFailure Failure { get; }

    /// <summary>Why no address was tried. If some were, it is the message, which lists them.</summary>
    public string Reason { get; }

    /// <summary>Each address that was tried.</summary>
    public IReadOnlyList<DialAttempt> Attempts { get; }

    private static string Describe(PeerId peer, IReadOnlyList<DialAttempt> attempts)
    {
        var text = new StringBuilder($"Dialling {peer} failed");
        foreach (var attempt in attempts) text.Append(attempts.Count == 1 ? ": " : "\n  ").Append(attempt.Address).Append(": ").Append(attempt.Reason);
        return text.ToString();
    }
}
