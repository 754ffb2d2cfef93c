namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Steps in which a fault meets a call at the worst moment. By chance each of them would be too rare.</summary>
internal sealed class Coincidences(SimCluster cluster, Users users, Operators operators, Faults faults)
{
    private readonly Scheduler _scheduler = cluster.Scheduler;
    private readonly Random _random = cluster.Choices;

    /// <summary>Uploads or restores a content while its holders are dead or damaged.</summary>
    public async Task StrikeAndUploadAsync()
    {
        var content = users.PickContent(isUnused: false);
        var fault = faults.StrikeHoldersAsync(content);
        await _scheduler.DelayAsync(_random.Seconds(0, 20));
        if (_random.OneIn(2))
            await users.RestoreBackupAsync(content);
        await Task.WhenAll(fault, users.AddAgainAsync(content));
    }

    /// <summary>Splits the network while a fetch is running, so that only some peers get the content.</summary>
    public async Task PinAndPartitionAsync()
    {
        await users.PinEverywhereAsOwnerAsync();
        await _scheduler.DelayAsync(_random.Seconds(0.04, 0.3));
        await faults.PartitionAsync();
    }

    public Task PartitionAndDisagreeAsync() => users.DisagreeAsync(faults.PartitionAsync());

    /// <summary>Kills the peer that has acknowledged an upload, before another one has fetched the record.</summary>
    public async Task AddAndKillSenderAsync()
    {
        if (cluster.PickPeer() is not { } sender)
            return;
        var content = users.PickContent(isUnused: true);
        await users.AddOneCopyAsync(content, sender);
        await users.LeaveAloneAsync(content, faults.RebootAsync(sender.Machine));
    }

    /// <summary>Lowers the factor of a content to one, while all its copies but one have rotted unnoticed.</summary>
    public async Task RotAndLowerFactorAsync()
    {
        if (_random.PickOrNull(cluster.Contents, each => cluster.Oracle.CountCopies(each) > 1) is not { } content)
            return;
        var holders = cluster.Machines.FindAll(machine => machine.Repo.Keeps(content));
        faults.Rot(content.Leaf, [.. _random.Sample(holders, holders.Count - 1)]);
        await users.LowerFactorAsync(content);
    }

    /// <summary>Brings back a disk with a rotten copy after its stand-in was scrubbed, and then tries to retire a good copy.</summary>
    public async Task ReturnRottenDiskAsync()
    {
        var content = users.PickContent(isUnused: true);
        await users.AddTwoCopiesAsync(content);
        await _scheduler.DelayAsync(_random.Seconds(1, 3));
        if (_random.Sample(cluster.Machines.Where(machine => machine.Repo.Keeps(content)), 2) is not [var absent, var other])
            return;
        faults.Rot(content.Leaf, [absent]);
        await users.LeaveAloneAsync(content, faults.UnmountDiskAsync(absent, isOperatorsKubo: true, ScrubStandInAsync));
        for (var i = 0; i < 6; i++)
        {
            await _scheduler.DelayAsync(_random.Seconds(0, 5));
            await operators.CheckHealthAsync();
        }

        await _scheduler.DelayAsync(_random.Seconds(6, 12));
        await operators.StopIfSafeAsync(other);

        // A restart has the copies hashed that were new at the last check, so the scrub must come well after the fetch.
        async Task ScrubStandInAsync()
        {
            for (var seconds = 0; seconds < 25 && !absent.Repo.Keeps(content); seconds++)
                await _scheduler.DelayAsync(TimeSpan.FromSeconds(1));
            await _scheduler.DelayAsync(_random.Seconds(2, 4));
            await operators.ScrubAsync();
            await _scheduler.DelayAsync(_random.Seconds(2, 4));
        }
    }
}
