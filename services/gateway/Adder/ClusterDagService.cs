using System.Buffers;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Cluster.IpfsUploads;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using Libp2p;
using Microsoft.Extensions.Logging;
using AddedOutput = Cluster.Model.AddedOutput;
using PinOptions = Cluster.Model.PinOptions;

namespace Cluster.Gateway.Adder;

/// <summary>
/// Sends the blocks of an add to the allocated peers and pins the roots. The peers are allocated when the first block arrives.
/// </summary>
internal abstract class ClusterDagService(ServiceClients peer, AddParameters parameters, ILogger logger) : IBlockSink, IAsyncDisposable
{
    private ByteString _localPeer = ByteString.Empty;
    private PinsetMark? _pinset;
    private int _minCopies;
    private bool _isDraining;
    private BlockAllocateResponse _allocation = new();

    /// <summary>The roots that are known so far.</summary>
    public IReadOnlyList<Cid> Roots { get; set; } = [];

    /// <summary>Peers that currently receive the blocks, for the response.</summary>
    public IReadOnlyList<PeerId> AllocatedPeers { get; private set; } = [];

    /// <summary>Whether the finished add lacks the second copy that the factor -1 promises.</summary>
    public bool HasSingleCopy { get; private set; }

    /// <summary>The same peers in binary form.</summary>
    protected IReadOnlyList<ByteString> Allocations { get; private set; } = [];

    protected AddParameters Parameters => parameters;

    /// <summary>Whether only the contacted peer receives the blocks. One that is being drained must not have the only copy.</summary>
    protected bool IsLocal => parameters.Local && (parameters.NoPin || !_isDraining);

    /// <summary>The way to the base and the pieces of the upload.</summary>
    protected DeltaSources Sources => field ??= new(peer, logger);

    /// <summary>The peers that have most of the blocks already.</summary>
    protected IEnumerable<ByteString> PreferredPeers { get; set; } = [];

    /// <summary>Whether the upload names a base that the caller keeps, even a damaged one.</summary>
    protected bool HasBase { get; set; }

    /// <summary>The meter of a user with the role <c>pin</c>, once the peers are allocated.</summary>
    protected UploadMeter? Meter { get; private set; }

    /// <inheritdoc/>
    public abstract ValueTask WriteAsync(IpldBlock block, CancellationToken cancellationToken);

    /// <summary>Waits until the blocks are stored, and pins the DAG.</summary>
    public abstract ValueTask FinishAsync(CancellationToken cancellationToken);

    /// <inheritdoc/>
    public abstract ValueTask DisposeAsync();

    /// <summary>Allocates peers and opens streams to them.</summary>
    /// <param name="root">If it is defined and in the pinset, the blocks go to its peers.</param>
    /// <param name="cancellationToken">Cancels the streams too.</param>
    protected async ValueTask<BlockStreamer> AllocateAsync(Cid root, CancellationToken cancellationToken)
    {
        string? owner = CurrentCaller.Owner;
        // No request of the user would account for such blocks.
        if (owner is not null && (parameters.Shard || parameters.NoPin))
            throw new Status(StatusCode.PermissionDenied, $"{Denials.Forbidden}the role pin cannot add in shards or without a pin").ToException(ErrorCause.Forbidden);
        bool hasRule = Model.PlacementKeys.AreIn(parameters.Options.Metadata);
        if (hasRule && parameters.Shard)
            throw new AddException("content that is stored in shards cannot have a placement rule") { IsMistake = true };
        await GetLocalPeerIdAsync(cancellationToken);
        var request = new BlockAllocateRequest { Cid = root.ToByteString(), Options = parameters.Options.ToMessage() };
        request.Preferred.Add(PreferredPeers);
        (request.Local, request.Sharded) = (parameters.Local, parameters.Shard);
        // The contacted peer becomes a holder, so the rule must admit it.
        if (hasRule && parameters.Local && request.Options.UserAllocations.Count == 0) request.Options.UserAllocations.Add(_localPeer);
        request.Size = parameters.Shard ? (long)Math.Min((ulong)parameters.Length, parameters.Options.ShardSize) : parameters.Length;
        BlockAllocateResponse response = await peer.AllocateBlocksAsync(request, cancellationToken);
        // The base may be unpinned before the commit.
        if (response.BaseRule is { } rule) parameters = parameters with { Options = parameters.Options with { BaseRule = rule.ToModel() } };
        long maxBytes = response.HasRemainingBytes ? response.RemainingBytes : long.MaxValue;
        if (owner is not null) Meter = new UploadMeter(owner, maxBytes, peer.UploadedBytes) { FullQuota = response.FullQuota };
        List<ByteString> allocations = [.. response.Peers];
        (_isDraining, _minCopies, _allocation) = (response.Draining, response.ReplicationFactorMin, response);
        List<ByteString> destinations = IsLocal ? [_localPeer] : allocations;
        // Without a pin, a peer that was asked for would never get the blocks.
        if (!parameters.NoPin || (!IsLocal && _minCopies < 0))
            destinations = CollectionDetour.Choose(destinations, response, CreateGoal(IsLocal, isWhole: true).Required);
        // With local=true the contacted peer replaces the last allocated one, unless the user chose the peers.
        if (IsLocal && destinations[0] == _localPeer && allocations.Count > 0 && !allocations.Contains(_localPeer)
            && parameters.Options.UserAllocations is not { Count: > 0 })
        {
            allocations[^1] = _localPeer;
        }

        _pinset = response.Pinset;
        Allocations = allocations;
        AllocatedPeers = [.. allocations.Select(IdentifierMapper.ToPeerId)];
        return await OpenAsync(destinations, cancellationToken);
    }

