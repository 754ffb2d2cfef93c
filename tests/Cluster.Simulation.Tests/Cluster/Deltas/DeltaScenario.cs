using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting;
using Grpc.Core;
using Api = Cluster.Contracts.Api.V1;
using ClusterClient = Cluster.Contracts.V1.Cluster.ClusterClient;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>
/// Uploads a series of versions as deltas and pieces, by a user or an administrator, as pins or as a site. Between the steps the base is
/// dropped, garbage is collected, holders are drained, the client is killed, and peers fail.
/// </summary>
/// <remarks>
/// Check 16: a root that was committed before its base was dropped gets its copies without a further upload, and keeps one.
/// Check 17: no peer charges a user less than the distinct blocks that the user keeps, and a site at rest costs little more.
/// Check 18: abandoned pieces and dropped bases leave the pinset and the disks.
/// </remarks>
internal sealed class DeltaScenario(SimCluster cluster, VersionSeries series)
{
    private const string Owner = "anna";
    private const string Site = "docs";

    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(6);

    private readonly Scheduler _scheduler = cluster.Scheduler;
    private readonly Random _random = cluster.Random;
    private readonly Faults _faults = new(cluster);
    private readonly bool _isSite = cluster.Random.OneIn(3);
    private readonly bool _isAdministrator = cluster.Random.OneIn(2);
    private readonly int _factor = cluster.Random.Pick([0, -1, 1, 1, 2, 2]);
    private Task _fault = Task.CompletedTask;
    private Content? _base;
    private bool _isBaseDropped;

    private Metadata Headers => _isAdministrator ? [] : [CallerHeader.Create(new Caller { User = Owner, Role = Role.Pin })];

    private CallInvoker First => cluster.Machines[0].Process!.Channel;

    private int MinCopies => Math.Max(1, _factor == 0 ? cluster.Settings.Cluster.DefaultReplication.Minimum : _factor);

    private PinOptions Options => new()
    {
        Name = _isSite ? $"site {Site}" : "data",
        ReplicationFactorMin = _factor,
        ReplicationFactorMax = _factor,
        ExpireAt = _isSite ? SimClock.Start.AddDays(1).ToMessage() : null,
    };

    public async Task RunAsync()
    {
        _scheduler.SeedSharedRandom();
        var play = Task.WhenAny(PlayAsync(), WatchAsync()).Unwrap();
        await _scheduler.RunUntilAsync(() => play.IsCompleted || cluster.Failure is not null);
        if (play.Exception is { } error)
            cluster.Fail(error.ToString());
        cluster.Machines.ForEach(machine => machine.KillPeer());
        await Scheduler.DrainAsync();
    }

    private async Task PlayAsync()
    {
        await StartAsync();
        foreach (var version in series.Versions)
        {
            await UploadAsync(version);
            await _fault;
            await _scheduler.DelayAsync(_random.Seconds(12, 15));
            await new Api.UploadService.UploadServiceClient(First).DiscardPiecesAsync(new() { Upload = $"{version}" }, Headers);
            await (_isSite ? PublishAsync(version) : DropBaseAsync(cluster.PickPeer()));
            (_base, _isBaseDropped) = (version, false);
        }

        await ExpectAsync("check 17: the charge differs from the kept blocks", () => cluster.Machines.TrueForAll(HasFairCharge));
        await AbandonAndCleanUpAsync();
    }

    private async Task StartAsync()
    {
        cluster.Note("runs", $"{(_isAdministrator ? Wish.Administrator : Owner)} uploads {Options.Name} with the factor {_factor}");

        // Like purged content, pieces have no grace.
        cluster.Graces.OnPurging(series.Contents.Except(series.Versions));
        cluster.Machines.ForEach(machine => machine.SetIpfs(true));
        cluster.Machines.ForEach(machine => machine.StartPeer());
        await _scheduler.DelayAsync(TimeSpan.FromSeconds(10));

        var limits = new Api.UserLimits { MaxBytes = 30 * Content.BlockBytes };
        await new Api.UserService.UserServiceClient(First).CreateUserAsync(new Api.CreateUserRequest { Name = Owner, Limits = limits });
        var site = new Api.CreateSiteRequest { Name = Site, Owner = Owner, Keep = 3, ReplicationMin = _factor, ReplicationMax = _factor };
        await new Api.SiteService.SiteServiceClient(First).CreateSiteAsync(site);
    }

    /// <summary>Repeats the command until the version has its copies.</summary>
    private async Task UploadAsync(Content version)
    {
        for (var end = _scheduler.Now + (3 * Patience); _scheduler.Now < end; await _scheduler.DelayAsync(2 * Tick))
        {
            var sender = new DeltaSender(cluster, Headers, Options, DisturbAsync) { Base = _isBaseDropped ? null : _base };
            PeerProcess? peer = null;
            if (!await TryAsync(async () => peer = await sender.SendAsync(version, series)))
                continue;

            // An unpin through a peer that did not know the root can take the base. The client then sends everything.
            var isPromised = sender.Base is null || !_isBaseDropped;
            if (_random.OneIn(2))
                await DropBaseAsync(peer);
            StartFault();
            if (await WaitAsync(() => cluster.Oracle.CountCopies(version) >= MinCopies, isPromised ? Patience : 30 * Tick))
                return;
            if (isPromised)
                break;
        }

        cluster.Fail($"check 16: {version} has {cluster.Oracle.CountCopies(version)} of {MinCopies} copies");
    }

    private async Task PublishAsync(Content version)
    {
        var sites = new Api.SiteService.SiteServiceClient(First);
        await sites.PublishSiteAsync(new() { Name = Site, Cid = $"{version.Root.Cid}", EndUpload = true }, Headers);
        cluster.Note("publications", $"{version} is published");
        await _scheduler.DelayAsync(15 * Tick);
    }

