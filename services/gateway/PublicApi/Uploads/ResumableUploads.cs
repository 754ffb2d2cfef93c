using System.Globalization;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Adder;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Folders;
using Cluster.Hosting.PublicApi;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Gateway.PublicApi.Uploads;

/// <summary>The bytes that one request adds to a resumable upload.</summary>
/// <param name="Offset">The position of the first byte.</param>
/// <param name="Length">The announced number of bytes; 0 if it is unknown.</param>
/// <param name="Bytes">The bytes. A segment is valid until the next one is read.</param>
/// <param name="CloseConnection">Gives the connection up, because the rest of the body will not be read.</param>
/// <param name="AccessEnded">Cancelled when the key of the request stops working.</param>
internal sealed record UploadBody(
    long Offset, long Length, IAsyncEnumerable<ReadOnlyMemory<byte>> Bytes, Action CloseConnection, CancellationToken AccessEnded);

/// <summary>
/// The requests of resumable uploads, as tus and the methods of the public API share them. All state of an upload is in the pinset, so any
/// peer can continue it. Thread-safe.
/// </summary>
internal sealed class ResumableUploads(ServiceClients peer, FolderApi folders, ILogger logger, CancellationToken stopping)
{
    private readonly V1.DeltaService.DeltaServiceClient _deltas = new(peer.Consensus);
    private readonly UploadTurns _turns = new();

    /// <summary>Begins an upload for the current caller. The request must have its slot.</summary>
    public Task<ResumableUpload> CreateAsync(
        CreateResumableUploadRequest request, string tusMetadata, CancellationToken cancellationToken) =>
        RunAsync(async () =>
        {
            var id = $"{peer.CreateId():N}";
            var file = new ResumableFile(peer, folders, id, request, logger);
            await file.BeginAsync(tusMetadata, cancellationToken);

            // No request follows for an empty file, and its client takes the offset 0 for success.
            if (request.SizeBytes == 0)
                await file.FinishAsync(await file.PinAsync([], cancellationToken), cancellationToken);
            return ToApi(id, await ReadAsync(new() { Upload = id }, cancellationToken), file.Existing);
        });

    /// <summary>Returns the state of an upload, after the request that is running on it has ended.</summary>
    public async Task<(ResumableUpload Upload, string TusMetadata)> GetAsync(string id, CancellationToken cancellationToken)
    {
        using var turn = await _turns.TakeAsync(id, cancellationToken);
        var state = await ReadCurrentAsync(new() { Upload = id }, cancellationToken);
        return (ToApi(id, state), state.Terms.TusMetadata);
    }

    public async Task DiscardAsync(string id, CancellationToken cancellationToken)
    {
        using var turn = await _turns.TakeAsync(id, cancellationToken);
        await peer.SendAsync(_deltas.DiscardResumableAsync, new V1.GetResumableRequest { Upload = id }, cancellationToken);
    }

