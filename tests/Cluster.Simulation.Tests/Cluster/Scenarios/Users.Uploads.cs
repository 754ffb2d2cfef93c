using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Adder;
using Grpc.Core;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Simulation.Tests.Clusters;

// Whole uploads, deltas and pieces, as a client sends them to the gateway.
internal sealed partial class Users
{
    /// <summary>Pins a content on all peers, which the allocator does not keep from those that have no room for it.</summary>
    public Task PinEverywhereAsync() =>
        PinAsync(PickContent(isUnused: true), PickParty(), new() { ReplicationFactorMin = -1, ReplicationFactorMax = -1 });

    public Task AddAsync() => AddWholeAsync("adds", new(PickContent(isUnused: !_random.OneIn(4)), PickParty(), PickOptions()));

    /// <summary>Uploads a content that shares blocks with one that the sender keeps, and leaves those out.</summary>
    public Task AddDeltaAsync()
    {
        var earlier = PickContent(isUnused: false);
        return AddDeltaAsync(new(PickRelated(earlier), PickKeeper(earlier), PickOptions()) { Base = earlier });
    }

    /// <summary>Uploads a content again, or a new version of it, as a user does who finds it broken.</summary>
    public Task AddAgainAsync(Content content)
    {
        var copies = _oracle.GetLedger(content).Standing.Any(wish => wish.MinCopies == 2) ? 2 : 1;
        var upload = new Sending(content, PickKeeper(content), new() { ReplicationFactorMin = copies, ReplicationFactorMax = copies });
        return _random.OneIn(2)
            ? AddWholeAsync("repeated uploads", upload)
            : AddDeltaAsync(upload with { Content = _random.OneIn(2) ? content : PickRelated(content), Base = content });
    }

    private Content PickRelated(Content content, bool isUnused = false)
    {
        Content[] related = [.. cluster.Contents.Where(other => other.Blocks.Intersect(content.Blocks).Any())];
        return (isUnused ? _random.PickOrNull(related.Where(each => _oracle.GetLedger(each).IsUnused)) : null) ?? _random.Pick(related);
    }

    /// <summary>Returns a party that has pinned a content, and otherwise the administrator.</summary>
    private string PickKeeper(Content content) =>
        _random.PickOrNull(_oracle.GetLedger(content).Standing.Select(wish => wish.Party).Intersect([Wish.Administrator, .. Owners]))
        ?? Wish.Administrator;

    private Task AddWholeAsync(string kind, Sending upload, PeerProcess? through = null) =>
        TryCallAsync(kind, upload.Content, call => AddWholeAsync(call, upload), through, isSimple: upload.Base is null);

    private async Task AddWholeAsync(UserCall call, Sending upload)
    {
        var content = call.Content;
        var isFirst = call.Ledger.IsUnused;
        call.Text = $"{upload.Party} adds {content} with {Describe(upload.Options)}";
        var earlier = upload.Base?.Root.Cid ?? default;
        await SendRootAsync(
            call, upload, new() { Options = upload.Options.ToModel(), Car = _random.OneIn(4), Base = earlier }, content.Blocks);
        if (isFirst && !call.IsOverlapped && call.Peer.Consensus.State.Find(content.Root.Cid) is { } pin)
            _oracle.SetSettledHolders(content, cluster.Machines.Where(each => each.Repo.Keeps(content) && !pin.IsRemoteFor(each.Id)));
    }

    /// <summary>Runs the command, and mostly runs it again if it was interrupted. Each request goes through any peer.</summary>
    private async Task AddDeltaAsync(Sending upload)
    {
        var cause = await TrySendDeltaAsync(upload);
        if (cause == ErrorCause.Unspecified && !_random.OneIn(3))
        {
            await cluster.Scheduler.DelayAsync(_random.Seconds(1, 10));
            cause = await TrySendDeltaAsync(upload);
        }

        if (cause is ErrorCause.CopyNotHealed or ErrorCause.TooFewCopies or ErrorCause.FullUploadNeeded or ErrorCause.BlocksMissing)
        {
            await AddWholeAsync("whole uploads after a delta", upload);
            await TryAsync($"{upload.Party} discards the pieces", upload.Content, async () =>
                await new Api.UploadService.UploadServiceClient(PickPeerOrThrow().Channel)
                    .DiscardPiecesAsync(new() { Upload = $"{upload.Content}" }, CreateHeaders(upload.Party)));
        }
    }

    /// <summary>Sends some new leaves as pieces, and the rest with the root. Returns the cause of a failure, or null.</summary>
    private async Task<ErrorCause?> TrySendDeltaAsync(Sending upload)
    {
        var content = upload.Content;
        var rest = new List<SimBlock> { upload.Content.Root };
        var parameters = new AddParameters
        {
            Options = upload.Options.ToModel(),
            Car = true,
            Delta = DeltaPart.Root,
            Base = upload.Base?.Root.Cid ?? default,
            UploadKey = $"{content}",

            // An older client names no run.
            Run = _random.OneIn(4) ? null : new() { Id = $"{_random.NextGuid()}" },
        };
        var run = cluster.Uploads.BeginRun(content);
        var error = await TryAsync($"{upload.Party} begins a delta", content, () => SendPiecesAsync(upload, parameters, rest));
        error ??= await TryCallAsync("deltas", content, call =>
        {
            call.Text = $"{upload.Party} adds {content} as {rest.Count} blocks on {upload.Base} with {Describe(upload.Options)}";
            if (upload.Base is { } earlier && earlier != content)
                _oracle.GetLedger(earlier).Successors.Add(content);
            return SendRootAsync(call, upload, parameters, rest);
        });
        cluster.Uploads.EndRun(run);
        return error?.GetCause();
    }

