using Cluster.Consensus.Commits;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Adder;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Folders;
using Cluster.Gateway.PublicApi.Backup;
using Cluster.Gateway.PublicApi.Uploads;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Ipld;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>
/// Runs one request through the adder of the real gateway, which decides when an upload or a restore is acknowledged. Only HTTP and the
/// cutting of files into blocks are left out.
/// </summary>
/// <remarks>A request fails with <c>UNKNOWN</c> if the outcome of its commit is unknown, and otherwise as a rejection.</remarks>
internal sealed class SimGateway : Interceptor, IBatchedClusterClient, IAddOutput
{
    private readonly PeerProcess _process;
    private readonly SimCluster _cluster;
    private readonly Caller? _caller;
    private readonly ServiceClients _clients;
    private readonly FolderChanger _folders;
    private readonly ResumableUploads _resumables;
    private bool _isCommitOpen;
    private SecondCopy? _secondCopy;

    public SimGateway(PeerProcess process, Caller? caller)
    {
        _process = process;
        _cluster = process.Machine.Cluster;
        _caller = caller;
        var channel = process.CreateGatewayChannel().Intercept(this);
        _clients = new(_ => channel, _ => channel, this, process.Clock, Logger)
        {
            CreateId = _cluster.Random.NextGuid,
            OpenUploads = process.Connector.OpenUploads,
        };
        _folders = new(_clients, Logger);
        _resumables = new(_clients, new(_clients, Logger), Logger, process.Killed);
    }

    private SimLogger Logger => new(_process);

    /// <summary>The options of a restore with the factor -1.</summary>
    public static Api.RestoreOptions OnAllPeers => new() { MinCopies = -1, MaxCopies = -1 };

    /// <summary>Is called with the response to the commit, which stands even if the request then lacks its copies.</summary>
    public Action<IMessage>? Committed { get; set; }

    /// <summary>Changes the pinset as if between the write of an upload and the reading of its record, which are one call.</summary>
    public Action? AfterWrite { get; init; }

    /// <summary>Runs between the last block of an upload and its commit.</summary>
    public Func<Task>? BeforeFinish { get; set; }

    /// <summary>Returns the task after which a request to consensus is sent; null to send it at once.</summary>
    public Func<object, Task?>? Delay { get; set; }

    /// <summary>The base on whose blocks the committed delta relies; null if there is none.</summary>
    public Content? UsedBase { get; private set; }

    /// <summary>Whether the last add was promised a second copy, and was acknowledged without a warning.</summary>
    public bool HasSecondCopy { get; private set; }

    /// <summary>Sends blocks as a file, a piece or a delta, and returns when the gateway acknowledges them.</summary>
    public Task AddAsync(AddParameters parameters, Content content, IEnumerable<SimBlock> blocks) => RunAsync(async cancellationToken =>
    {
        // The parser of the query does this for a real request.
        if (_cluster.BrokenFeature != BrokenFeature.DeltasDropRules)
            parameters = parameters with { Options = parameters.Options with { Base = parameters.Base } };
        var owner = _caller is { Role: Role.Pin } ? _caller.User : null;
        var checkRule = _cluster.Rules.WatchUpload(_process.Machine, content, parameters.Base, owner);
        Committed += _ => checkRule();
        await using IBlockProducer session = parameters.Delta switch
        {
            DeltaPart.Root => new DeltaProducer(_clients, parameters, Logger),
            DeltaPart.Piece => new PieceProducer(_clients, parameters, Logger),
            _ => new DagProducer(_clients, parameters, Logger),
        };

        // A CAR file names its root first, but the root of a file is known only at its end.
        session.Roots = parameters.Car ? [content.Root.Cid] : [];
        foreach (var block in blocks)
            await session.WriteAsync(new IpldBlock(block.Cid, block.Bytes.Memory, 0), cancellationToken);
        session.Roots = [content.Root.Cid];
        if (BeforeFinish is not null)
            await BeforeFinish();
        await session.FinishAsync(cancellationToken);
        HasSecondCopy = _secondCopy is not null && _clients.AddRequiresMinimum && !parameters.Local && !session.Session.HasSingleCopy;
        return true;
    });