    /// <summary>Stores the next bytes of an upload, and finishes it after the last one. The request must have its slot.</summary>
    public Task<ResumableUpload> AppendAsync(string id, UploadBody body, CancellationToken cancellationToken) =>
        RunAsync(async () =>
        {
            using var turn = await _turns.TakeAsync(id, cancellationToken);
            var state = await ReadCurrentAsync(new() { Upload = id, WriteOffset = body.Offset }, cancellationToken);
            if (body.Offset != state.Offset)
                throw CreateOffsetError($"the upload continues at the offset {state.Offset}, not at {body.Offset}", state.Offset);
            var missing = state.Terms.Size - state.Offset;
            if (body.Length > missing)
                throw ResumedContent.CreateTooLongError();

            // The work outlasts the client, so a break loses no received byte, and a proxy's timeout cannot keep an upload from finishing.
            using var working = CancellationTokenSource.CreateLinkedTokenSource(body.AccessEnded, stopping);
            using var reading = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, turn.Interrupted, working.Token);
            await using var segments = body.Bytes.GetAsyncEnumerator(reading.Token);
            await using var content = new ResumedContent(segments, missing);
            var existing = await content.HasBodyAsync() ? await WriteAsync(id, state, content, body.Length, working.Token) : null;
            if (content.Break is not { } broken || state.Result is not null)
                return ToApi(id, state, existing);
            if (!turn.Interrupted.IsCancellationRequested)
                broken.Throw();
            body.CloseConnection();
            throw CreateOffsetError("another request has taken this upload over: ask for its offset", state.Offset);
        });

    private static RpcException CreateOffsetError(string text, long offset) =>
        new Status(StatusCode.Aborted, text).ToException(ErrorCause.OffsetMismatch)
            .WithFacts(new Dictionary<string, string> { ["offset"] = offset.ToString(CultureInfo.InvariantCulture) });

    private static ResumableUpload ToApi(string id, V1.ResumableState state, ExistingPin? existing = null) => new()
    {
        Id = id,
        SizeBytes = state.Terms.Size,
        Offset = state.Offset,
        ExpireTime = state.Expires.ToDateTimeOffset().ToTimestamp(),
        Cid = state.Result is null ? "" : ApiFields.FormatCid(state.Result.Cid),
        FolderCid = state.Result is null ? "" : ApiFields.FormatCid(state.Result.Folder),
        SingleCopy = state.Result is { SingleCopy: true },
        Existing = existing,
    };

    /// <summary>Stores a body that has at least one byte, and brings the state up to date.</summary>
    /// <returns>The pin that the caller had of the file, if this body has finished it.</returns>
    private async Task<ExistingPin?> WriteAsync(
        string id, V1.ResumableState state, ResumedContent content, long announcedBytes, CancellationToken cancellationToken)
    {
        var file = new ResumableFile(peer, folders, id, CreateResumableUploadRequest.Parser.ParseFrom(state.Terms.Request), logger);
        var root = state.Root.ToOptionalCid();
        if (root.IsDefined)
        {
            await content.SkipBodyAsync();
        }
        else
        {
            var spans = await file.AppendAsync(state, content, announcedBytes, cancellationToken);
            if (spans[^1].End < state.Terms.Size)
            {
                state.Offset = spans[^1].End;
                return null;
            }

            root = await file.PinAsync(spans, cancellationToken);
        }

        state.Result = await file.FinishAsync(root, cancellationToken);
        state.Offset = state.Terms.Size;
        return file.Existing;
    }

    /// <summary>A client takes the full offset for success, also one that sends a file again after it was removed or replaced.</summary>
    private async Task<V1.ResumableState> ReadCurrentAsync(V1.GetResumableRequest request, CancellationToken cancellationToken)
    {
        var state = await ReadAsync(request, cancellationToken);
        if (state.Result is null || CreateResumableUploadRequest.Parser.ParseFrom(state.Terms.Request).File is not { } file
            || await FolderReceipt.IsCurrentAsync(peer, file, state.Result.Cid.ToCid(), cancellationToken))
        {
            return state;
        }

        const string Text = "this upload has finished, but its file has since been removed from the folder or replaced. Begin a new one";
        throw ApiStatus.Create(StatusCode.NotFound, ErrorCause.UploadNotFound, Text);
    }

    private Task<V1.ResumableState> ReadAsync(V1.GetResumableRequest request, CancellationToken cancellationToken) =>
        peer.SendAsync(_deltas.GetResumableAsync, request, cancellationToken);

    /// <summary>Gives the errors of an add a status. Unless the upload itself is at fault, its client should try again.</summary>
    private async Task<ResumableUpload> RunAsync(Func<Task<ResumableUpload>> work)
    {
        try
        {
            return await work();
        }
        catch (Exception) when (stopping.IsCancellationRequested)
        {
            throw ApiStatus.Create(StatusCode.Unavailable, ErrorCause.ShuttingDown, "the peer is shutting down");
        }
        catch (Exception error) when (error is not RpcException && AddEndpoint.GetErrorMessage(error) is { } message)
        {
            GatewayLog.AddFailed(logger, message);
            var cause = AddEndpoint.GetCause(error) is not ErrorCause.Unspecified and var known ? known : ErrorCause.AddFailed;
            var code = error is AddException { IsMistake: false } ? StatusCode.Aborted : StatusCode.InvalidArgument;
            throw ApiStatus.WithDetails(new Status(code, message).ToException(cause).WithFacts(error.GetFacts()));
        }
    }
}
