using Cluster.Consensus.PeerCalls;

namespace Cluster.Consensus.Census;

/// <summary>The outcome of asking one member. Each caller decides which outcomes count for its quorum.</summary>
public closed record MemberAnswer<T>;

/// <summary>The member has responded. If its changes were asked for, they are merged.</summary>
public sealed record Responded<T>(T Response) : MemberAnswer<T>;

/// <summary>The member has responded, but its changes have not arrived in time.</summary>
public sealed record Unmerged<T> : MemberAnswer<T>;

/// <summary>The member lacks the protocol. It has been reached, takes no part in what was asked, and sends its changes unasked.</summary>
public sealed record OlderMember<T> : MemberAnswer<T>;

/// <summary>The member does not trust this peer, so asking again does not help.</summary>
public sealed record Distrusting<T>(PeerError Error) : MemberAnswer<T>;

/// <summary>The member has not responded. It may be running all the same, and may have changes that no other peer has.</summary>
public sealed record Silent<T>(PeerError Error) : MemberAnswer<T>
{
    /// <summary>Whether the member seems to be there, and only slow.</summary>
    public bool IsSlow => Error.Kind is PeerFailure.Busy or PeerFailure.TimedOut;
}