    private async Task DisturbAsync()
    {
        await _scheduler.DelayAsync(_random.Seconds(0, 1));
        if (_random.OneIn(30))
            await DropBaseAsync(cluster.PickPeer());
        if (_random.OneIn(6))
            StartFault();
        if (_random.OneIn(25))
            throw new RpcException(new Status(StatusCode.Cancelled, "the client is killed"));
    }

    private void StartFault()
    {
        Func<Task>[] faults = [_faults.PartitionAsync, _faults.KillAsync, _faults.StopIpfsAsync, _faults.SlowDownAsync, DrainAsync];
        if (_fault.IsCompletedSuccessfully && _random.OneIn(2))
            _fault = _random.Pick(faults)();
    }

    private async Task DrainAsync()
    {
        var holder = _random.PickOrNull(cluster.Machines.Where(machine => machine.Repo.Pins.Count > 0)) ?? cluster.Machines[0];
        var order = new PlacementOrder { Type = OrderType.Drain, Peer = holder.Peer };
        var placement = new PlacementService.PlacementServiceClient(First);
        cluster.Note("drains", $"{holder} is drained");
        if (!await TryAsync(async () => await placement.StartOrderAsync(new StartOrderRequest { Order = order })))
            return;
        await _scheduler.DelayAsync(_random.Seconds(5, 30));
        await placement.CancelOrderAsync(new CancelOrderRequest { Order = order });
    }

    /// <summary>Unpins the base. A site drops its old versions by itself.</summary>
    private async Task DropBaseAsync(PeerProcess? peer)
    {
        if (_isSite || _base is null || peer is null)
            return;
        _isBaseDropped = true;
        if (await TryAsync(async () => await new ClusterClient(peer.Channel).UnpinAsync(new() { Cid = _base.Cid }, Headers)))
            cluster.Note("bases dropped", $"{_base} is unpinned through {peer.Machine}");
    }

    private async Task AbandonAndCleanUpAsync()
    {
        var piece = series.Versions.SelectMany(version => version.Blocks).Select(series.TakePiece).OfType<Content>().First();
        await DropBaseAsync(cluster.PickPeer());
        _isBaseDropped = true;
        await new Api.SiteService.SiteServiceClient(First).DeleteSiteAsync(new Api.DeleteSiteRequest { Name = Site });
        await new DeltaSender(cluster, Headers, Options, () => Task.CompletedTask).SendPieceAsync(series.Versions[0], piece);
        await _scheduler.DelayAsync(60 * Tick);
        _scheduler.Skip(TimeSpan.FromDays(7));

        // The first attempt after the leap may find no majority, because all pings have expired.
        await _scheduler.DelayAsync(30 * Tick);
        _scheduler.Skip(TimeSpan.FromHours(1));
        await ExpectAsync("check 18: content is left", () => cluster.Machines.TrueForAll(machine =>
            machine.Repo.Pins.Count == 0 && machine.Replica!.State.Totals.Count == 0 && GetUsage(machine) == 0));
    }

    /// <summary>Collects garbage all the time, and checks what must always hold.</summary>
    private async Task WatchAsync()
    {
        while (true)
        {
            await _scheduler.DelayAsync(_random.Seconds(0.5, 4));
            foreach (var machine in cluster.Machines)
            {
                // As in the connector, an anchor stays until its root is pinned here or has its copies elsewhere.
                machine.Repo.Importing.RemoveAll(anchor => cluster.FindContent(anchor.Cid) is var root
                    && (machine.Repo.Pins.Contains(root) || cluster.Oracle.CountCopies(root) >= MinCopies));
                if (_random.OneIn(3))
                    machine.Repo.CollectGarbage(fetching: []);

                // An administrator's first version is charged only when it has been measured. In the middle of a merge, a peer can
                // know a root before it knows all the pieces that pay for it.
                var hasMerged = machine.Replica?.Includes(ClaimOracle.Beginning) == true;
                if (!_isAdministrator && hasMerged && GetUsage(machine) < GetKeptBytes(machine))
                    cluster.Fail($"check 17: {machine} charges {GetUsage(machine)} bytes for {GetKeptBytes(machine)}");
            }

            if (_base is not null && !_isBaseDropped && cluster.Oracle.CountCopies(_base) == 0)
                cluster.Fail($"check 16: {_base} has lost its last copy");
        }
    }

    private static long GetUsage(Machine machine) => machine.Replica!.State.Owners.GetUsage(Owner).Bytes;

    private long GetKeptBytes(Machine machine) => series.Contents
        .Where(content => machine.Replica!.State.Owners.GetCharge(Owner, content.Root.Cid).Requests > 0)
        .SelectMany(content => content.Blocks).Distinct().Sum(block => block.Size);

    /// <summary>Blocks that were sent again while their base could not be listed are charged again.</summary>
    private bool HasFairCharge(Machine machine) => GetUsage(machine) - GetKeptBytes(machine) is >= 0 and var excess
        && (excess < Content.BlockBytes || cluster.Tally.ContainsKey("bases in doubt"));

    private async Task ExpectAsync(string violation, Func<bool> condition)
    {
        if (!await WaitAsync(condition, 2 * Patience))
            cluster.Fail(violation);
    }

    private async Task<bool> WaitAsync(Func<bool> condition, TimeSpan timeout)
    {
        for (var end = _scheduler.Now + timeout; !condition() && _scheduler.Now < end;)
            await _scheduler.DelayAsync(Tick);
        return condition();
    }

    private async Task<bool> TryAsync(Func<Task> call)
    {
        try
        {
            await call();
            return true;
        }
        catch (RpcException error)
        {
            cluster.Note("failed calls", $"a call fails: {error.Status.Detail}");
            return false;
        }
    }
}
