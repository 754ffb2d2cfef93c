using Cluster.Consensus;
using Cluster.Consensus.Jobs;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Pinset.Claims;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Simulation.Tests.Claims;

/// <summary>
/// One random history of calls, late changes, partitions and wrong clocks. Afterwards all expiries pass and all requests are removed,
/// because much damage shows only then.
/// </summary>
internal sealed class ClaimScenario
{
    private const int MaxRounds = 12;

    private static readonly TimeSpan Tick = TimeSpan.FromMinutes(1);

    private static readonly Step[] Steps =
    [
        Step.Pin, Step.Pin, Step.Pin, Step.Unpin, Step.Update, Step.UserPin, Step.UserPin, Step.UserPin, Step.UserUnpin, Step.UserUnpin,
        Step.Request, Step.Request, Step.Replace, Step.Remove, Step.Restore, Step.Repair, Step.Settle, Step.Settle, Step.Expire,
        Step.Expire, Step.Send, Step.Send, Step.Send, Step.Sync, Step.Sync, Step.Isolate, Step.Heal, Step.Tick, Step.Tick, Step.Skew,
    ];

    private readonly ClaimWorld _world;
    private readonly int _seed;
    private readonly Random _random;
    private readonly ClaimOracle _oracle;
    private readonly Cid[] _contents;
    private readonly List<Told> _requests = [];
    private readonly List<string> _trace = [];

    public ClaimScenario(ClaimWorld world, int seed)
    {
        _world = world;
        _seed = seed;
        _random = new Random(seed);
        _contents = [.. Enumerable.Range(0, 3).Select(n => Cid.FromBytes([1, 0x55, 0, 5, .. BitConverter.GetBytes(seed), (byte)n]))];
        world.Unavailable = _contents[2];
        _oracle = new ClaimOracle(world.Unavailable, world);
    }

    private enum Step
    {
        Pin,
        Unpin,
        Update,
        UserPin,
        UserUnpin,
        Request,
        Replace,
        Remove,
        Restore,
        Repair,
        Settle,
        Expire,
        Send,
        Sync,
        Isolate,
        Heal,
        Tick,
        Skew,
    }

    public async Task RunAsync()
    {
        try
        {
            await BeginAsync();

            // Each history lacks some kinds of steps, so that the others meet more often.
            var steps = Array.FindAll(Steps, _ => _random.Next(5) > 0);
            for (var left = Pick([6, 12, 20, 30]); left > 0; left--)
                await RunAsync(Pick(steps), Pick(_world.Peers));
            await ConvergeAsync();
            _world.Now += Tick * 10;
            await ConvergeAsync();
            await RemoveRequestsAsync(_world.Peers[0]);
            await ConvergeAsync();
        }
        catch (ViolationException violation)
        {
            throw new ViolationException($"seed {_seed}, {_world.Peers[0].Replica.Kind}: {violation.Message}\n{string.Join('\n', _trace)}");
        }
    }

    private async Task BeginAsync()
    {
        foreach (var peer in _world.Peers)
        {
            peer.Replica.Known = 0;
            peer.Replica.Announcements.Clear();
            await peer.Members.GetQuorumAsync(default);
        }
    }

    private async Task RunAsync(Step step, ClaimPeer peer)
    {
        // A restore tells one removal from another by its time.
        _world.Now += TimeSpan.FromMilliseconds(1);
        var content = _contents[_random.Next(4) / 3];
        _trace.Add($"{step} at {_world.Peers.IndexOf(peer)}, content {Array.IndexOf(_contents, content)}");
        switch (step)
        {
            case Step.Repair when peer.Replica.State.Find(content) is { } pin:
                var holders = _world.Peers.Select(each => each.LocalPeer).OrderBy(_ => _random.Next());
                await peer.Reallocator.CommitAsync([new(pin, [.. holders.Take(pin.Options.Replication.Maximum)])], default);
                break;
            case Step.Settle:
                await SettleAsync(peer);
                break;
            case Step.Expire:
                await ExpireAsync(peer);
                break;
            case Step.Send:
                Pick(_world.GetReachable(peer.LocalPeer)).Replica.Merge(peer.Replica, age: _random.Next(3));
                break;
            case Step.Sync:
                Synchronize();
                break;
            case Step.Isolate or Step.Heal:
                _world.Isolated = step == Step.Isolate && !_world.IsRaft ? peer : null;
                break;
            case Step.Tick:
                _world.Now += Tick;
                break;
            case Step.Skew:
                _world.Peers.ForEach(each => each.Lead = each == peer ? Tick * 50 : TimeSpan.Zero);
                break;
            default:
                await RecordAsync(peer, CallAsync(step, peer, content));
                break;
        }

        peer.Replica.Announce();
        Check();
    }

