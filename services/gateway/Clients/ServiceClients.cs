using System.Collections.Concurrent;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Content.Holders;
using Cluster.Hosting;
using Cluster.Hosting.Clients;
using Cluster.Hosting.PublicApi;
using Cluster.Hosting.Workers;
using Cluster.IpfsUploads;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Libp2p.Transfers;
using Microsoft.Extensions.Logging;
using Retries;
using Monitor = Cluster.Contracts.V1.Monitor;

namespace Cluster.Gateway.Clients;

/// <summary>
/// Clients of the other services. All calls have a limit, and wait while a service restarts. A call that the restart has interrupted
/// is sent again only if it is one of the <see cref="IdempotentMethods"/>. All calls carry the <see cref="CurrentCaller"/>.
/// </summary>
public sealed class ServiceClients
{
    /// <summary>Deadline of a call including retries. Status calls wait up to 15 s for other peers.</summary>
    public static readonly TimeSpan CallDeadline = ApiTimeout.Call.ToTimeSpan();

    /// <summary>Deadline of a call that may read the whole pinset. Peers of v1.1.6 list all their pins for a count.</summary>
    public static readonly TimeSpan CountDeadline = ApiTimeout.Count.ToTimeSpan();

    /// <summary>Deadline of a garbage collection, which processes complete repositories.</summary>
    public static readonly TimeSpan CollectionDeadline = TimeSpan.FromHours(24);

    private static readonly Backoff RetryDelays = new(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(500));

    private readonly IBatchedClusterClient _calls;
    private readonly FileService.FileServiceClient _bulkFiles;
    private readonly TimeProvider _timeProvider;
    private readonly ILogger _logger;
    private readonly Lazy<HolderFinder> _holders;
    private ByteString? _localPeerId;
    private bool _hasWideDownload;

    /// <summary>Creates the clients.</summary>
    public ServiceClients(ServiceChannels channels, IBatchedClusterClient calls, TimeProvider timeProvider, ILogger logger)
        : this(channels.For, channels.ForBulk, calls, timeProvider, logger)
    {
    }

    /// <summary>Creates the clients on any transport, such as that of the simulated cluster.</summary>
    internal ServiceClients(
        Func<ServiceName, CallInvoker> channels, Func<ServiceName, CallInvoker> bulkChannels, IBatchedClusterClient calls,
        TimeProvider timeProvider, ILogger logger)
    {
        Consensus = WithCaller(channels, ServiceName.Consensus);
        Cluster = new(WithCaller(channels, ServiceName.Consensus));
        PinningService = new(WithCaller(channels, ServiceName.Consensus));
        Search = new(WithCaller(channels, ServiceName.Consensus));
        Files = new(WithCaller(channels, ServiceName.Connector));
        _bulkFiles = new(WithCaller(bulkChannels, ServiceName.Connector));
        StoredBlocks = new(channels(ServiceName.Connector));
        Monitor = new(WithCaller(channels, ServiceName.Monitor));
        RemovedPins = new(WithCaller(channels, ServiceName.Consensus));
        Events = new(WithCaller(channels, ServiceName.Consensus));
        Routing = new(WithCaller(channels, ServiceName.Consensus));
        Access = new(WithCaller(channels, ServiceName.Consensus));
        Signing = new(WithCaller(channels, ServiceName.Consensus));
        Connector = new(WithCaller(channels, ServiceName.Connector));
        Network = new(WithCaller(channels, ServiceName.Consensus));
        ConsensusLiveness = ServiceLiveness.Create(channels(ServiceName.Consensus), timeProvider);
        ConnectorLiveness = ServiceLiveness.Create(channels(ServiceName.Connector), timeProvider);
        _holders = new(() => new(channels(ServiceName.Consensus), bulkChannels(ServiceName.Consensus), timeProvider, logger));
        RunningUploads = new(timeProvider);
        _calls = calls;
        _timeProvider = timeProvider;
        _logger = logger;
    }

    /// <summary>The uploads that may still be committed.</summary>
    internal Adder.OpenUploadList OpenUploads { get; init; } = new();

    /// <summary>The uploads whose blocks are being sent.</summary>
    internal Adder.RunningUploads RunningUploads { get; init; }

    /// <summary>Sends a call of any contract to the consensus service.</summary>
    public CallInvoker Consensus { get; }

    /// <summary>Client of the consensus service.</summary>
    public Contracts.V1.Cluster.ClusterClient Cluster { get; }

    /// <summary>Client for the requests of the Pinning Service API, which consensus keeps.</summary>
    public Contracts.V1.PinningService.PinningServiceClient PinningService { get; }

    /// <summary>Client for the progress of unpins.</summary>
    public SearchService.SearchServiceClient Search { get; }

    /// <summary>Client for listing and describing content.</summary>
    public FileService.FileServiceClient Files { get; }

    /// <summary>The blocks of the local IPFS daemon.</summary>
    public StoredBlockService.StoredBlockServiceClient StoredBlocks { get; }

