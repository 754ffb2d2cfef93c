namespace Cluster.Simulation.Tests.Clusters;

// Calls for one content that conflict. By chance they are seldom close enough to each other.
internal sealed partial class Users
{
    private readonly List<Content> _leftAlone = [];

    private static Contracts.V1.PinOptions OneCopy => new() { ReplicationFactorMin = 1, ReplicationFactorMax = 1 };

    private static Contracts.V1.PinOptions TwoCopies => new() { ReplicationFactorMin = 2, ReplicationFactorMax = 2 };

    /// <summary>Makes no call for a content during a fault, because a further wish would rescue it.</summary>
    public async Task LeaveAloneAsync(Content content, Task fault)
    {
        _leftAlone.Add(content);
        await fault;
        _leftAlone.Remove(content);
    }

    /// <summary>Uploads a content with a single copy, which leaves no room for a mistake.</summary>
    public Task AddOneCopyAsync(Content content, PeerProcess? through) =>
        AddWholeAsync("adds", new(content, PickParty(), OneCopy), through);

    public Task AddTwoCopiesAsync(Content content) =>
        AddWholeAsync("adds", new(content, PickParty(), TwoCopies), through: null);

    public Task LowerFactorAsync(Content content) => PinAsync(content, PickKeeper(content), OneCopy);

    /// <summary>Starts several calls for one content within a moment.</summary>
    public Task OverlapAsync()
    {
        var content = PickContent(isUnused: _random.OneIn(4));
        return Task.WhenAll(Enumerable.Range(0, _random.Next(2, 4)).Select(async _ =>
        {
            await cluster.Scheduler.DelayAsync(_random.Seconds(0, 0.05));
            await (_random.OneIn(3) ? UnpinAsync(content, PickKeeper(content)) : WishAsync(content, through: null));
        }));
    }

    /// <summary>Uploads a content again while its holders are deciding to delete it.</summary>
    public async Task UnpinAndAddAgainAsync()
    {
        var content = PickContent(isUnused: false);
        await UnpinAsync(content, PickKeeper(content));
        await cluster.Scheduler.DelayAsync(_random.Seconds(0, cluster.Machines.Exists(machine => machine.IsSlow) ? 2 : 0.08));
        await AddOneCopyAsync(content, through: null);
    }

    /// <summary>Asks for a content on one side of a partition, and then unpins it on the other, which has the copies.</summary>
    public async Task DisagreeAsync(Task partition)
    {
        var side = _random.OneIn(4) ? 0 : 1;
        var content = _random.PickOrNull(cluster.Contents, each => _oracle.CountCopies(each) > 0
            && !cluster.Machines.Exists(machine => machine.Side == side && machine.Repo.Keeps(each))) ?? PickContent(isUnused: false);
        var keeper = PickKeeper(content);
        var through = _random.PickOrNull(cluster.Members, machine => machine.Side == side && !machine.IsOlder)?.Process;
        await (_random.OneIn(3) ? WishAsync(content, through) : PinAsync(content, _random.Pick(Owners), OneCopy, through));
        await UnpinAsync(content, keeper, _random.PickOrNull(cluster.Members, each => each.Side != side && !each.IsOlder)?.Process);
        await LeaveAloneAsync(content, partition);
    }

    private Task WishAsync(Content content, PeerProcess? through) =>
        _random.OneIn(2) ? AddOneCopyAsync(content, through) : PinAsync(content, PickParty(), PickOptions(), through);
}
