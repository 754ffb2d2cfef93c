using System.Buffers.Binary;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting;
using Grpc.Core;
using Api = Cluster.Contracts.Api.V1;
using ClusterClient = Cluster.Contracts.V1.Cluster.ClusterClient;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>
/// The administrator and three users. They make their calls through any peer, and write the answers into the ledgers.
/// </summary>
internal sealed partial class Users(SimCluster cluster)
{
    /// <summary>The user of the Pinning Service API. The other two pin as with <c>ipfs-cluster-ctl</c>.</summary>
    private const string Requester = "carol";

    public static readonly string[] Owners = ["alice", "bob"];

    private readonly Random _random = cluster.Choices;
    private readonly Oracle _oracle = cluster.Oracle;
    private readonly List<Request> _requests = [];

    public async Task CreateAccountsAsync()
    {
        var users = new Api.UserService.UserServiceClient(cluster.PickPeer()!.Channel);
        foreach (var name in Owners.Append(Requester))
            await users.CreateUserAsync(new Api.CreateUserRequest { Name = name, Limits = ChooseLimits(name) });
    }

    /// <summary>Pins a CID that the cluster or another node has, or that no node has.</summary>
    public Task PinAsync() => PinAsync(PickContent(isUnused: _random.OneIn(4)), PickParty(), PickOptions());

    /// <summary>Pins a root block alone, which only an administrator can.</summary>
    public Task PinDirectlyAsync()
    {
        var options = PickOptions();
        options.Mode = PinMode.Direct;
        return PinAsync(PickContent(isUnused: _random.OneIn(2)), Wish.Administrator, options);
    }

    public Task UnpinAsync()
    {
        var content = PickContent(isUnused: false);
        return UnpinAsync(content, PickKeeper(content));
    }

    /// <summary>Unpins a content as the administrator. A shard goes only with its files.</summary>
    public async Task GiveUpAsync(Content content)
    {
        var files = cluster.Files.Where(file => file.Parts.Append(file.Root).Contains(content)
            && cluster.Members.Any(member => member.Replica!.State.Contains(file.Root.Root.Cid))).ToList();
        await (files is [var first, ..] ? UnpinAsync(first) : UnpinAsync(content, Wish.Administrator));
    }

    public Task RestoreAsync() => CallAsync("restores", PickContent(isUnused: false, isWanted: false), async call =>
    {
        call.Text = $"{Wish.Administrator} restores {call.Content}";
        if (call.Ledger.MayHaveBeenDirect)
            call.BeginDirect(isCertain: false);
        var checkConfirmed = cluster.Shards.BeginRestore(call.Peer, [call.Content]);
        var item = await ConnectRemoved(call.Peer).RestorePinAsync(new() { Cid = call.Content.CidText });
        if (item.SkipReason.Length > 0)
            throw new RpcException(new Status(StatusCode.FailedPrecondition, item.SkipReason));
        if (!item.ContentUnconfirmed && item.Pin.MaxDepth != 0)
            checkConfirmed();

        // A restore brings back the wishes of other parties too, and the answer does not say whose they are.
        var isOwn = call.Ledger.IsAdministratorsAlone;
        call.Ledger.Revive(call.Known);
        call.AddCopiedWish(ToRecord(item.Pin), isOwn ? WishState.Standing : WishState.Doubtful);
    });

    public Task AddRequestAsync() => CallAsync("requests", PickContent(isUnused: _random.OneIn(4)), async call =>
    {
        var request = CreateRequest(call.Content, _random.OneIn(2) ? Requester : Wish.Administrator);
        call.Text = $"{request.User} requests {call.Content} as {request}";
        PublishIfUnused(call.Content);
        await new PinningService.PinningServiceClient(call.Peer.Channel).AddAsync(
            new AddPinningRequest { Pin = new() { Cid = call.Content.Cid }, RequestId = request.Id }, CreateHeaders(request.User));
        Record(call, request);
    });

    public Task RemoveRequestAsync() => _random.PickOrNull(_requests) is { } request ? RemoveAsync(request) : Task.CompletedTask;

    /// <summary>Removes the requests and pins of all users, so that only the administrator's pins are left.</summary>
    public async Task RemoveAllRequestsAsync()
    {
        foreach (var request in _requests.ToList())
            await RemoveAsync(request);
        foreach (var content in cluster.Contents)
        {
            foreach (var owner in Owners.Where(owner => _oracle.GetLedger(content).GetWishes(owner).Any(IsOpen)))
                await UnpinAsync(content, owner);
        }

        static bool IsOpen(Wish wish) => wish.State != WishState.Ended;
    }