    /// <summary>
    /// Opens a stream to the local IPFS daemon only or, during a drain or a collection and for a second copy, to the last allocated peers.
    /// </summary>
    protected async ValueTask<BlockStreamer> OpenLocalAsync(CancellationToken cancellationToken)
    {
        await GetLocalPeerIdAsync(cancellationToken);
        bool needsOthers = _isDraining || CreateGoal(IsLocal, isWhole: false).Candidates is not null;
        List<ByteString> destinations = CollectionDetour.Choose(needsOthers ? [.. Allocations] : [_localPeer], _allocation, required: 1);
        return await OpenAsync(destinations, cancellationToken);
    }

    /// <summary>Sends a copy of a block, because the importer reuses the memory.</summary>
    protected static ValueTask PutAsync(BlockStreamer destinations, IpldBlock block, CancellationToken cancellationToken)
    {
        IMemoryOwner<byte> copy = MemoryPool<byte>.Shared.Rent(block.Data.Length);
        block.Data.CopyTo(copy.Memory);
        return destinations.PutAsync(new SharedBlock(block.Cid, copy.Memory[..block.Data.Length], copy), cancellationToken);
    }

    /// <summary>Creates the pin of a part of this add.</summary>
    protected static Pin CreatePin(Cid cid, PinOptions options, PinType type, int depth, Cid reference, IReadOnlyList<ByteString> allocations) =>
        new() { Cid = cid.ToByteString(), Type = type, MaxDepth = depth, Reference = reference.ToByteString(), Options = options.ToMessage(), Allocations = { allocations } };

    /// <summary>Commits the pins of a finished upload, and waits for their copies.</summary>
    protected Task CommitAsync(BlockStreamer upload, IReadOnlyList<Pin> pins, bool isLocal, bool isWhole, CancellationToken cancellationToken)
    {
        var committer = new UploadCommitter(peer, upload, CreateGoal(isLocal, isWhole), GetSizes())
        {
            Sources = HasBase && isWhole ? new() : null,
        };
        return CommitAsync(committer, pins, cancellationToken);
    }

    /// <summary>Commits the pin of an upload that has a base or pieces, and waits for its copies.</summary>
    /// <param name="upload">The finished upload.</param>
    /// <param name="request">The pin, and what it builds on.</param>
    /// <param name="isAnchored">Whether the destinations have not pinned the root yet, because they received only a part.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    protected Task CommitAsync(BlockStreamer upload, CommitDeltaRequest request, bool isAnchored, CancellationToken cancellationToken)
    {
        var sources = new ConfirmUploadRequest { Upload = request.Upload, Base = request.Base, Run = request.Run };
        return CommitAsync(upload, request.Pin, sources, (_, token) => Sources.CommitAsync(request, token), isAnchored, cancellationToken);
    }

