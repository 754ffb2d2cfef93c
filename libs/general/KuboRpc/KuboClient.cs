using KuboRpc.Http;
using KuboRpc.Json;
using Libp2p;
using Libp2p.Transfers;

namespace KuboRpc;

/// <summary>Id and addresses of the IPFS daemon.</summary>
/// <param name="Id">Its peer id.</param>
/// <param name="Addresses">Its swarm addresses as printed; invalid ones are omitted.</param>
public sealed record KuboId(PeerId Id, IReadOnlyList<string> Addresses);

/// <summary>
/// A client of an IPFS daemon's RPC API (<c>/api/v0</c>). Sends v1.1.6's requests and accepts the responses of other IPFS daemons than Kubo.
/// Thread-safe. Errors are <see cref="KuboException"/>; cancellation by the caller is <see cref="OperationCanceledException"/> and stops the IPFS
/// daemon's work.
/// </summary>
public sealed partial class KuboClient : IKuboStore, IKuboImporter, IAsyncDisposable
{
    /// <summary>Timeout of <c>diag/healthy</c>.</summary>
    private static readonly TimeSpan HealthTimeout = TimeSpan.FromSeconds(2);

    private readonly KuboOptions _options;
    private readonly KuboObserver _observer;
    private readonly TimeProvider _time;
    private readonly KuboTransport _transport;
    private readonly KuboTransport _originTransport;
    private readonly KuboTransport _readerTransport;
    private readonly DirectPinLookups _directPins;
    private readonly OriginDialer _origins;
    private readonly GarbageCollectionGate _collection = new();

    /// <summary>Makes a client; nothing is sent yet.</summary>
    public KuboClient(KuboOptions options, KuboObserver? observer = null, TimeProvider? timeProvider = null)
    {
        ArgumentNullException.ThrowIfNull(options);
        _options = options;
        _observer = observer ?? new KuboObserver();
        _time = timeProvider ?? TimeProvider.System;
        Gate = new RequestRateLimiter(_time);
        _transport = new KuboTransport(options, _observer, _time, Gate);
        _directPins = new DirectPinLookups(() => ListPinsAsync("direct"), _time);
        _importedPins = new ImportedPins(_time);
        _batcher = new PinBatcher(PinStoredAsync, _time);

        // Dialling a silent origin occupies a connection for many seconds. A separate pool keeps other requests from waiting for that.
        var dialOptions = options with { MaxConnections = OriginDialer.MaxFirstDials + OriginDialer.MaxRedials };
        _originTransport = new KuboTransport(dialOptions, _observer, _time, Gate);
        _origins = new OriginDialer((origin, token) => SwarmConnectAsync(_originTransport, origin, token), _observer, _time);

        // A client that reads content keeps a connection for as long as it likes, which must not hold up pins. The callers limit the reads.
        _readerTransport = new KuboTransport(options with { MaxConnections = int.MaxValue }, _observer, _time, Gate)
        {
            // The system would widen it to many megabytes, which the IPFS daemon would fill at full speed for each slow reader.
            LoopbackBufferBytes = 128 << 10,
        };
    }

    /// <summary>Limits requests while the IPFS daemon is down.</summary>
    public RequestRateLimiter Gate { get; }

    /// <summary>Returns id and addresses of the IPFS daemon.</summary>
    public async Task<KuboId> IdAsync(CancellationToken cancellationToken = default)
    {
        using var limit = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var answer = await _transport.PostAsync("id", limit);
        using var document = await answer.ReadDocumentAsync();
        var text = JsonFields.Text(document.RootElement, "ID");
        if (!PeerId.TryParse(text, out var id, out var why))
            throw new InvalidKuboResponseException($"failed to parse peer ID: {why}");
        var addresses = new List<string>();
        foreach (var item in JsonFields.List(document.RootElement, "Addresses"))
        {
            // A newer IPFS daemon may have transports that are unknown here.
            if (item.ValueKind == System.Text.Json.JsonValueKind.String && Multiaddr.TryParse(JsonFields.Text(item), out _, out _))
                addresses.Add(JsonFields.Text(item));
        }
        return new KuboId(id, addresses);
    }

    /// <summary>
    /// Returns whether the IPFS daemon is shutting down although it still responds, which Kubo reports from version 0.42 on. Null if the IPFS daemon does not have
    /// the command.
    /// </summary>
    public async Task<bool?> IsShuttingDownAsync(CancellationToken cancellationToken = default)
    {
        using var limit = _transport.Limit(HealthTimeout, cancellationToken);
        try
        {
            using var answer = await _transport.PostAsync("diag/healthy", limit);
            await answer.ReadBytesAsync(MaxShortAnswer);
            return false;
        }
        catch (KuboResponseException refusal)
        {
            return refusal is { IsUnknownCommand: false, DaemonMessage: not null } ? refusal.Cause == KuboErrorCause.ShuttingDown : null;
        }
        catch (KuboTimeoutException)
        {
            // The command also reads a block, which takes long if the repository lacks it.
            return false;
        }
    }

    /// <summary>The signs of life of the IPFS daemon, for a <see cref="TransferWatch"/>. The probe is the command <c>id</c>.</summary>
    public ILiveness Liveness => _transport.Liveness;

    /// <summary>Closes the connections and cancels background requests.</summary>
    public async ValueTask DisposeAsync()
    {
        await _origins.DisposeAsync();
        _originTransport.Dispose();
        _readerTransport.Dispose();
        _transport.Dispose();
    }
}