    /// <summary>Replaces a request by one for another content. That is a call about both contents.</summary>
    public Task ReplaceRequestAsync() => CallAsync("replacements", PickContent(isUnused: _random.OneIn(2)), async call =>
    {
        call.Text = "a user replaces a request";
        var old = _random.PickOrNull(_requests.Where(request => !_oracle.GetLedger(request.Content).IsBusy))
            ?? throw new RpcException(new Status(StatusCode.NotFound, "there is no request to replace"));
        var request = CreateRequest(call.Content, old.User);
        var removal = Begin(call.Peer, old.Content);
        call.Text = $"{old.User} replaces {old} for {old.Content} by {request} for {call.Content}";
        cluster.Note("replacements begun", call.Text, old.Content);
        PublishIfUnused(call.Content);
        removal.Ledger.Successors.Add(call.Content);
        cluster.Rules.OnReplacing(old.Content, call.Content);
        var replacement = new ReplacePinningRequest { RequestId = old.Id, NewRequestId = request.Id };
        replacement.Pin = new() { Cid = call.Content.Cid };
        var client = new PinningService.PinningServiceClient(call.Peer.Channel);
        await removal.RunAsync(
            () => removal.RemoveAsync(old.Id, () => client.ReplaceAsync(replacement, CreateHeaders(old.User)).ResponseAsync));

        removal.Ledger.GetWishes(old.Id).ToList().ForEach(wish => wish.IsReplaced = true);
        _requests.Remove(old);
        Record(call, request);
    });

    private static Caller? CreateCaller(string party) => party == Wish.Administrator ? null : new() { User = party, Role = Role.Pin };

    private static Metadata CreateHeaders(string party) => CreateCaller(party) is { } caller ? [CallerHeader.Create(caller)] : [];

    public static TimeSpan ToRunTime(Time? time) => time is null ? TimeSpan.MaxValue : time.ToDateTimeOffset() - SimClock.Start;

    public static string Describe(PinOptions options) => $"factors {options.ReplicationFactorMin}/{options.ReplicationFactorMax}"
        + (options.Mode == PinMode.Direct ? " directly" : string.Empty)
        + (options.ExpireAt is { } expiry ? $" until {ToRunTime(expiry).TotalSeconds}" : string.Empty);

    private Task PinAsync(Content content, string party, PinOptions options, PeerProcess? through = null) =>
        TryCallAsync("pins by CID", content, call => PinAsync(call, party, options), through, isSimple: options.Mode != PinMode.Direct);

    private async Task PinAsync(UserCall call, string party, PinOptions options)
    {
        var content = call.Content;
        call.Text = $"{party} pins {content} with {Describe(options)}";
        PublishIfUnused(content);
        if (options.Mode == PinMode.Direct)
            call.BeginDirect(isCertain: true);
        var pin = await new ClusterClient(call.Peer.Channel)
            .PinAsync(new PinRequest { Cid = content.Cid, Options = options }, CreateHeaders(party));
        call.AddWish(party, GetMinCopies(options), ToRunTime(options.ExpireAt), ToRunTime(pin.Options.ExpireAt));
    }

    private Task UnpinAsync(Content content, string party, PeerProcess? through = null) =>
        TryCallAsync("unpins by CID", content, call => UnpinAsync(call, party), through, isSimple: true);

    private Task UnpinAsync(UserCall call, string party)
    {
        var content = call.Content;
        call.Text = $"{party} unpins {content}";
        if (party == Wish.Administrator)
            cluster.Sites.OnUnpinning(content);
        cluster.Updates.OnUnpinning(call.Peer.Machine, content);
        var request = new UnpinRequest { Cid = content.Cid, Force = cluster.HasSite && _random.OneIn(2) };
        Pin? removed = null;
        return call.RemoveAsync(
            party,
            async () => removed = await new ClusterClient(call.Peer.Channel).UnpinAsync(request, CreateHeaders(party)),
            sparesOthers: () => removed!.Remaining is not null);
    }

    private Task RemoveAsync(Request request) => CallAsync("removals of requests", request.Content, async call =>
    {
        call.Text = $"{request.User} removes {request} for {call.Content}";
        var client = new PinningService.PinningServiceClient(call.Peer.Channel);
        var removal = new RemovePinningRequest { RequestId = request.Id };
        await call.RemoveAsync(request.Id, () => client.RemoveAsync(removal, CreateHeaders(request.User)).ResponseAsync);
        _requests.Remove(request);
    });

    /// <summary>Notes an acknowledged request of the Pinning Service API. All of them have the default factors.</summary>
    private void Record(UserCall call, Request request)
    {
        var wish = call.AddWish(request.Id, GetMinCopies(new()), TimeSpan.MaxValue, TimeSpan.MaxValue);
        wish.Payer = request.User == Requester ? Requester : null;
        _requests.Add(request);
    }