    /// <summary>Does the same with another way to write the pin.</summary>
    protected Task CommitAsync(
        BlockStreamer upload, Pin pin, ConfirmUploadRequest sources, Func<Pin, CancellationToken, Task> write, bool isAnchored,
        CancellationToken cancellationToken)
    {
        CopyGoal goal = CreateGoal(isLocal: false, isWhole: true);
        var committer = new UploadCommitter(peer, upload, goal with { CanWait = goal.CanWait || isAnchored }, [])
        {
            IsAnchored = isAnchored,
            Sources = sources,
            Write = write,
        };
        return CommitAsync(committer, [pin], cancellationToken);
    }

    /// <summary>Makes a root that has its copies the newest version of the caller's folder, if it is a directory with that name.</summary>
    protected Task RecordVersionAsync(Cid root, CancellationToken cancellationToken) =>
        (_allocation.IsNameUsed || parameters.Effect != AddEffect.Unspecified) && root.Codec == Multicodec.DagPb
            ? new Folders.FolderCalls(peer).RecordAddAsync(
                new() { Name = parameters.Options.Name, Root = root.ToByteString(), Effect = parameters.Effect }, cancellationToken)
            : Task.CompletedTask;

    private async Task CommitAsync(UploadCommitter committer, IReadOnlyList<Pin> pins, CancellationToken cancellationToken)
    {
        await committer.CommitAsync(pins, cancellationToken);
        HasSingleCopy |= committer.HasSingleCopy;
    }

    private CopyGoal CreateGoal(bool isLocal, bool isWhole) =>
        CopyGoal.Create(_minCopies, isLocal, isWhole, peer.AddRequiresMinimum, _allocation.SecondCopy);

    private Dictionary<Cid, long> GetSizes() =>
        Meter is { } meter ? Roots.Index().DistinctBy(root => root.Item).ToDictionary(root => root.Item, root => meter.GetSize(root.Index)) : [];

    private ValueTask<BlockStreamer> OpenAsync(List<ByteString> peers, CancellationToken cancellationToken)
    {
        // Without a pin, no peer would fetch what it has missed.
        CopyGoal goal = parameters.NoPin ? new(peers.Count, CanWait: false) : CreateGoal(IsLocal, isWhole: true);
        var route = new UploadRoute(_localPeer, _pinset, peers, goal.Required)
        {
            ProgressId = parameters.ProgressId,
            Candidates = goal.Candidates,
        };
        return BlockStreamer.OpenAsync(peer, route, logger, cancellationToken);
    }

    private async ValueTask GetLocalPeerIdAsync(CancellationToken cancellationToken)
    {
        if (_localPeer.IsEmpty) _localPeer = await peer.GetLocalPeerIdAsync(cancellationToken);
    }
}

/// <summary>Pins each root with its whole DAG.</summary>
internal sealed class SingleDagService(ServiceClients peer, AddParameters parameters, ILogger logger) : ClusterDagService(peer, parameters, logger), IBlockOwnerSink
{
    // The DAG of files is made here, and is whole. Its blocks are noted only to compare them with a base.
    private readonly DagCompleteness? _completeness = parameters is { Car: true, NoPin: false } or { Base.IsDefined: true } ? new() : null;
    private ByteString _base = ByteString.Empty;
    private BlockStreamer? _destinations;

    /// <summary>The names of the roots whose pins do not get the name in the options.</summary>
    public Dictionary<Cid, string> Names { get; } = [];

    // The root of a file is known after its blocks, that of a CAR file before them.
    private int CurrentRoot => Parameters.Car ? 0 : Roots.Count;

    // The parts of a DAG must meet on the same peers, unless the user chooses others.
    private Cid KnownRoot => Roots is [var root] && Parameters.Options.UserAllocations is not { Count: > 0 } ? root : default;

    public override async ValueTask WriteAsync(IpldBlock block, CancellationToken cancellationToken)
    {
        ThrowIfTooManyRoots();
        _completeness?.Add(block);
        _destinations ??= await BeginAsync(cancellationToken);
        Meter?.Add(CurrentRoot, block.Data.Length);
        await PutAsync(_destinations, block, cancellationToken);
    }