    /// <summary>Client for removed pins.</summary>
    public Contracts.Api.V1.RemovedPinService.RemovedPinServiceClient RemovedPins { get; }

    /// <summary>Client of the monitor service.</summary>
    public Monitor.MonitorClient Monitor { get; }

    /// <summary>Client for the events that consensus keeps.</summary>
    public Contracts.Api.V1.EventService.EventServiceClient Events { get; }

    /// <summary>Client for the providers of pins and the records of names.</summary>
    public RoutingService.RoutingServiceClient Routing { get; }

    /// <summary>Client for the keys that the APIs accept.</summary>
    public AccessService.AccessServiceClient Access { get; }

    /// <summary>Client for the signatures of upload URLs.</summary>
    public SigningService.SigningServiceClient Signing { get; }

    /// <summary>Client of the connector service, for the local IPFS daemon.</summary>
    public Connector.ConnectorClient Connector { get; }

    /// <summary>Client for calls to other peers.</summary>
    public PeerNetwork.PeerNetworkClient Network { get; }

    /// <summary>The signs of life of the consensus service, for a <see cref="TransferWatch"/>.</summary>
    public ILiveness ConsensusLiveness { get; }

    /// <summary>The signs of life of the connector service.</summary>
    public ILiveness ConnectorLiveness { get; }

    /// <summary>The way to the peers that hold pinned content.</summary>
    internal HolderFinder Holders => _holders.Value;

    /// <summary>The local IPFS daemon without the connector between, for the blocks of adds; null if its address is invalid.</summary>
    public LocalIpfsDaemon? LocalIpfs { get; init; }

    /// <summary>The setting <c>replicas.add_requires_minimum</c>.</summary>
    public bool AddRequiresMinimum { get; init; } = new Model.Configuration.ReplicasSection().AddRequiresMinimum;

    /// <summary>The bytes of the running uploads of users with the role <c>pin</c>.</summary>
    internal ConcurrentDictionary<string, long> UploadedBytes { get; } = new();

    /// <summary>Creates the random IDs that end up in the pinset.</summary>
    internal Func<Guid> CreateId { get; init; } = Guid.NewGuid;

    /// <summary>Source of the current time.</summary>
    public TimeProvider Time => _timeProvider;

    /// <summary>Returns the ID of the local peer. It never changes, so it is requested only once.</summary>
    public async ValueTask<ByteString> GetLocalPeerIdAsync(CancellationToken cancellationToken)
    {
        _localPeerId ??= (await UnaryAsync("Id", o => Cluster.IdAsync(new IdRequest(), o), CallDeadline, cancellationToken)).Id;
        return _localPeerId;
    }

    /// <summary>Returns the peers that receive the blocks of an upload.</summary>
    public async ValueTask<BlockAllocateResponse> AllocateBlocksAsync(BlockAllocateRequest request, CancellationToken cancellationToken)
    {
        return (await CallAsync(new Call { BlockAllocate = request }, cancellationToken)).BlockAllocate;
    }

    /// <summary>Sends a frequent call, in one message with others.</summary>
    public async ValueTask<CallResult> CallAsync(Call call, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(call);
        call.Caller = CurrentCaller.Value;
        using var timeout = new Deadline(CallDeadline, _timeProvider, cancellationToken);
        long started = _timeProvider.GetTimestamp();
        TimeSpan delay = RetryDelays.First;
        while (true)
        {
            try
            {
                CallResult result = await _calls.CallAsync(call, timeout.Token);
                if (result.ResultCase == CallResult.ResultOneofCase.Error)
                    throw result.Error.ToException();
                return result;
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                throw ServiceErrors.DeadlineExceeded(call.CallCase.ToString(), CallDeadline);
            }
            catch (RpcException error) when (IsConnectionError(error) && _timeProvider.GetElapsedTime(started) < CallDeadline)
            {
                delay = await DelayRetryAsync(call.CallCase.ToString(), error, delay, cancellationToken);
            }
        }
    }

    /// <summary>Sends a call and retries it if the connection fails. The deadline may be infinite if the caller has a watch.</summary>
    public async Task<T> UnaryAsync<T>(string name, Func<CallOptions, AsyncUnaryCall<T>> send, TimeSpan deadline, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(send);
        DateTime expiry = GetExpiry(deadline);
        long started = _timeProvider.GetTimestamp();
        TimeSpan delay = RetryDelays.First;
        while (true)
        {
            try
            {
                using AsyncUnaryCall<T> call = send(new CallOptions(deadline: expiry, cancellationToken: cancellationToken));
                return await call.ResponseAsync;
            }
            catch (RpcException error) when (IsOwnDeadline(error))
            {
                throw ServiceErrors.DeadlineExceeded(name, deadline);
            }
            catch (RpcException error) when (IsConnectionError(error) && _timeProvider.GetElapsedTime(started) < CallDeadline)
            {
                delay = await DelayRetryAsync(name, error, delay, cancellationToken);
            }
        }
    }