    /// <summary>Sends a file in shards, and returns when the gateway acknowledges its root.</summary>
    public Task AddShardedAsync(Model.PinOptions options, ShardedFile file) => RunAsync(async cancellationToken =>
    {
        // All leaves have the same length, and each fills a shard.
        var shardSize = (ulong)file.Shards[0].Leaf.Bytes.Length + 1;
        var parameters = new AddParameters { Options = options with { ShardSize = shardSize }, Shard = true };
        await using var producer = new ShardProducer(_clients, parameters, this, Logger) { Roots = [file.Root.Root.Cid] };
        foreach (var leaf in file.Shards.Select(static shard => shard.Leaf))
            await producer.WriteAsync(new IpldBlock(leaf.Cid, leaf.Bytes.Memory, 0), cancellationToken);
        await producer.FinishAsync(cancellationToken);
        return true;
    });

    ValueTask IAddOutput.WriteAsync(Model.AddedOutput added, CancellationToken cancellationToken)
    {
        _cluster.Trace($"{_process.Machine} reports {added.Name} as added");
        return ValueTask.CompletedTask;
    }

    /// <summary>Returns each block that a delta may leave out, with the base or the piece that has it.</summary>
    public Task<ILookup<Cid, ByteString>> ListKnownBlocksAsync(AddParameters parameters) => RunAsync(async cancellationToken =>
    {
        var sources = new DeltaSources(_clients, Logger);
        var request = new PlanDeltaRequest { Base = parameters.Base.ToByteString(), Upload = parameters.UploadKey, Run = parameters.Run };
        var plan = await sources.PlanAsync(request, cancellationToken);
        var pages = await sources.ListAsync(plan, cancellationToken).ToListAsync(cancellationToken);
        return pages.SelectMany(page => page.Blocks, (page, cid) => (page.Source, cid)).ToLookup(each => each.cid, each => each.Source);
    });

    /// <summary>Changes a folder. Concurrent calls of one instance may share a version.</summary>
    public Task<Api.ChangeFolderResponse> ChangeFolderAsync(Api.ChangeFolderRequest request) =>
        RunAsync(cancellationToken => _folders.ChangeAsync(request, cancellationToken));

    public Task<Api.MergeFolderResponse> MergeFolderAsync(Api.MergeFolderRequest request) =>
        RunAsync(token => FolderInput.RunAsync(() => new FolderMerger(_clients, request, Logger).MergeAsync(token)));

    public Task<Api.ResumableUpload> CreateResumableAsync(Api.CreateResumableUploadRequest request) =>
        RunUploadAsync(cancellationToken => _resumables.CreateAsync(request, tusMetadata: "", cancellationToken));

    /// <summary>Asks for the offset of a resumable upload, as a client does after a break, and sends some bytes from there.</summary>
    public Task<Api.ResumableUpload> ContinueResumableAsync(string id, ReadOnlyMemory<byte> file, int maxBytes) =>
        RunUploadAsync(async cancellationToken =>
        {
            var offset = (int)(await _resumables.GetAsync(id, cancellationToken)).Upload.Offset;
            var part = file.Slice(offset, Math.Min(maxBytes, file.Length - offset));
            var body = new UploadBody(offset, part.Length, AsyncEnumerable.Repeat(part, 1), static () => { }, CancellationToken.None);
            return await _resumables.AppendAsync(id, body, cancellationToken);
        });

    /// <summary>Restores a saved pin with its blocks. A failure is thrown.</summary>
    public Task<Api.RestoreResult> RestoreAsync(Api.RestoreContentRequest request, Api.RestoreOptions? options = null) =>
        RunAsync(async cancellationToken =>
        {
            var upload = new PinUpload(_clients, new(_clients.Consensus), options ?? new(), request.Lines, Logger);
            await upload.AddAsync(request, cancellationToken);
            var result = await upload.FinishAsync(cancellationToken);
            return result.Outcome == Api.RestoreOutcome.Failed ? throw new AddException(result.Reason) : result;
        });