    public async ValueTask WriteAsync(IpldBlock block, IMemoryOwner<byte> memory, CancellationToken cancellationToken)
    {
        var shared = new SharedBlock(block.Cid, block.Data, memory);
        try
        {
            _completeness?.Add(block);
            _destinations ??= await BeginAsync(cancellationToken);
            Meter?.Add(CurrentRoot, block.Data.Length);
        }
        catch
        {
            shared.Release();
            throw;
        }

        await _destinations.PutAsync(shared, cancellationToken);
    }

    public override async ValueTask FinishAsync(CancellationToken cancellationToken)
    {
        ThrowIfTooManyRoots();
        _destinations ??= await BeginAsync(cancellationToken);
        if (Parameters.NoPin)
        {
            await _destinations.FinishAsync([Roots[^1]], UploadPinning.Unspecified, cancellationToken);
            _destinations.MarkCommitted();
            return;
        }

        Cid[] roots = [.. Roots.Distinct()];
        bool isWhole = !Parameters.Car || _completeness!.IsWhole(roots);
        // Any number of parts could be kept for one request.
        if (!isWhole && Meter is { IsLimited: true })
            throw new AddException("with a quota of bytes, a CAR file must hold a whole DAG of dag-pb, dag-cbor or raw blocks") { IsMistake = true };
        CommitDeltaRequest? delta = isWhole && roots.Length == 1 ? await CompareWithBaseAsync(cancellationToken) : null;
        await _destinations.FinishAsync(roots, isWhole ? UploadPinning.Roots : UploadPinning.Blocks, cancellationToken);
        Pin[] pins = [.. roots.Select(root => CreatePin(root, GetOptions(root), PinType.Data, -1, default, Allocations))];
        Meter?.Release();
        delta?.Pin = pins[0];
        await (delta is null
            ? CommitAsync(_destinations, pins, IsLocal, isWhole, cancellationToken)
            : CommitAsync(_destinations, delta, isAnchored: false, cancellationToken));
        if (isWhole && roots is [var only])
            await RecordVersionAsync(only, cancellationToken);
    }

    public override ValueTask DisposeAsync()
    {
        Meter?.Release();
        return _destinations?.DisposeAsync() ?? ValueTask.CompletedTask;
    }

    private async ValueTask<BlockStreamer> BeginAsync(CancellationToken cancellationToken)
    {
        if (Parameters.Base.IsDefined && await Sources.FindBaseAsync(Parameters.Base, cancellationToken) is { } plan)
            (HasBase, _base, PreferredPeers) = (true, plan.Base, plan.PreferredPeers);
        return await AllocateAsync(KnownRoot, cancellationToken);
    }

    /// <summary>Counts the received bytes that the base has too, which a site's owner does not pay twice; null without a base.</summary>
    private async Task<CommitDeltaRequest?> CompareWithBaseAsync(CancellationToken cancellationToken)
    {
        if (_base.IsEmpty || _completeness!.IsUnknown)
            return null;
        long size = _completeness.NewBytes;
        await foreach (Cid[] page in Sources.ListAsync(_base, isPiece: false, cancellationToken))
            Array.ForEach(page, cid => _completeness.Supply(cid));
        return new CommitDeltaRequest { Base = _base, Size = size, ResentBytes = size - _completeness.NewBytes };
    }

    private PinOptions GetOptions(Cid root) =>
        Names.TryGetValue(root, out string? name) ? Parameters.Options with { Name = name } : Parameters.Options;

    private void ThrowIfTooManyRoots()
    {
        if (Roots.Count > UploadClaims.MaxRoots && !Parameters.NoPin)
            throw new AddException($"an upload can pin at most {UploadClaims.MaxRoots} top-level files: split it, or use wrap-with-directory=true") { IsMistake = true };
    }
}

/// <summary>Splits the DAG into shards, which are allocated separately.</summary>
internal sealed class ShardingDagService : ClusterDagService, IShardStore
{
    // The root of a sharded DAG and its cluster DAG are pinned without their children.
    private const int NoDepth = 0;

