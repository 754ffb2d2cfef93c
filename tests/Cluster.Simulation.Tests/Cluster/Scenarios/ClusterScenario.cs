namespace Cluster.Simulation.Tests.Clusters;

/// <summary>One run: the cluster starts, users, operators and faults act at random, and then the cluster must come to rest.</summary>
internal sealed class ClusterScenario
{
    /// <summary>The time within which all steps must end. It is counted in ticks, because a leap of the clock must not use it up.</summary>
    private const int MaxStepTicks = 3600;

    private static readonly TimeSpan CallsBegin = TimeSpan.FromSeconds(12);
    private static readonly TimeSpan FaultsBegin = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan FaultsEnd = TimeSpan.FromSeconds(65);
    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);

    /// <summary>Longer than the intervals of repair and expiry, so that a write that repeats is seen.</summary>
    private static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan OperatorInterval = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan MaxRecovery = TimeSpan.FromMinutes(6);

    /// <summary>Longer than the longest life of a wish.</summary>
    private static readonly TimeSpan LeapPastExpiries = TimeSpan.FromMinutes(62);

    /// <summary>Longer than a round waits for a silent member.</summary>
    private static readonly TimeSpan LeapPastSilence = TimeSpan.FromHours(25);

    /// <summary>Longer than the life of an unfinished upload.</summary>
    private static readonly TimeSpan LeapPastPieces = TimeSpan.FromDays(8);

    /// <summary>Longer than the longest pause between two attempts to measure a content.</summary>
    private static readonly TimeSpan MaxSettling = TimeSpan.FromSeconds(90);

    private readonly SimCluster _cluster;
    private readonly Scheduler _scheduler;
    private readonly Random _random;
    private readonly Users _users;
    private readonly Operators _operators;
    private readonly Faults _faults;
    private readonly Coincidences _coincidences;
    private readonly RaftFaults? _raftFaults;
    private readonly List<(string Name, Task Task)> _actions = [];
    private readonly List<(TimeSpan Time, Func<Task> Act)> _steps = [];
    private bool _hasLeaptForGap;

    public ClusterScenario(SimCluster cluster)
    {
        _cluster = cluster;
        _scheduler = cluster.Scheduler;
        _random = StepRandom.Derive(cluster.Seed, "plan");
        _users = new Users(cluster);
        _faults = new Faults(cluster);
        _operators = new Operators(cluster, _faults);
        _coincidences = new Coincidences(cluster, _users, _operators, _faults);
        _raftFaults = cluster.Raft is null ? null : new RaftFaults(cluster, _faults);
    }

    /// <summary>Runs the scenario on the only thread of the pool. A violation is left in <see cref="SimCluster.Failure"/>.</summary>
    public async Task RunAsync()
    {
        _scheduler.SeedSharedRandom();
        try
        {
            var play = GuardAsync(PlayAsync);
            await _scheduler.RunUntilAsync(() => play.IsCompleted || _cluster.Failure is not null);
        }
        catch (Exception error)
        {
            _cluster.Fail(error is ViolationException ? error.Message : error.ToString());
        }

        _cluster.Machines.ForEach(machine => machine.KillPeer());
        await Scheduler.DrainAsync();
    }

    private async Task PlayAsync()
    {
        // A volunteer gives up a copy whenever a better one needs the room.
        _cluster.Oracle.OnDisturbed(_cluster.Machines.Where(machine => machine.IsVolunteer));
        if (_cluster.Settings.Cluster.AutoRebalance)
            _cluster.Oracle.OnDisturbed(_cluster.Machines);
        foreach (var machine in _cluster.Machines)
        {
            machine.SetIpfs(true);
            machine.StartPeer();
            await _scheduler.DelayAsync(_random.Seconds(0, 0.5));
        }

        _ = GuardAsync(WatchWishesAsync);
        await _scheduler.DelayAsync(TimeSpan.FromSeconds(6));
        await _users.CreateAccountsAsync();
        if (_cluster.HasSite)
            await _users.CreateSiteAsync();

        // Each seed uses only some kinds of action, so that rare combinations of few kinds are not drowned by all the others.
        Func<Task>[] requests = [_users.AddRequestAsync, _users.RemoveRequestAsync, .. Choose(_users.ReplaceRequestAsync)];
        Func<Task>[] versions = [_users.PublishAsync, _users.PublishAsync, _users.RollBackAsync, _users.PreviewAsync, _users.PromoteAsync];
        Func<Task>[] fetches = [_users.PinAsOwnerAsync, _users.PinAsOwnerAsync, _coincidences.PinAndPartitionAsync];
        Func<Task>[] directPins = [_users.PinDirectlyAsync, _users.PinDirectlyAsync, _users.PinAsync, _users.UnpinAsync];
        Func<Task>[] backups = _random.OneIn(4) ? [_users.BackUpAsync, _users.RestoreBackupAsync, _users.RestoreBackupAsync] : [];
        Func<Task>[] deltas = [_users.AddDeltaAsync, .. Enumerable.Repeat<Func<Task>>(
            _cluster.HasSite ? _users.PublishFolderAsync : _users.AddDeltaAsync, 3)];
        Func<Task>[] calls =
        [
            _users.AddAsync,
            .. Choose(_users.PinAsync, _users.UnpinAsync, _users.UpdateAsync, _users.RestoreAsync, _users.PurgeAsync),
            .. _random.OneIn(2) ? requests : [],
            .. _cluster.HasSite ? versions : [],
            .. _cluster.HasLimits ? fetches : [],
            .. _cluster.HasDirectPins ? directPins : [],
            .. _cluster.HasVersions ? deltas : Choose(_users.AddDeltaAsync),
            .. backups,
        ];
        Func<Task>[] commands =
        [
            _operators.CheckHealthAsync,
            .. Choose(_operators.StopIfSafeAsync, _operators.DrainAsync, _operators.MoveAsync, _operators.ScrubAsync),
            _random.Pick<Func<Task>>([_operators.MaintainAsync, _operators.RebalanceAsync, _operators.RepairAsync]),
        ];
        Func<Task>[] kinds =
        [
            _faults.PartitionAsync, _faults.PartitionAsync, _faults.KillAsync, _faults.StopIpfsAsync, _faults.LoseDiskAsync,
            _faults.RotAsync, _faults.SkewClockAsync, _faults.SlowDownAsync, _faults.UnmountDiskAsync, _faults.LosePinListAsync,
            _faults.RestoreBlocksAsync,
        ];
        var faults = _random.Sample(kinds, _random.Next(1, 5));
        if (_cluster.HasVersions || _random.OneIn(4))
            faults = [.. faults, _coincidences.StrikeAndUploadAsync];
        if (_cluster.Rules.IsActive)
        {
            calls = [.. calls, _users.AddWithRuleAsync, _users.AddWithRuleAsync, _users.PinWithRuleAsync, _users.PinWithRuleAsync];
            calls = [.. calls, _users.AddVersionOfRuledAsync];
            commands = [.. commands, _cluster.Rules.ChangeTagsAsync, _cluster.Rules.ChangeTagsAsync];
        }

        if (_cluster.Has(RunFeature.Followers))
            faults = [.. faults.Take(2), _faults.LieAsync, _faults.LieAsync];
        if (_cluster.HasSmallDisks)
            calls = [.. calls, _users.AddAsync, _users.UnpinAsync, _users.UnpinAsync, _users.PinEverywhereAsync];

        if (_cluster.Files.Count > 0)
        {
            backups = _random.OneIn(2) ? [_users.BackUpAsync, _users.RestoreShardedBackupAsync, _users.RestoreShardedBackupAsync] : [];
            calls =
            [
                .. Choose(calls),
                _users.AddShardedAsync, _users.ChangeShardedAsync, _users.ChangeShardedAsync, _users.UnpinShardedAsync,
                _users.UnpinShardedAsync, .. Choose(_users.RestoreShardedAsync, _users.PurgeShardedAsync), .. backups,
            ];
            faults = [.. faults.Skip(1), _faults.PartitionAsync];
        }

        if (_cluster.Has(RunFeature.LongFaults))
            Plan([_coincidences.AddAndKillSenderAsync], 120, CallsBegin, FaultsEnd);
        if (_cluster.Has(RunFeature.Races))
        {
            Plan([_coincidences.PartitionAndDisagreeAsync], 80, CallsBegin + _random.Seconds(0, 15), FaultsEnd);
            Plan([_users.OverlapAsync, _users.UnpinAndAddAgainAsync], 12, CallsBegin, FaultsEnd);
            Plan([_users.UpdateAndUnpinAsync], 200, CallsBegin + _random.Seconds(0, 30), FaultsEnd);
        }

        if (_cluster.HasOnlyPartitions)
        {
            calls = [_users.AddAsync];
            commands = [_operators.CheckHealthAsync];
            faults = [_faults.PartitionAsync];
        }

        if (_cluster.HasOnlyRot)
        {
            calls = [_users.AddAsync];
            commands = [_operators.StopIfSafeAsync, _operators.DrainAsync];
            faults = [_faults.RotAsync];
        }

        if (_cluster.Has(RunFeature.OnlySlowness))
        {
            calls = [_users.AddAsync, _users.AddDeltaAsync];
            commands = [_operators.CheckHealthAsync];
            faults = [_faults.SlowDownAsync];
            _cluster.Slowness.Begin();
        }

        // A version shares its charge only with one that is stored, so such a site begins with two uploads.
        if (_cluster is { HasSite: true, HasVersions: true })
            _steps.Add((_scheduler.Now, PublishTwiceAsync));
        Plan([_users.AddAsync], _cluster.Files.Count > 0 ? 6 : 2, _scheduler.Now, CallsBegin);
        if (_cluster.Files.Count > 0)
            Plan([_users.AddShardedAsync], 2, _scheduler.Now, CallsBegin);
        if (calls.Contains(_users.BackUpAsync))
            _steps.Add((CallsBegin, _users.BackUpAsync));
        if (_cluster.HasLimits)
            _steps.Add((CallsBegin, _coincidences.PinAndPartitionAsync));
        if (_cluster.Has(RunFeature.ReturningDisk))
            _steps.Add((CallsBegin, _coincidences.ReturnRottenDiskAsync));
        Plan(calls, _cluster.HasSmallDisks ? 3 : _random.Pick([3, 6, 12]), CallsBegin, FaultsEnd);
        Plan(commands, 8, FaultsBegin, FaultsEnd);
        Plan(faults, _random.Pick([10, 20]), FaultsBegin, FaultsEnd);
        Plan([new Saboteur(_cluster).MarkAsync], 12, CallsBegin, FaultsEnd);
        if (_cluster.HasOnlyRot)
            Plan([_coincidences.RotAndLowerFactorAsync], 30, CallsBegin, FaultsEnd);
        if (_cluster.Has(RunFeature.Restarts) && !_cluster.HasOnlyPartitions && !_cluster.HasOnlyRot)
            _steps.Add((FaultsBegin, _faults.RestartOftenAsync));
        if (_cluster.Has(RunFeature.OlderPeer) && !_cluster.HasOnlyPartitions)
        {
            Plan([_users.UpdateThereAndBackAsync], 200, _scheduler.Now, FaultsEnd);
            Plan([() => _users.PinDuringRebootOfOlderAsync(_faults.RebootAsync)], 200, CallsBegin + _random.Seconds(0, 30), FaultsEnd);
        }

        if (_raftFaults is { } raft && !_cluster.HasOnlyPartitions && !_cluster.HasOnlyRot)
        {
            Func<Task>[] ofRaft = [raft.LoseMajorityAsync, raft.RemoveMemberAsync, raft.RestoreFolderAsync];
            Plan(_random.Sample(ofRaft, 2), 50, FaultsBegin, FaultsEnd);
        }

        await RunStepsAsync();
        while (_cluster.Machines.Exists(machine => machine.IsClaimed))
            await _scheduler.DelayAsync(Tick);
        await WaitForMembersAsync();
        if (_cluster.Has(RunFeature.NewIdentity) && _cluster.Settings.Followers == 0 && _cluster.Machines.Count == _cluster.Settings.Peers)
        {
            await _faults.StartNewIdentityAsync(_cluster.Choices.Pick(_cluster.Machines));
            await WaitForMembersAsync();
            await _operators.DrainDestroyedAsync();
        }

        if (_cluster.HasSmallDisks)
        {
            await _cluster.Space.CheckListedAsync();
            await _faults.EnlargeDisksAsync();
        }

        _cluster.Note("ends of all faults", "all faults have ended");
        _cluster.IsRecovering = true;
        if (_cluster.Rules.IsActive)
            await _cluster.Rules.CheckAtRestAsync();
        await CheckRecoveryAsync();
        if (_cluster.HasVolunteers)
            await _cluster.Volunteers.CheckAsync();
        await _operators.CheckHealthAsync();
        if (_faults.ClockErrors > TimeSpan.Zero)
            await _cluster.Scrubs.CheckAsync(_operators.ScrubAsync);
        if (_cluster.Settings.Followers > 0)
            await new FollowerOracle(_cluster).CheckAsync();
        await CheckSettledAsync();

        // Much damage to a claim shows only when the other claims for its content have gone.
        if (_cluster.AllContents.Any(content => _cluster.Oracle.GetLedger(content).WillExpire))
            _cluster.Leap(LeapPastExpiries, isSuspension: _random.OneIn(4));
        await _users.RemoveAllRequestsAsync();
        await _users.RemoveSiteAsync();
        await CheckSettledAsync();
        if (_cluster.Machines.Exists(machine => _cluster.Uploads.FindPiece(machine) is not null))
        {
            _cluster.Count("runs with abandoned pieces");
            _cluster.Leap(LeapPastPieces);
            _cluster.Uploads.HavePiecesExpired = true;
            await CheckSettledAsync();
        }

        await new LateFaults(_cluster, _users, _faults).RunAsync();
    }

    private Task WaitForMembersAsync() => _raftFaults?.WaitForMembersAsync() ?? Task.CompletedTask;

    private async Task PublishTwiceAsync()
    {
        await _users.PublishFolderAsync();
        await _scheduler.DelayAsync(_cluster.Choices.Seconds(0, 10));
        await _users.PublishFolderAsync();
    }

    private Func<Task>[] Choose(params Func<Task>[] actions) => Array.FindAll(actions, _ => _random.OneIn(2));

    /// <summary>Plans random actions for a period. The pauses between them last up to so many seconds.</summary>
    private void Plan(Func<Task>[] actions, double maxPause, TimeSpan begin, TimeSpan end)
    {
        for (var time = begin; time < end; time += _random.Seconds(0, maxPause))
            _steps.Add((time, _random.Pick(actions)));
    }

    /// <summary>Starts each step at its time, and then waits for all of them.</summary>
    private async Task RunStepsAsync()
    {
        var previous = _scheduler.Now;
        var number = 0;
        foreach (var (time, act) in _steps.OrderBy(step => step.Time))
        {
            await _scheduler.DelayAsync(time - previous);
            previous = time;
            number = number + 1;
            if (_cluster.SelectedSteps?.Contains(number) == false)
                continue;
            _cluster.StartedSteps.Add(number);
            _actions.Add(($"{number} ({act.Method.Name})", _cluster.Choices.RunAsync(number, () => GuardAsync(act))));
        }

        await Task.WhenAll(_actions.Select(static action => action.Task));
    }

    private async Task GuardAsync(Func<Task> action)
    {
        try
        {
            await action();
        }
        catch (Exception error)
        {
            _cluster.Fail(error.ToString());
        }
    }

    private async Task WatchWishesAsync()
    {
        var records = new RecordTracer(_cluster);
        var pinsets = new RaftOracle(_cluster);
        for (var ticks = 1; ; ticks++)
        {
            await _scheduler.DelayAsync(Tick);
            if (ticks == MaxStepTicks && _actions.Find(static action => !action.Task.IsCompleted).Name is { } step)
                _cluster.Fail($"a call hangs: the step {step} has not ended");
            records.TraceChanges();
            pinsets.Check();
            _cluster.Oracle.ExpireWishes();
            _cluster.Machines.ForEach(_cluster.Graces.Observe);
            _cluster.Claims.CheckKept();
            _cluster.Deletions.CheckUploads();
            _cluster.Sites.CheckServed();
            _cluster.Slowness.CheckPeers();
        }
    }

    /// <summary>Waits until wanted content has its copies, unwanted content is gone, and no peer writes any more.</summary>
    private async Task CheckRecoveryAsync()
    {
        var deadline = _scheduler.Now + MaxRecovery;
        var lastWrite = _scheduler.Now;
        var nextVisit = _scheduler.Now + (3 * Tick);
        var positions = string.Empty;
        var delay = _faults.ClockErrors;
        var hasDeadMember = _cluster.Members.Count() < _cluster.Settings.Peers;

        // A worker pauses in proportion to its last step, which a leap has made long.
        if (_scheduler.Skipped > TimeSpan.Zero)
            delay += LeapPastExpiries;
        while (true)
        {
            await _scheduler.DelayAsync(Tick);
            var unfinished = _cluster.Oracle.FindUnfinished();
            var present = string.Join(' ', _cluster.Machines.Select(machine => Convert.ToHexString(machine.Replica!.GetPosition())));
            if (present != positions)
            {
                positions = present;
                lastWrite = _scheduler.Now;
            }

            if (unfinished is null && _scheduler.Now - lastWrite >= QuietTime)
                return;

            // The tracker stores the end of a grace, a release delay or a retry as a time of day, and sets its timer by the clock of the
            // moment. Either can therefore end later by as much as clocks were wrong.
            if (delay > TimeSpan.Zero && _scheduler.Now > deadline - (MaxRecovery * 0.75))
            {
                _cluster.Leap(delay);
                deadline = deadline + delay;
                delay = TimeSpan.Zero;
                lastWrite = _scheduler.Now;
            }

            // Removed content waits for a dead member until that is drained or has been silent for a day, and as long for a lost node.
            if (_scheduler.Now - lastWrite >= QuietTime && _cluster.Oracle.GetLedger(unfinished!.Value.Content).IsUnwanted
                && (hasDeadMember || TryTakeLeapForGap()))
            {
                _cluster.Leap(LeapPastSilence);
                deadline = deadline + LeapPastSilence;
                hasDeadMember = false;
                lastWrite = lastWrite + LeapPastSilence;
            }

            if (_scheduler.Now > deadline)
            {
                var reason = unfinished?.Reason ?? "the peers are still writing";
                _cluster.Fail($"check 4: {MaxRecovery.TotalMinutes} minutes after the last fault, {reason}", unfinished?.Content);
                return;
            }

            if (unfinished is null || _scheduler.Now < nextVisit)
                continue;

            // These are the operator's part: rot is found by a scrub, and without repinning nothing is replaced unasked.
            nextVisit = _scheduler.Now + OperatorInterval;
            await _operators.CancelOrdersAsync();
            await _operators.ScrubAsync();
            if (_scheduler.Now > deadline - (MaxRecovery / 2))
                await Task.WhenAll(_users.UnpinLeftoverShardsAsync(), _operators.DrainDestroyedAsync());
            if (_cluster.Settings.Cluster.DisableRepinning)
                await _operators.RepairAsync();
        }
    }

    /// <summary>Waits until every peer lists what is wanted, also if its bytes were lost, and no more than that.</summary>
    private async Task CheckSettledAsync()
    {
        // A worker pauses in proportion to its last step, for up to an hour, and a fault or a leap can make that step long.
        for (var leaps = 0; leaps <= 2; leaps++)
        {
            if (leaps > 0)
            {
                // A drain whose operator was interrupted can leave too few peers for a pin to get its lower factor.
                await _operators.CancelOrdersAsync();
                await _operators.DrainDestroyedAsync();
                if (_cluster.Machines.Exists(HasUnnoticedHealing))
                    await _operators.ScrubAsync();
                _cluster.Leap(LeapPastExpiries, isSuspension: _random.OneIn(4));
                if (TryTakeLeapForGap())
                    _cluster.Leap(LeapPastSilence);
            }

            for (var end = _scheduler.Now + MaxSettling; _scheduler.Now < end; await _scheduler.DelayAsync(Tick))
            {
                if (FindUnsettled() is null)
                    return;
            }
        }

        if (FindUnsettled() is var (content, reason))
            _cluster.Fail(reason, content);
    }

    /// <summary>
    /// Returns whether a member awaits a lost node. One with a new disk does so again after the others have given that node up. This says
    /// so only once, so that an endless wait fails the run.
    /// </summary>
    private bool TryTakeLeapForGap()
    {
        if (_hasLeaptForGap || !_cluster.Members.Any(machine => machine.Replica!.AwaitsOlderChanges()))
            return false;
        _cluster.Count("waits for lost nodes");
        _hasLeaptForGap = true;
        return true;
    }

    /// <summary>
    /// A copy that an upload has made whole counts as damaged until its next check, which can be six hours away. The real connector asks
    /// for that check at once, but not for other content that shares the block.
    /// </summary>
    private static bool HasUnnoticedHealing(Machine machine) =>
        machine.Repo.Pins.Any(content => machine.Repo.Keeps(content) && machine.Process?.FindRow(content) is { IsDamaged: true });

    private (Content? Content, string Reason)? FindUnsettled()
    {
        if ((_cluster.Claims.FindUnsettled() ?? _cluster.Shards.FindUnsettled()) is var (content, reason))
            return (content, reason);
        return (_cluster.Sites.FindUnsettled() ?? _cluster.Uploads.FindUnsettled()) is { } other ? (null, other) : null;
    }
}