    private async Task<Told[]> CallAsync(Step step, ClaimPeer peer, Cid content)
    {
        var calls = new ClaimCalls(peer);
        var user = Pick(ClaimCalls.PinUsers);
        var copies = 1 + _random.Next(3);
        DateTimeOffset? until = _random.Next(2) == 0 ? null : _world.Now + (Tick * (0.5 + _random.Next(2)));
        var request = ListRequests(peer) is { Count: > 0 } requests ? Pick(requests) : null;

        // An upload for an existing claim may acknowledge more than it has asked for.
        var isUpload = _random.Next(2) == 0 && await calls.FindAsync(user, content) is null;

        // Concurrent pins of one user can be separate requests. A further pin changes only the newest, and an unpin removes all.
        var isAmbiguous = _oracle.GetWishes(peer.Replica.Known)
            .Exists(wish => wish.First.Owner == user && wish.First.Content == content && wish.Versions.Length > 1);
        return step switch
        {
            Step.UserPin when isAmbiguous => await calls.UnpinAsync(user, content),
            Step.Pin => await calls.PinAsync("", content, copies, isDirect: _random.Next(2) == 0, until, isUpload: false),
            Step.Unpin => await calls.UnpinAsync("", content),
            Step.Update => await calls.UpdateAsync(content, GetOther(content)),
            Step.UserPin => await calls.PinAsync(user, content, copies, isDirect: false, until, isUpload),
            Step.UserUnpin => await calls.UnpinAsync(user, content),
            Step.Request => await calls.RequestAsync(Pick(ClaimCalls.RequestUsers), content),
            Step.Replace when request is not null => await calls.RequestAsync(request.Owner, PickSuccessor(request.Content), request),
            Step.Remove when request is not null => await calls.RemoveAsync(request),
            Step.Restore when !peer.Replica.State.Contains(content) => await calls.RestoreAsync(content, _requests),
            _ => [],
        };
    }

    private async Task RecordAsync(ClaimPeer peer, Task<Told[]> call)
    {
        try
        {
            var facts = await call;
            peer.Replica.Known = _oracle.Record(peer.Replica.Known, facts);
            _requests.AddRange(facts.Where(ClaimCalls.IsRequest).ExceptBy(_requests.ConvertAll(each => each.Key), each => each.Key));
            _trace.AddRange(facts.Select(fact =>
                $"  {fact.Key}: {fact.Content} x{fact.Copies} recursive={fact.IsRecursive} until {fact.Until:T} then {fact.Successor}"));
        }
        catch (ClusterException refusal) when (refusal.Kind is ClusterErrorKind.NotFound or ClusterErrorKind.FailedPrecondition)
        {
            // A rejected call promises nothing, and the oracle notices if it has changed something.
            _trace.Add($"  rejected: {refusal.Message}");
        }
    }

    private async Task SettleAsync(ClaimPeer peer)
    {
        await peer.Settler.RunOnceAsync(default);
        if (_world.Broken != BrokenClaimRule.RestoresPins)
            return;
        var state = peer.Replica.State;
        foreach (var content in _contents.Where(content => !state.Contains(content) && state.Requests.GetTally(content).Count > 0))
        {
            var pin = Pin.WithOptions(content, new PinOptions { Replication = new(1, 1) }) with { Allocations = [peer.LocalPeer] };
            await peer.Replica.CommitAsync([StateOperation.Strengthen(ClaimRule.MarkAsRequested(pin))], default);
        }
    }