    private async Task SendPiecesAsync(Sending upload, AddParameters parameters, List<SimBlock> rest)
    {
        var content = upload.Content;
        var caller = CreateCaller(upload.Party);
        var known = await new SimGateway(PickPeerOrThrow(), caller).ListKnownBlocksAsync(parameters);
        if (known.Any(sources => sources.Any(source => source != upload.Base?.Cid)))
            cluster.Count("uploads continued");
        upload.OmittedBytes = content.Blocks.Where(block => known[block.Cid].SequenceEqual([upload.Base?.Cid])).Sum(block => block.Size);
        foreach (var leaf in content.Blocks[1..].Where(block => !known.Contains(block.Cid)))
        {
            if (_random.OneIn(2))
            {
                rest.Add(leaf);
                continue;
            }

            await new SimGateway(PickPeerOrThrow(), caller).AddAsync(parameters with { Delta = DeltaPart.Piece }, content, [leaf]);
            cluster.Note("pieces", $"{upload.Party} sends a piece of {content}", content);
            await cluster.Scheduler.DelayAsync(_random.Seconds(0, 2));
            if (_random.OneIn(4))
                throw new RpcException(new Status(StatusCode.Cancelled, "the client is killed"));
        }
    }

    /// <summary>Sends the request that commits a content, and checks its acknowledgement.</summary>
    private async Task SendRootAsync(UserCall call, Sending upload, AddParameters parameters, IEnumerable<SimBlock> blocks)
    {
        var (content, party, options) = upload;
        var unpin = Task.CompletedTask;
        Wish? wish = null;
        var gateway = new SimGateway(call.Peer, CreateCaller(party));
        gateway.Committed = pin => Record((Pin)pin);
        cluster.Uploads.Begin(content);
        try
        {
            await gateway.AddAsync(parameters, content, blocks);
            cluster.Deletions.OnUploaded(content, wish!);

            // An overlapping call may have removed the content or lowered its factor by now.
            if (!call.IsOverlapped)
                cluster.Uploads.CheckAcknowledged(call.Peer, content, gateway.HasSecondCopy ? 2 : GetMinCopies(options));
            else if (wish!.State == WishState.Standing)
                cluster.Uploads.CheckOverlapped(call.Peer, content);
        }
        finally
        {
            cluster.Deltas.OnAnswered(content);
            await unpin;
        }

        void Record(Pin pin)
        {
            cluster.Uploads.OnCommitted(call.Peer, content);
            cluster.Note("commits of uploads", $"{call.Text}, which {call.Peer.Machine} commits", content);
            if (call.Ledger.IsUnused && gateway.UsedBase is { } used && cluster.Deltas.IsPaidVersion(call.Peer.Machine, used))
                upload.SharedBytes = upload.OmittedBytes;
            else
                upload.SharedBytes = 0;
            wish = call.AddWish(party, GetMinCopies(options), ToRunTime(options.ExpireAt), ToRunTime(pin.Options.ExpireAt));
            call.Uploaded = wish;

            // An upload never weakens the claim that its sender has already.
            wish.MaxCopies = call.Ledger.GetWishes(party).Max(each => each.MaxCopies);
            if (party == Wish.Administrator && !call.KnowsAllCalls && call.Peer.Machine.IsMerging)
                call.Ledger.OnUploadedWhileMerging();

            // The worst moment to unpin a base is before the holders have pinned the root.
            if (parameters.Base.IsDefined && _random.OneIn(4))
                unpin = UnpinAsync(upload.Base!, party);
            else if (gateway.UsedBase is { } needed && !cluster.HasSite && call.KnowsAllCalls && _random.OneIn(2))
                unpin = UnpinBaseAsync(call, needed, party);
        }
    }

    /// <summary>Unpins a base through the peer that has just committed a delta on it, and so knows that the base is needed.</summary>
    private async Task UnpinBaseAsync(UserCall delta, Content needed, string party)
    {
        await TryCallAsync("unpins by CID", needed, SendAsync, through: delta.Peer);

        Task SendAsync(UserCall call)
        {
            if (call.KnowsAllCalls)
                cluster.Deltas.OnUnpinningBase(needed, delta.Content);
            return UnpinAsync(call, party);
        }
    }

    private PeerProcess PickPeerOrThrow() =>
        cluster.PickPeer() ?? throw new RpcException(new Status(StatusCode.Unavailable, "all peers are down"));

    /// <summary>Makes calls that change no wish, and returns their error, or null.</summary>
    private async Task<RpcException?> TryAsync(string text, Content? subject, Func<Task> make)
    {
        try
        {
            await make();
            return null;
        }
        catch (RpcException error)
        {
            cluster.Note("failed calls", $"{text}, and fails: {error.Status.Detail}", subject);
            cluster.Slowness.OnFailure(text, error, subject);
            return error;
        }
    }

    /// <summary>The arguments of one command that uploads a content.</summary>
    private sealed record Sending(Content Content, string Party, PinOptions Options)
    {
        public Content? Base { get; init; }

        /// <summary>The bytes that the last attempt has left out because the base has them.</summary>
        public long OmittedBytes { get; set; }

        /// <summary>The same bytes if the content is new and its base is a version of the site, and otherwise 0.</summary>
        public long SharedBytes { get; set; }
    }
}