    /// <summary>Sends a call that may take any time, for as long as the consensus service answers. That judges its progress.</summary>
    public Task<T> WhileConsensusAnswersAsync<T>(
        string name, Func<CallOptions, AsyncUnaryCall<T>> send, CancellationToken cancellationToken) =>
        ConsensusLiveness.WatchAsync(
            "consensus", token => UnaryAsync(name, send, Timeout.InfiniteTimeSpan, token), Time, cancellationToken);

    /// <summary>Opens a stream of any length as <see cref="OpenAsync"/> does. Only a <see cref="StandstillLimit"/> ends it.</summary>
    public Task<(AsyncServerStreamingCall<T> Call, bool HasMessage)> OpenListAsync<T>(
        string name, Func<CallOptions, AsyncServerStreamingCall<T>> open, CancellationToken cancellationToken) =>
        OpenAsync(name, _ => StandstillLimit.Open(name, open, Time, cancellationToken), Timeout.InfiniteTimeSpan, cancellationToken);

    /// <summary>Opens a stream and waits for its first message. Until then, connection errors are retried.</summary>
    /// <returns>The stream, positioned on its first message, and whether there is one.</returns>
    public async Task<(AsyncServerStreamingCall<T> Call, bool HasMessage)> OpenAsync<T>(
        string name, Func<CallOptions, AsyncServerStreamingCall<T>> open, TimeSpan deadline, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(open);
        DateTime expiry = GetExpiry(deadline);
        long started = _timeProvider.GetTimestamp();
        TimeSpan delay = RetryDelays.First;
        while (true)
        {
            AsyncServerStreamingCall<T> call = open(new CallOptions(deadline: expiry, cancellationToken: cancellationToken));
            try
            {
                return (call, await call.ResponseStream.MoveNext(cancellationToken));
            }
            catch (RpcException error) when (IsOwnDeadline(error))
            {
                call.Dispose();
                throw ServiceErrors.DeadlineExceeded(name, deadline);
            }
            catch (RpcException error) when (IsConnectionError(error) && _timeProvider.GetElapsedTime(started) < CallDeadline)
            {
                call.Dispose();
                delay = await DelayRetryAsync(name, error, delay, cancellationToken);
            }
            catch
            {
                call.Dispose();
                throw;
            }
        }
    }

    /// <summary>
    /// Whether the service could not be reached, in contrast to an error that it returned. Only connection errors have a cause.
    /// </summary>
    public static bool IsConnectionError(RpcException error) => ServiceErrors.IsConnectionError(error);

    /// <summary>
    /// Starts to read a file of the local IPFS daemon. A long read uses the connection whose streams buffer little, because a slow client
    /// fills its buffer. A short one uses the ordinary connection, where it does not queue behind the data of all downloads.
    /// </summary>
    internal AsyncServerStreamingCall<ReadFileResponse> ReadFile(ReadFileRequest request, CallOptions options)
    {
        if (request.Length is > 0 and <= ServiceChannels.BulkWindowBytes)
            return Files.ReadFile(request, options);
        if (Interlocked.Exchange(ref _hasWideDownload, true))
            return _bulkFiles.ReadFile(request, options);

        // One download at a time may use the wider window of the ordinary connection, with which both processes wake far less often.
        var call = Files.ReadFile(request, options);
        var hasEnded = false;
        return new(call.ResponseStream, _ => call.ResponseHeadersAsync, _ => call.GetStatus(), _ => call.GetTrailers(), End, call);

        void End(object state)
        {
            call.Dispose();
            if (!Interlocked.Exchange(ref hasEnded, true))
                Volatile.Write(ref _hasWideDownload, false);
        }
    }

    private static CallInvoker WithCaller(Func<ServiceName, CallInvoker> channels, ServiceName service) =>
        channels(service).Intercept(static headers => CurrentCaller.Value is { } caller ? [.. headers, CallerHeader.Create(caller)] : headers);

    /// <summary>Whether the client ended the call. It has no text for that, in contrast to a service.</summary>
    private static bool IsOwnDeadline(RpcException error) => error.StatusCode == StatusCode.DeadlineExceeded && error.Status.Detail.Length == 0;

    /// <summary>Even an infinite deadline is stated, because the channel gives its default one to a call without any.</summary>
    private DateTime GetExpiry(TimeSpan deadline) =>
        deadline == Timeout.InfiniteTimeSpan ? DateTime.MaxValue : _timeProvider.GetUtcNow().UtcDateTime + deadline;

    private async Task<TimeSpan> DelayRetryAsync(string name, RpcException error, TimeSpan delay, CancellationToken cancellationToken)
    {
        GatewayLog.Retry(_logger, name, error.Status.Detail);
        await Task.Delay(delay, _timeProvider, cancellationToken);
        return RetryDelays.Next(delay);
    }
}