    private async Task ExpireAsync(ClaimPeer peer)
    {
        var replica = peer.Replica;
        var job = new JobKey(JobKind.Expiry);
        var present = Array.FindAll(_contents, replica.State.Contains);
        await peer.RequestExpirer.StepAsync(default);
        if (peer.PinExpirer.ShouldStart(job))
            await peer.PinExpirer.StepAsync(job, default, default);
        foreach (var removed in present.Where(content => !replica.State.Contains(content)))
            _oracle.CheckExpiry(removed, replica.Known, _world.Peers.Where(other => other != peer).Select(other => other.Replica.Known));
        await RecordExpiriesAsync(peer);
    }

    /// <summary>Records that expired wishes are gone, with all their versions, when their parties no longer find them.</summary>
    private async Task RecordExpiriesAsync(ClaimPeer peer)
    {
        var lapsed = _oracle.GetWishes(peer.Replica.Known).Where(wish => wish.HasLapsed && !ClaimCalls.IsRequest(wish.First));
        foreach (var wish in lapsed.Select(wish => wish.First))
        {
            if (await new ClaimCalls(peer).FindAsync(wish.Owner, wish.Content) is null)
                peer.Replica.Known = _oracle.Record(peer.Replica.Known, new Told(wish.Key));
        }
    }

    private async Task ConvergeAsync()
    {
        _world.Isolated = null;
        _world.Peers.ForEach(peer => peer.Lead = TimeSpan.Zero);
        _trace.Add("converge");
        for (var (round, changes) = (0, -1L); changes != CountChanges(); round++)
        {
            if (round == MaxRounds)
                throw new ViolationException("the workers do not stop writing");
            changes = CountChanges();
            foreach (var peer in _world.Peers)
            {
                Synchronize();
                await SettleAsync(peer);
                await ExpireAsync(peer);
                Check();
            }
        }

        foreach (var peer in _world.Peers)
        {
            await peer.Auditor.MeasureAsync(SizeQueue.Fetching, _world.Now, default);
            await peer.Auditor.MeasureAsync(SizeQueue.Unmeasured, _world.Now, default);
            using var snapshot = peer.Replica.State.CreateSnapshot();
            foreach (var pin in _contents.Select(snapshot.Find).OfType<Pin>())
                _oracle.CheckSettled(peer.Replica.Known, pin, owner => snapshot.Owned.GetCharge(owner, pin.Cid).Bytes);
        }
    }

    private async Task RemoveRequestsAsync(ClaimPeer peer)
    {
        var calls = new ClaimCalls(peer);
        foreach (var request in ListRequests(peer))
            await RecordAsync(peer, calls.RemoveAsync(request));
        foreach (var (user, content) in ClaimCalls.PinUsers.SelectMany(user => _contents.Select(content => (user, content))))
        {
            if (await calls.FindAsync(user, content) is not null)
                await RecordAsync(peer, calls.UnpinAsync(user, content));
        }
    }

    private void Check()
    {
        if (_world.IsRaft)
            Synchronize();
        _world.Peers.ForEach(peer => _oracle.CheckKept(peer.Replica.Known, peer.Replica.State.Find));
    }

    private void Synchronize()
    {
        foreach (var peer in _world.Peers)
            _world.GetReachable(peer.LocalPeer).ForEach(source => peer.Replica.Merge(source.Replica));
    }

    private long CountChanges() => _world.Peers.Sum(peer => (long)peer.Replica.State.Totals.Sequence);

    /// <summary>Returns the requests of the Pinning Service API that a peer knows as neither removed nor replaced.</summary>
    private List<Told> ListRequests(ClaimPeer peer) =>
    [
        .. _oracle.GetWishes(peer.Replica.Known).SelectMany(wish => wish.Versions)
            .Where(wish => ClaimCalls.IsRequest(wish) && wish.Successor is null).DistinctBy(wish => wish.Key),
    ];

    private Cid GetOther(Cid content) => content == _contents[0] ? _contents[1] : _contents[0];

    private Cid PickSuccessor(Cid old) => old != _world.Unavailable && _random.Next(2) == 0 ? _world.Unavailable : GetOther(old);

    private T Pick<T>(IReadOnlyList<T> items) => items[_random.Next(items.Count)];
}
