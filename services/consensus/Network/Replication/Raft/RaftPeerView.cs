using System.Text;
using Cluster.Pinset.RaftStore;
using Libp2p;

namespace Cluster.Consensus.RaftReplication;

/// <summary>How a peer sees its cluster.</summary>
/// <param name="Leader">The leader that it knows.</param>
/// <param name="Members">The members; none before it was added to a cluster.</param>
internal sealed record RaftPeerView(PeerId? Leader, IReadOnlyList<PeerId> Members)
{
    /// <summary>The shortest argument of <see cref="RaftCall.Describe"/>; any requests the identity. Earlier versions send none, and ignore it.</summary>
    internal static ReadOnlyMemory<byte> WithIdentity { get; } = new byte[] { 1 };

    /// <summary>The identity of its pinset.</summary>
    internal RaftIdentity Identity { get; init; } = RaftIdentity.None;

    /// <summary>A point of its log: in a response the requested one, or its last if that is earlier. Earlier versions report none.</summary>
    internal RaftLogPoint? Point { get; init; }

    /// <summary>Returns the argument of a <see cref="RaftCall.Describe"/> that requests the identity and a point, and shows no view.</summary>
    internal static byte[] CreateRequest(RaftLogPoint point) => [.. WithIdentity.Span, .. Encoding.UTF8.GetBytes($"|{point.Format()}")];

    /// <summary>Returns the index of the point that ends the argument of a <see cref="RaftCall.Describe"/>, if there is one.</summary>
    internal static long? GetRequestedIndex(ReadOnlySpan<byte> argument) =>
        RaftLogPoint.Parse(Encoding.UTF8.GetString(argument[(argument.LastIndexOf((byte)'|') + 1)..]))?.Index;

    /// <summary>For <see cref="RaftCall.Describe"/>.</summary>
    internal string Format(bool withIdentity) =>
        $"{Leader}|{string.Join(',', Members)}{(withIdentity ? $"|{Identity.Format()}{(Point is null ? "" : $"|{Point.Format()}")}" : "")}";

    /// <summary>Reads what <see cref="Format"/> wrote; null if it is something else.</summary>
    internal static RaftPeerView? Parse(string text)
    {
        var parts = text.Split('|');
        if (parts.Length < 2 || (parts[0].Length > 0 && !PeerId.TryParse(parts[0], out _, out _)))
            return null;
        if ((parts.Length > 2 ? RaftIdentity.Parse(parts[2]) : RaftIdentity.None) is not { } identity)
            return null;
        var members = new List<PeerId>();
        foreach (var item in parts[1].Split(',', StringSplitOptions.RemoveEmptyEntries))
        {
            if (!PeerId.TryParse(item, out var member, out _))
                return null;
            members.Add(member);
        }

        return new RaftPeerView(parts[0].Length > 0 && PeerId.TryParse(parts[0], out var leader, out _) ? leader : null, members)
        {
            Identity = identity,
            Point = parts.Length > 3 ? RaftLogPoint.Parse(parts[3]) : null,
        };
    }
}

/// <summary>What a member answered, or why it did not.</summary>
/// <param name="Peer">The member.</param>
/// <param name="View">Its view; null without an answer.</param>
/// <param name="Error">Why there is none.</param>
internal sealed record RaftPeerAnswer(PeerId Peer, RaftPeerView? View, string Error)
{
    /// <summary>Whether the peer runs in another mode or another program, so that it can never be a member.</summary>
    internal bool IsIncompatible { get; init; }

    /// <summary>Whether the identity of its pinset conflicts with that of the local peer.</summary>
    internal bool IsForeign { get; init; }

    /// <summary>Whether its committed entries differ from those of the local peer.</summary>
    internal bool IsForked { get; init; }

    /// <summary>Index of the last entry that the peer has applied.</summary>
    internal long Applied { get; init; }

    /// <summary>In words, as seen by a peer with the given members.</summary>
    internal string Describe(PeerId self, IReadOnlyCollection<PeerId> members)
    {
        var text = new StringBuilder().Append(Peer).Append(": ");
        if (View is null)
            return text.Append(Error).ToString();
        if (IsForeign)
            return text.Append("is in another cluster, with the members: ").AppendJoin(", ", View.Members).ToString();
        if (IsForked)
            return text.Append("has committed other changes than this peer").ToString();
        if (View.Members.Count == 0)
            return text.Append("waits to be added to a cluster").ToString();
        if (!View.Members.Contains(self))
        {
            // It may be what this peer asks for with --bootstrap: only a leader can add it.
            return text.Append("does not have this peer among its members").Append(View.Leader is null ? " and knows no leader either: " : ": ")
                .AppendJoin(", ", View.Members).ToString();
        }

        if (View.Members.Count != members.Count || !View.Members.All(members.Contains))
            return text.Append("has other members: ").AppendJoin(", ", View.Members).ToString();
        return text.Append(View.Leader is { } leader ? $"follows {leader}" : "knows no leader either").ToString();
    }
}
