using Cluster.Contracts.V1;
using Cluster.Hosting;
using Cluster.Hosting.Batching;
using Cluster.Hosting.Clients;
using Cluster.Hosting.Workers;
using Grpc.Core;
using KuboRpc;
using Libp2p.Transfers;
using Microsoft.Extensions.Logging;

namespace Cluster.IpfsUploads;

/// <summary>
/// The local IPFS daemon without the connector between, for blocks. It is used only if it is the one that the connector uses: in a container, the
/// same address may lead to another IPFS daemon, or to none. Small uploads do go through the connector, in one message each, because it
/// can join them into one request, and so do all streams if it writes the files of blocks. Thread-safe.
/// </summary>
public sealed class LocalIpfsDaemon(KuboClient client, Connector.ConnectorClient connector, TimeProvider time, ILogger logger) : IAsyncDisposable
{
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan ValidTime = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    // Where no response comes, each probe delays an upload by its timeout.
    private static readonly TimeSpan SilenceRetryInterval = TimeSpan.FromMinutes(5);

    private sealed record Verdict(string? Obstacle, TimeSpan Valid, long Time);

    private readonly BatchingClient<ConnectorCall, ConnectorCallBatch, ConnectorCallResult, ConnectorCallResultBatch> _calls =
        new(connector.Calls, BatchAdapters.Connector);

    private Verdict? _verdict;

    /// <summary>The signs of life of the connector. By default it never counts as silent.</summary>
    public ILiveness ConnectorLiveness { get; init; } = new ProbedLiveness(static _ => Task.FromResult(true), time);

    /// <summary>Tells whether the connector writes the files of blocks; null if the peer does not run its IPFS daemon.</summary>
    public StoredBlockService.StoredBlockServiceClient? Store { get; init; }

    private UploadImporter Importer =>
        field ??= new(client, new UploadKeeperClient(connector, ConnectorLiveness, time, logger), time, CancellationToken.None);

    /// <summary>Creates a client with the address in the configuration; null if that is invalid. The connector does not start then, and says why.</summary>
    /// <param name="context">The service that sends blocks.</param>
    /// <param name="time">Source of the current time.</param>
    /// <param name="logger">Logs why blocks go through the connector.</param>
    public static LocalIpfsDaemon? Create(ServiceContext context, TimeProvider time, ILogger logger)
    {
        ArgumentNullException.ThrowIfNull(context);
        Model.Configuration.IpfsHttpSection section = context.Configuration.IpfsHttp;
        try
        {
            var options = new KuboOptions
            {
                Address = KuboEndpoint.Parse(section.NodeAddress.ToString()),
                Credentials = KuboCredentials.Parse(section.ApiAuth),
                RequestTimeout = section.IpfsRequestTimeout.ToTimeSpan(),
            };
            CallInvoker channel = context.Channels.For(ServiceName.Connector);
            return new LocalIpfsDaemon(new KuboClient(options, timeProvider: time), new Connector.ConnectorClient(channel), time, logger)
            {
                ConnectorLiveness = ServiceLiveness.Create(channel, time),
                Store = context.Options.Variable(ServiceOptions.BlockFolderVariable) is { Length: > 0 } ? new(channel) : null,
            };
        }
        catch (FormatException)
        {
            return null;
        }
    }