    private readonly IAddOutput _output;
    private readonly ShardingSink _sharding;
    private readonly ShardJournal _journal;
    private BlockStreamer? _destinations;
    private bool _hasRoot;

    public ShardingDagService(ServiceClients peer, AddParameters parameters, IAddOutput output, ILogger logger)
        : base(peer, parameters, logger)
    {
        _output = output;
        _sharding = new ShardingSink(parameters.Options.ShardSize, this) { LinksAsRaw = true };
        _journal = new ShardJournal(peer, logger);
    }

    public override ValueTask WriteAsync(IpldBlock block, CancellationToken cancellationToken) => _sharding.WriteAsync(block, cancellationToken);

    public async ValueTask BeginShardAsync(int index, CancellationToken cancellationToken) =>
        _destinations = await AllocateAsync(default, cancellationToken);

    ValueTask IShardStore.WriteAsync(IpldBlock block, CancellationToken cancellationToken) => PutAsync(_destinations!, block, cancellationToken);

    public async ValueTask EndShardAsync(Shard shard, CancellationToken cancellationToken)
    {
        _destinations!.Kind = UploadKind.Shard;
        // The blocks of a shard link those of others.
        await _destinations.FinishAsync([shard.Root], UploadPinning.Blocks, cancellationToken);
        PinOptions options = Parameters.Options with { Name = $"{Parameters.Options.Name}-shard-{shard.Index}", ShardSize = shard.Size };
        Pin pin = CreatePin(shard.Root, options, PinType.Shard, shard.Depth, shard.Previous, Allocations);
        await _journal.AddAsync(shard.Root, cancellationToken);
        await CommitAsync(_destinations, [pin], IsLocal, isWhole: false, cancellationToken);
        await _destinations.DisposeAsync();
        _destinations = null;
        await _output.WriteAsync(new AddedOutput { Name = $"shard-{shard.Index}", Cid = shard.Root, Size = shard.Size, Allocations = AllocatedPeers }, cancellationToken);
    }

    public override async ValueTask FinishAsync(CancellationToken cancellationToken)
    {
        ClusterDag dag = await _sharding.FinishAsync(cancellationToken);
        _destinations = await OpenLocalAsync(cancellationToken);
        foreach (IpldBlock block in dag.Blocks) await PutAsync(_destinations, block, cancellationToken);
        // The pin of the cluster DAG is direct, so the lower blocks of a long list need pins of their own.
        Cid[] pages = [.. dag.Blocks.Skip(1).Select(page => Model.ShardParts.GetPagePin(page.Cid))];
        _destinations.Kind = UploadKind.Shard;
        await _destinations.FinishAsync([.. pages, dag.Root], UploadPinning.Blocks, cancellationToken);

        string name = $"{Parameters.Options.Name}-clusterDAG";
        await _output.WriteAsync(new AddedOutput { Name = name, Cid = dag.Root, Size = dag.Size }, cancellationToken);
        PinOptions options = Parameters.Options with { Mode = Model.PinMode.Direct };
        PinOptions onAllPeers = options with { Name = name, Replication = new Model.ReplicationFactors(-1, -1) };
        // The shards hold all top-level files. They have one meta pin, because unpinning it removes them.
        Cid root = Roots[^1];
        Pin[] pins =
        [
            .. pages.Select((page, i) => CreatePin(page, Model.ShardParts.GetPageOptions(options.Name, i), PinType.Shard, 1, default, [])),
            CreatePin(dag.Root, onAllPeers, PinType.ClusterDag, NoDepth, root, []),
            CreatePin(root, options, PinType.Meta, NoDepth, dag.Root, []),
        ];
        await _journal.ThrowIfIncompleteAsync(cancellationToken);
        foreach (Cid part in pages.Append(dag.Root)) await _journal.AddAsync(part, cancellationToken);
        foreach (Pin pin in pins) await CommitAsync(_destinations, [pin], isLocal: true, isWhole: false, cancellationToken);
        _hasRoot = true;
        await _journal.ThrowIfIncompleteAsync(cancellationToken);
    }

    public override async ValueTask DisposeAsync()
    {
        if (_destinations is not null) await _destinations.DisposeAsync();
        if (!_hasRoot) await _journal.RollBackAsync();
    }
}
