using System.Net;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using Libp2p;

namespace Cluster.Consensus.RaftReplication;

internal sealed partial class RaftNode
{
    private readonly bool _startedBlank;

    /// <summary>
    /// The leader that has sent this peer its log, but no members yet. Null unless this peer started without history and has heard from
    /// no other peer since: a wiped member must not vote for a peer that may have missed later changes.
    /// </summary>
    internal PeerId? JoiningThrough => _startedBlank && Members.Count == 0 && LastEntry > 0 ? _transport.OnlyCaller : null;

    /// <summary>Stores the members unless there are some. They get version 0, so every list from the log takes precedence.</summary>
    internal async Task SaveFirstMembersAsync(IEnumerable<PeerId> peers, CancellationToken cancellationToken)
    {
        IClusterConfigurationStorage<EndPoint> members = _members;
        var stored = await members.LoadConfigurationAsync(cancellationToken);
        if (stored.Members.Count > 0)
            return;
        foreach (var peer in peers)
            stored = stored.Add(new RaftEndPoint(peer));
        await members.SaveConfigurationAsync(stored, 0, cancellationToken);
    }
}