    /// <summary>Sends a call without batching, because the product's client reconnects its stream in real time.</summary>
    public async ValueTask<CallResult> CallAsync(Call call, CancellationToken cancellationToken)
    {
        // The gateway counts the few real bytes of a block, but most runs pretend that it is large.
        if (call.Commit is { Size: > 0 } upload)
            upload.Size = _cluster.FindContent(upload.Pin.Cid).Bytes;
        var client = _clients.Cluster;
        var options = new CallOptions(cancellationToken: cancellationToken);
        return call.CallCase switch
        {
            Call.CallOneofCase.BlockAllocate =>
                new() { BlockAllocate = Note(await client.BlockAllocateAsync(call.BlockAllocate, options)) },
            Call.CallOneofCase.Commit =>
                new() { Commit = await new CommitService.CommitServiceClient(_clients.Consensus).CommitAsync(call.Commit, options) },
            Call.CallOneofCase.Allocation => new() { Pin = await client.AllocationAsync(call.Allocation, options) },
            Call.CallOneofCase.Unpin => new() { Pin = await client.UnpinAsync(call.Unpin, options) },
            Call.CallOneofCase.Status => new() { Status = await client.StatusAsync(call.Status, options) },
            _ => throw new NotSupportedException($"the simulated gateway does not send {call.CallCase}"),
        };

        BlockAllocateResponse Note(BlockAllocateResponse allocation)
        {
            _secondCopy = allocation.SecondCopy;
            return allocation;
        }
    }

    public override AsyncUnaryCall<TOut> AsyncUnaryCall<TIn, TOut>(
        TIn request, ClientInterceptorContext<TIn, TOut> context, AsyncUnaryCallContinuation<TIn, TOut> continuation)
    {
        if (request is CommitRequest { Delta: { Base.IsEmpty: false, HasResentBytes: false } delta } commit)
            UsedBase = delta.Base == commit.Pin.Cid ? UsedBase : _cluster.FindContent(delta.Base);
        if (Delay?.Invoke(request) is { } delay)
            return new(SendAfterAsync(delay), Task.FromResult(Metadata.Empty), static () => default, static () => [], static () => { });
        var call = continuation(request, context);
        return request is CommitRequest { Piece: null, Version: null } watched
            ? new(WatchCommitAsync(watched, call.ResponseAsync), call.ResponseHeadersAsync, call.GetStatus, call.GetTrailers, call.Dispose)
            : call;

        async Task<TOut> SendAfterAsync(Task waiting)
        {
            await waiting;
            return await continuation(request, context);
        }
    }

    private async Task<T> WatchCommitAsync<T>(CommitRequest request, Task<T> commit)
    {
        _isCommitOpen = true;
        try
        {
            var response = await commit;
            var result = (CommitResponse)(object)response!;
            if (AfterWrite is not null)
            {
                AfterWrite();
                _process.Get<UploadConfirmer>().Review(new(request, requiresMinimum: true), result);
            }

            if (result.UnreachableCopies == 0)
                Committed?.Invoke((IMessage?)result.Restored ?? result.Pin);
            if (_cluster.BrokenFeature == BrokenFeature.UploadsKeepOldHolders)
                result.Wait = null;
            _isCommitOpen = false;
            return response;
        }
        catch (RpcException error) when (Users.IsRejection(error))
        {
            _isCommitOpen = false;
            throw;
        }
    }

    private async Task<T> RunUploadAsync<T>(Func<CancellationToken, Task<T>> handle)
    {
        using var open = _clients.OpenUploads.BeginRequest(_process.Clock);
        return await RunAsync(handle);
    }

    private async Task<T> RunAsync<T>(Func<CancellationToken, Task<T>> handle)
    {
        CurrentCaller.Value = _caller;
        try
        {
            return await handle(_process.Killed).WaitAsync(_process.Killed);
        }
        catch (Exception error) when (error is AddException or RpcException || !_process.IsAlive)
        {
            var text = error is RpcException failure ? failure.Status.Detail : error.Message;
            throw new Status(_isCommitOpen ? StatusCode.Unknown : StatusCode.FailedPrecondition, text).ToException(error.GetCause());
        }
    }
}