    private int GetMinCopies(PinOptions options) => Wish.ToCopies(
        options.ReplicationFactorMin == 0 ? cluster.Settings.Cluster.DefaultReplication.Minimum : options.ReplicationFactorMin);

    // The upload of a user is hashed at once to measure it, and the checks excuse a block that rots after that.
    private string PickParty() =>
        !cluster.HasOnlyRot && _random.OneIn(cluster.HasVersions ? 2 : 3) ? _random.Pick(Owners) : Wish.Administrator;

    public Content PickContent(bool isUnused, bool isWanted = true) =>
        _random.PickOrNull(cluster.Contents, content => _oracle.GetLedger(content) is var ledger
            && (isUnused ? ledger.IsUnused : !ledger.IsUnused && ledger.IsWanted == isWanted)) ?? _random.Pick(cluster.Contents);

    private PinOptions PickOptions()
    {
        var (minimum, maximum) = _random.Pick([(0, 0), (-1, -1), (1, 1), (1, 1), (1, 2), (2, 2), (2, 3)]);
        var options = new PinOptions { ReplicationFactorMin = minimum, ReplicationFactorMax = maximum };

        // A long life outlasts the run, but not the error of a wrong clock. A short one would end during a slow upload.
        var life = _random.OneIn(2) && !cluster.Slowness.IsActive ? _random.Next(10, 60) : 3600;
        if (_random.OneIn(3))
            options.ExpireAt = SimClock.Start.AddSeconds((int)cluster.Scheduler.Now.TotalSeconds + life).ToMessage();
        return options;
    }

    /// <summary>Mostly makes new content available outside the cluster, for a while. The rest can never be found.</summary>
    private void PublishIfUnused(Content content)
    {
        if (!_oracle.GetLedger(content).IsUnused || _random.OneIn(5))
            return;
        content.IsPublished = true;
        cluster.Scheduler.Schedule(_random.Seconds(5, 30), () => content.IsPublished = false);
    }

    private Request CreateRequest(Content content, string user)
    {
        var bytes = new byte[16];
        _random.NextBytes(bytes);
        BinaryPrimitives.WriteInt64BigEndian(bytes, ((SimClock.Start + cluster.Scheduler.Now).ToUnixTimeMilliseconds() << 16) | 0x7000);
        bytes[8] = 0x80;
        return new Request(new Guid(bytes, bigEndian: true).ToString(), content, user);
    }

    /// <summary>Makes a call about a content through any running peer, unless another one for that content is in progress.</summary>
    private async Task CallAsync(string kind, Content content, Func<UserCall, Task> make) => await TryCallAsync(kind, content, make);

    /// <summary>Makes such a call, and returns its error, or null. A simple call may overlap other simple ones.</summary>
    private async Task<RpcException?> TryCallAsync(
        string kind, Content content, Func<UserCall, Task> make, PeerProcess? through = null, bool isSimple = false)
    {
        var running = _oracle.GetLedger(content).Running;
        if (!running.TrueForAll(other => isSimple && other.IsSimple) || (through ?? cluster.PickPeer()) is not { IsAlive: true } peer)
            return null;
        if (_leftAlone.Contains(content))
            return null;
        if (running.Count > 0)
            cluster.Count("overlapping calls");
        var call = Begin(peer, content);
        call.IsSimple = isSimple;
        RpcException? failure = null;
        try
        {
            await call.RunAsync(() => make(call));
            cluster.Note(kind, $"{call.Text} through {peer.Machine}", content);
        }
        catch (RpcException error)
        {
            cluster.Note("failed calls", $"{call.Text} through {peer.Machine}, and fails: {error.Status.Detail}", content);
            cluster.Slowness.OnFailure(call.Text, error, content);
            failure = error;
        }

        cluster.Claims.CheckKept();
        return failure;
    }

    private UserCall Begin(PeerProcess peer, Content content)
    {
        _oracle.SetSettledHolders(content, []);
        cluster.Fetches.OnCalling(content);
        cluster.Deltas.OnCalling(content);
        return new UserCall(peer, content, _oracle.GetLedger(content));
    }

    /// <summary>Returns whether an error says that the call has changed nothing.</summary>
    public static bool IsRejection(RpcException error) => error.StatusCode is StatusCode.InvalidArgument or StatusCode.NotFound
        or StatusCode.FailedPrecondition or StatusCode.ResourceExhausted or StatusCode.PermissionDenied or StatusCode.Unauthenticated;

    private sealed record Request(string Id, Content Content, string User)
    {
        public override string ToString() => $"request {Id[^4..]}";
    }
}
