using Cluster.Connector.BlockStores;
using Cluster.Connector.Reading;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Workers;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using KuboRpc;
using Libp2p.Transfers;

namespace Cluster.Connector.Services;

/// <summary>The contract <c>FileService</c>.</summary>
public sealed class FileApiService(
    KuboClient kubo, IBlockStore blocks, HashedFileReader hashed, StoreInspector store, TimeProvider timeProvider,
    IHostApplicationLifetime application)
    : FileService.FileServiceBase
{
    // Each flush wakes every process on the way to the client.
    private const int EntriesPerFlush = 64;

    // A stream is the fastest way through Kubo's API, but it cannot take turns. Further downloads are therefore read block by block.
    private const int MaxStreams = 8;

    private static readonly WriteOptions Buffered = new(WriteFlags.BufferHint);

    // After a second of silence, the reader would ask the next holder and prefer that one for a while.
    private static readonly TimeSpan HintTimeout = TimeSpan.FromMilliseconds(800);

    private int _downloads;

    /// <inheritdoc/>
    public override Task ReadFile(
        ReadFileRequest request, IServerStreamWriter<ReadFileResponse> responseStream, ServerCallContext context) =>
        RunAsync(context, request.Cid, request.Path, request.Sharded, async watch =>
        {
            var ended = watch.Token;
            var isCrowded = Interlocked.Increment(ref _downloads) > MaxStreams;
            try
            {
                if (isCrowded || await MustHashAsync(request.Sharded, ended) || !await TryStreamAsync(request, SendAsync, ended))
                    await hashed.ReadAsync(request, SendAsync, ended);
            }
            finally
            {
                Interlocked.Decrement(ref _downloads);
            }

            Task SendAsync(ReadOnlyMemory<byte> part) =>
                watch.SendAsync(responseStream, new() { Data = UnsafeByteOperations.UnsafeWrap(part) });
        });

    /// <inheritdoc/>
    public override Task ListFiles(
        ListFilesRequest request, IServerStreamWriter<ListFilesResponse> responseStream, ServerCallContext context) =>
        RunAsync(context, request.Cid, request.Path, request.Sharded, async watch =>
        {
            var ended = watch.Token;
            long sent = 0;
            if (request.Query is not null || await MustHashAsync(request.Sharded, ended))
            {
                await hashed.ListAsync(request, SendAsync, ended);
                return;
            }

            await foreach (var (name, cid, type, size) in kubo.ListFilesAsync(request.Cid.ToCid(), request.Path, ended))
                await SendAsync(new() { Name = name, Cid = cid.ToByteString(), Type = type, Size = size });

            Task SendAsync(ListFilesResponse entry)
            {
                // A caller without a query would take a sign of life for an entry.
                if (entry.Cid.IsEmpty && request.Query is null)
                    return Task.CompletedTask;
                responseStream.WriteOptions = entry.Cid.IsEmpty || sent++ % EntriesPerFlush == 0 ? null : Buffered;
                return watch.SendAsync(responseStream, entry);
            }
        });

    /// <inheritdoc/>
    public override async Task<StatFileResponse> StatFile(StatFileRequest request, ServerCallContext context)
    {
        var response = new StatFileResponse();
        await RunAsync(context, request.Cid, request.Path, request.Sharded, async watch =>
        {
            var ended = watch.Token;
            if (await MustHashAsync(request.Sharded, ended))
            {
                response = await hashed.StatAsync(request.Cid.ToCid(), request.Path, ended);
                return;
            }

            try
            {
                var (cid, isDirectory, size, dagSize) = await kubo.StatFileAsync(request.Cid.ToCid(), request.Path, fetches: false, ended);
                response = new() { Cid = cid.ToByteString(), Directory = isDirectory, Size = size, DagSize = dagSize };
            }
            catch (KuboResponseException error) when (request.Path.Length == 0 && error.Cause == KuboErrorCause.NotUnixFs)
            {
                // The empty response says so.
            }
        });
        return response;
    }

    private static RpcException? ToError(KuboErrorCause cause) => cause switch
    {
        KuboErrorCause.IsDirectory => FileErrors.IsDirectory(),
        KuboErrorCause.NotUnixFs => FileErrors.NotUnixFs(),
        _ => null,
    };

    /// <summary>Leaves a read to the IPFS daemon. Returns false if that might crash it.</summary>
    private async Task<bool> TryStreamAsync(
        ReadFileRequest request, Func<ReadOnlyMemory<byte>, Task> sendAsync, CancellationToken cancellationToken)
    {
        var root = request.Cid.ToCid();
        if (request.Car)
            return await kubo.TryReadCarAsync(root, sendAsync, cancellationToken);
        await (request.Tar
            ? kubo.ReadTarAsync(root, request.Path, sendAsync, cancellationToken)
            : kubo.ReadFileAsync(root, request.Path, request.Offset, request.Length, sendAsync, cancellationToken));
        return true;
    }

    /// <summary>Returns false if the read is best left to the IPFS daemon, which has the content and hashes it.</summary>
    private async Task<bool> MustHashAsync(bool mayLackBlocks, CancellationToken cancellationToken) =>
        mayLackBlocks || blocks.ReadsCheaply || !(await store.DescribeAsync(cancellationToken)).HashesReads;

    private async Task<RpcException> ExplainMissingAsync(Cid root, string path, CancellationToken cancellationToken)
    {
        using var limit = new Deadline(HintTimeout, timeProvider, cancellationToken);
        try
        {
            return FileErrors.PathNotFound(path, await hashed.FindSimilarPathAsync(root, path, limit.Token));
        }
        catch (Exception error) when (limit.HasExpired || error is InvalidDataException or IpldDecodeException or IOException)
        {
            // The path is missing in any case, and only the hint is lost.
            return FileErrors.PathNotFound(path);
        }
    }

    private async Task RunAsync(
        ServerCallContext context, ByteString root, string path, bool mayLackBlocks, Func<TransferWatch, Task> read) =>
        await GrpcErrors.MapAsync(context, application, async ended =>
        {
            try
            {
                return await WatchedReads.RunAsync(kubo, ReadAsync, timeProvider, ended);
            }
            catch (Exception error) when (error is KuboResponseException { Cause: KuboErrorCause.PathNotFound }
                || (error as RpcException)?.GetCause() == ErrorCause.PathNotFound)
            {
                throw await ExplainMissingAsync(root.ToCid(), path, ended);
            }
            catch (KuboResponseException error) when (ToError(error.Cause) is { } known)
            {
                throw known;
            }
            catch (Exception error) when (error is InvalidDataException or IpldDecodeException or IOException)
            {
                var code = error is IOException ? StatusCode.Unavailable : StatusCode.FailedPrecondition;
                throw new RpcException(new(code, $"could not read the content: {error.Message}"));
            }
            catch (KuboUnreachableException error)
            {
                var message = $"the IPFS daemon of this peer does not answer; start it, or read through another peer: {error.Message}";
                throw new RpcException(new(StatusCode.Unavailable, message));
            }

            Task ReadAsync(TransferWatch watch)
            {
                // Only the cluster's block reader sees the bytes of a block from another peer, and it ends a read that is stuck.
                if (mayLackBlocks)
                    watch.StuckTimeout = TimeSpan.MaxValue;
                return read(watch);
            }
        });
}
