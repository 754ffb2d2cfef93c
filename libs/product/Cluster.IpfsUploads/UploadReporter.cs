using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Workers;
using Grpc.Core;
using Ipld;
using KuboRpc;
using Libp2p.Transfers;
using Microsoft.Extensions.Logging;

namespace Cluster.IpfsUploads;

/// <summary>
/// Tells the connector about an upload that goes past it: garbage is collected only while the upload pauses, its pins are
/// journalled, and its blocks are counted.
/// </summary>
internal sealed class UploadReporter(Connector.ConnectorClient connector, ILiveness liveness, TimeProvider time, ILogger logger)
    : IAdmittedUpload
{
    private static readonly TimeSpan EndTimeout = TimeSpan.FromSeconds(5);

    private AsyncDuplexStreamingCall<KeepUploadRequest, KeepUploadResponse>? _call;
    private Task _exchange = Task.CompletedTask;
    private bool _isOpen;

    /// <inheritdoc/>
    public IReadOnlyCollection<Cid> KnownRoots { get; private set; } = [];

    /// <summary>Waits until the blocks may be sent.</summary>
    public async Task BeginAsync(CancellationToken cancellationToken)
    {
        try
        {
            await OpenAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (RpcException error) when (MayGoOn(error, cancellationToken))
        {
            // The connector may be restarting, and is not needed before the declaration.
            UploadLog.NotReported(logger, error.Status.Detail);
        }
    }

    /// <summary>
    /// Returns the CIDs to pin. A declaration describes the whole upload, so that a restarted connector can continue with it.
    /// </summary>
    public async Task<IReadOnlyList<Cid>> DeclareAsync(
        KeepUploadRequest.Types.Claim declaration, bool isNewContent, CancellationToken cancellationToken)
    {
        var request = new KeepUploadRequest { Claim = declaration };
        KeepUploadResponse response;
        try
        {
            response = await SendAsync(request, cancellationToken).ConfigureAwait(false);
        }
        catch (RpcException error) when (MayGoOn(error, cancellationToken))
        {
            UploadLog.NotReported(logger, error.Status.Detail);
            await OpenAsync(cancellationToken).ConfigureAwait(false);
            response = await SendAsync(request, cancellationToken).ConfigureAwait(false);
        }

        KnownRoots = [.. response.KnownRoots.Select(static root => root.ToCid())];
        return [.. response.Pins.Select(static pin => pin.ToCid())];
    }

    /// <inheritdoc/>
    public async ValueTask<bool> MustPauseAsync(bool isLast, CancellationToken cancellationToken) =>
        await TrySendAsync(new() { Check = new() { Last = isLast } }, cancellationToken).ConfigureAwait(false) is { MustPause: true };

    /// <inheritdoc/>
    public async ValueTask<bool> MustPauseWhileIdleAsync(CancellationToken cancellationToken) =>
        await TrySendAsync(new() { Check = new() { Idle = true } }, cancellationToken).ConfigureAwait(false) is { MustPause: true };

    /// <inheritdoc/>
    public Task BeginRequestAsync(CancellationToken cancellationToken) => TrySendAsync(new() { BeginRequest = new() }, cancellationToken);

    /// <inheritdoc/>
    public Task PauseAsync(CancellationToken cancellationToken) => TrySendAsync(new() { Pause = new() }, cancellationToken);

    /// <inheritdoc/>
    public Task CompleteAsync(KuboImportResult stored) =>
        EndAsync(new() { Stored = new() { Blocks = (uint)Math.Min(stored.Blocks, uint.MaxValue), Bytes = (ulong)stored.Bytes } });

    /// <inheritdoc/>
    public Task FailAsync(string fullDiskError, bool hasDaemonFailed = false) =>
        EndAsync(new() { Failed = new(), FullDiskError = fullDiskError, HasDaemonFailed = hasDaemonFailed });

    /// <inheritdoc/>
    public void Dispose() => _call?.Dispose();

    private async Task EndAsync(KeepUploadRequest request)
    {
        using var timeout = new Deadline(EndTimeout, time, CancellationToken.None);
        try
        {
            await _exchange.WaitAsync(timeout.Token).ConfigureAwait(false);
            await _call!.RequestStream.WriteAsync(request, timeout.Token).ConfigureAwait(false);
            await _call.RequestStream.CompleteAsync().ConfigureAwait(false);
            // The connector has read the report when it ends the call.
            while (await _call.ResponseStream.MoveNext(timeout.Token).ConfigureAwait(false))
            {
            }
        }
        catch (Exception error) when (error is RpcException or InvalidOperationException or OperationCanceledException)
        {
            // The pins are in the journal, and end by their age.
            UploadLog.NotReported(logger, error.Message);
        }
    }

    /// <summary>Returns whether the connector may only be restarting. One that is frozen would hold up each further step as well.</summary>
    private static bool MayGoOn(RpcException error, CancellationToken cancellationToken) =>
        !cancellationToken.IsCancellationRequested && error.StatusCode != StatusCode.DeadlineExceeded
        && error.GetCause() != ErrorCause.PeerFull;

    private async Task OpenAsync(CancellationToken cancellationToken)
    {
        _call?.Dispose();
        // The call outlives a cancelled upload, to report that.
        _call = connector.KeepUpload(cancellationToken: CancellationToken.None);
        await liveness.WatchAsync("connector", ReadAsync, time, cancellationToken).ConfigureAwait(false);
        _isOpen = true;
    }

    /// <summary>Returns null if the connector is away. The upload then goes on without pauses until its next declaration.</summary>
    private async Task<KeepUploadResponse?> TrySendAsync(KeepUploadRequest request, CancellationToken cancellationToken)
    {
        try
        {
            return _isOpen ? await SendAsync(request, cancellationToken).ConfigureAwait(false) : null;
        }
        catch (RpcException error) when (MayGoOn(error, cancellationToken))
        {
            UploadLog.NotReported(logger, error.Status.Detail);
            _isOpen = false;
            return null;
        }
    }

    /// <summary>The token ends only the waiting. gRPC would cancel the whole call, which must still report the cancelled upload.</summary>
    private Task<KeepUploadResponse> SendAsync(KeepUploadRequest request, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var exchange = ExchangeAsync(request);
        _exchange = exchange;
        return liveness.WatchAsync("connector", exchange.WaitAsync, time, cancellationToken);
    }

    /// <summary>Sends a request and reads its response. Disposing the call ends it.</summary>
    private async Task<KeepUploadResponse> ExchangeAsync(KeepUploadRequest request)
    {
        try
        {
            await _call!.RequestStream.WriteAsync(request, CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception error) when (error is InvalidOperationException or OperationCanceledException or IOException)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, $"the call to the connector has ended: {error.Message}"));
        }

        return await ReadAsync(CancellationToken.None).ConfigureAwait(false);
    }

    private async Task<KeepUploadResponse> ReadAsync(CancellationToken cancellationToken) =>
        await _call!.ResponseStream.MoveNext(cancellationToken).ConfigureAwait(false)
            ? _call.ResponseStream.Current
            : throw new RpcException(new Status(StatusCode.Unavailable, "the connector ended the upload without a response"));
}