    /// <summary>Stores and pins blocks, and returns their number. The memory of a block is in use until the next one is requested.</summary>
    /// <param name="blocks">The blocks.</param>
    /// <param name="getEnd">Called after the last block; returns null if the sender names no roots.</param>
    /// <param name="cancellationToken">Cancels the upload, and removes its pins.</param>
    /// <exception cref="KuboException">The IPFS daemon failed.</exception>
    /// <exception cref="RpcException">The connector failed.</exception>
    public async Task<long> ImportAsync(IAsyncEnumerable<KuboBlock> blocks, Func<UploadEnd?> getEnd, CancellationToken cancellationToken)
    {
        try
        {
            return await client.WatchAsync(token => StoreAsync(blocks, getEnd, token), time, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception error) when (error is KuboException or RpcException)
        {
            // The IPFS daemon is probed again before the next add.
            Volatile.Write(ref _verdict, null);
            throw;
        }
    }

    /// <summary>Returns whether the IPFS daemon can be reached and imports CAR files.</summary>
    public async ValueTask<bool> CanImportAsync(CancellationToken cancellationToken)
    {
        Verdict? verdict = Volatile.Read(ref _verdict);
        if (verdict is null || time.GetElapsedTime(verdict.Time) > verdict.Valid)
        {
            string? before = verdict?.Obstacle;
            (string? found, bool isSilent) = await FindObstacleAsync(cancellationToken).ConfigureAwait(false);
            verdict = new Verdict(found, found is null ? ValidTime : isSilent ? SilenceRetryInterval : RetryInterval, time.GetTimestamp());
            Volatile.Write(ref _verdict, verdict);
            if (verdict.Obstacle is { } obstacle && obstacle != before) UploadLog.NoDirectImport(logger, obstacle);
        }

        return verdict.Obstacle is null;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _calls.DisposeAsync().ConfigureAwait(false);
        await client.DisposeAsync().ConfigureAwait(false);
    }

    private async Task<long> StoreAsync(IAsyncEnumerable<KuboBlock> blocks, Func<UploadEnd?> getEnd, CancellationToken cancellationToken)
    {
        await using var upload = new UploadBuffer(blocks, cancellationToken);
        return await upload.TryReadWholeAsync(getEnd).ConfigureAwait(false) is { } whole
            && await TryStoreAsync(whole, cancellationToken).ConfigureAwait(false)
            ? whole.Blocks.Count
            : await StreamAsync(upload.ReadAllAsync(CancellationToken.None), getEnd, cancellationToken).ConfigureAwait(false);
    }

    private async Task<long> StreamAsync(IAsyncEnumerable<KuboBlock> blocks, Func<UploadEnd?> getEnd, CancellationToken cancellationToken)
    {
        if (!await WritesFilesAsync(cancellationToken).ConfigureAwait(false))
            return await Importer.ImportAsync(blocks, getEnd, reportWritten: null, cancellationToken).ConfigureAwait(false);
        var upload = new ForwardedUpload(connector, time);
        return await ConnectorLiveness.WatchAsync("connector", token => upload.SendAsync(blocks, getEnd, token), time, cancellationToken)
            .ConfigureAwait(false);
    }

    private async Task<bool> WritesFilesAsync(CancellationToken cancellationToken)
    {
        if (Store is not { } store)
            return false;
        try
        {
            var access = await ConnectorLiveness
                .CallAsync(options => store.DescribeBlockAccessAsync(new(), options), time, cancellationToken)
                .ConfigureAwait(false);
            return access.WritingObstacle.Length == 0;
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.Unavailable)
        {
            // The connector is restarting, and an import needs it only at its end.
            UploadLog.NotReported(logger, error.Status.Detail);
            return false;
        }
    }

    /// <summary>Sends a small upload to the connector. Returns false if it must be streamed after all.</summary>
    private async Task<bool> TryStoreAsync(PutBlocksRequest upload, CancellationToken cancellationToken)
    {
        var call = new ConnectorCall { StoreUpload = upload };
        try
        {
            await ConnectorLiveness.WatchAsync("connector", async token => await _calls.CallAsync(call, token), time, cancellationToken)
                .ConfigureAwait(false);
            return true;
        }
        catch (RpcException error) when (error.StatusCode is StatusCode.Aborted or StatusCode.Unavailable)
        {
            // The connector is busy or restarting, or has met a corrupt block. A streamed upload copes with these.
            UploadLog.Streaming(logger, error.Status.Detail);
            return false;
        }
    }

    private async Task<(string? Obstacle, bool IsSilent)> FindObstacleAsync(CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(ProbeTimeout, time, cancellationToken);
        try
        {
            Task<IpfsId> expected = connector.IdAsync(new ConnectorIdRequest { MaxAgeMs = (uint)ValidTime.TotalMilliseconds }, cancellationToken: deadline.Token).ResponseAsync;
            string found = (await client.IdAsync(deadline.Token).ConfigureAwait(false)).Id.ToString();
            if ((await expected.ConfigureAwait(false)).Id != found) return ($"{found} is not the IPFS daemon of the connector", false);
            return (await client.CanImportAsync(deadline.Token).ConfigureAwait(false) ? null : "the IPFS daemon does not import CAR files", false);
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested && error is KuboException or RpcException or OperationCanceledException)
        {
            return deadline.HasExpired ? ($"no response within {ProbeTimeout.TotalSeconds} s", true) : (error.Message, false);
        }
    }
}
