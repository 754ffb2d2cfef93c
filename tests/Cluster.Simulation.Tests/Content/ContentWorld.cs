using Cluster.Model;
using Ipld;
using Libp2p;

namespace Cluster.Simulation.Tests.Content;

/// <summary>Virtual time, the network and the files of one run. Everything follows from the seed.</summary>
internal sealed class ContentWorld
{
    private readonly PriorityQueue<Action, (DateTimeOffset At, long Order)> _events = new();
    private long _order;

    public ContentWorld(int seed, BrokenRule broken)
    {
        Random = new Random(seed);
        Broken = broken;
        HasPowerCuts = Random.Next(2) == 0;
        ReleaseDelay = TimeSpan.FromSeconds(HasPowerCuts && broken != BrokenRule.NoReleaseDelay ? 35 : 0);
        Peers = [.. Enumerable.Range(0, 3 + Random.Next(2)).Select(number => new ContentPeer(this, number))];
    }

    public Random Random { get; }

    public BrokenRule Broken { get; }

    /// <summary>Whether machines lose power. Other runs have no release delay, so that it does not hide races.</summary>
    public bool HasPowerCuts { get; }

    public TimeSpan ReleaseDelay { get; }

    public DateTimeOffset Now { get; private set; } = DateTimeOffset.UnixEpoch;

    public IReadOnlyList<ContentPeer> Peers { get; }

    /// <summary>The blocks of each file. Files share some.</summary>
    public Dictionary<Cid, int[]> Files { get; } = [];

    /// <summary>All records in the order in which they win.</summary>
    public List<Pin> Writes { get; } = [];

    public HashSet<int> DamagedBlocks { get; } = [];

    public Dictionary<string, int> Tally { get; } = [];

    public ContentPeer this[PeerId id] => Peers.Single(peer => peer.Id == id);

    public void Count(string what) => Tally[what] = Tally.GetValueOrDefault(what) + 1;

    public T Pick<T>(IReadOnlyCollection<T> items) => items.ElementAt(Random.Next(items.Count));

    /// <summary>Schedules an event. Most come soon, and some take almost the maximum.</summary>
    public void Within(double seconds, Action action) =>
        _events.Enqueue(action, (Now.AddSeconds(0.001 + (Math.Pow(Random.NextDouble(), 3) * seconds)), _order++));

    public void Run(TimeSpan duration)
    {
        var end = Now + duration;
        while (_events.TryPeek(out _, out var next) && next.At <= end)
        {
            Now = next.At;
            _events.Dequeue()();
        }

        Now = end;
    }

    /// <summary>Commits a record. It reaches each peer at its own time, and waits for the end of a partition.</summary>
    public void Write(ContentPeer author, Pin pin)
    {
        var version = Writes.Count;
        Writes.Add(pin);
        author.Merge(version);
        foreach (var peer in Peers)
            Deliver(peer);

        void Deliver(ContentPeer peer) => Within(40, () =>
        {
            if (peer.Reaches(author))
                peer.Merge(version);
            else
                Deliver(peer);
        });
    }

    public void Require(bool holds, string invariant)
    {
        if (!holds)
            throw new ViolationException($"{invariant} (at {Now:T})");
    }
}
