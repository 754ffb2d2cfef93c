using Cluster.Contracts;
using Cluster.Gateway.Http;
using Cluster.IpfsUploads;
using Cluster.Model;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;

namespace Cluster.Gateway.Adder;

/// <summary>Sends the added files to the client: as a stream, or all at the end.</summary>
internal abstract class AddResponse(RequestContext exchange, AddedOutputWriter write) : IAddOutput, IDisposable
{
    /// <inheritdoc cref="UploadSession.HasSingleCopy"/>
    public bool HasSingleCopy { get; set; }

    /// <inheritdoc cref="UploadSession.Existing"/>
    public IReadOnlyList<Contracts.Api.V1.ExistingPin> Existing { get; set; } = [];

    /// <summary>The result of a push, which is sent in place of the added files; null for any other upload.</summary>
    public Contracts.Api.V1.ChangeFolderResponse? Change { get; set; }

    protected RequestContext Exchange => exchange;

    /// <summary>The clients that read the trailers of v1.1.6 get its responses unchanged, unless they ask for causes.</summary>
    private bool ReportsSingleCopy =>
        HasSingleCopy && (exchange.RequestHeaders.ContainsKey(ErrorCauses.RequestHeader) || Relays.MayMissTrailers(exchange));

    protected AddedOutputWriter Write => write;

    public static AddResponse Create(RequestContext exchange, AddParameters parameters, AddedOutputWriter write)
    {
        exchange.ResponseHeaders.CacheControl = "no-cache";
        // A new connection would add a tenth to the cost of a small upload. After any other, it is closed as in v1.1.6.
        if (exchange.RequestHeaders.ContentLength is not <= SmallUploadLimits.MaxBytes) exchange.CloseConnection();
        return parameters.Stream && !Relays.MayMissTrailers(exchange) ? new Streamed(exchange, write) : new Buffered(exchange, write, isArray: !parameters.Stream);
    }

    /// <summary>Starts the response before the upload is read.</summary>
    public virtual ValueTask BeginAsync() => ValueTask.CompletedTask;

    public abstract ValueTask WriteAsync(AddedOutput added, CancellationToken cancellationToken);

    /// <summary>Sends the objects that are held back. Call it before a wait, because a client may send no more until it has them.</summary>
    public virtual ValueTask FlushAsync(CancellationToken cancellationToken) => ValueTask.CompletedTask;

    /// <summary>Completes the response, with an error if there is one.</summary>
    public abstract ValueTask EndAsync(ApiError? error);

    /// <inheritdoc/>
    public abstract void Dispose();

    /// <summary>Lists the headers or trailers that say more about a successful add than v1.1.6 does.</summary>
    protected IEnumerable<KeyValuePair<string, string>> ListNotes()
    {
        if (ReportsSingleCopy)
            yield return new(SecondCopies.Header, "true");
        foreach (var value in Existing.Count == 0 ? [] : exchange.ListExisting(Existing))
            yield return new(ExistingPins.Header, value);
    }

    /// <summary>Streams one object per line. Files that arrive together share a write. An error is sent in the trailer.</summary>
    private sealed class Streamed(RequestContext exchange, AddedOutputWriter write) : AddResponse(exchange, write)
    {
        private readonly ChunkedResponseBody _body = exchange.PrepareStream();

        public override async ValueTask BeginAsync()
        {
            Exchange.ResponseHeaders["X-Chunked-Output"] = "1";
            Exchange.ResponseHeaders["Trailer"] = "X-Stream-Error";
            Exchange.StartStream();
            await Exchange.SendHeadAsync();
        }

        public override ValueTask WriteAsync(AddedOutput added, CancellationToken cancellationToken)
        {
            Write(_body.Buffer, added);
            _body.Buffer.Append((byte)'\n');
            return _body.ShouldFlush ? _body.FlushAsync(cancellationToken) : ValueTask.CompletedTask;
        }

        public override ValueTask FlushAsync(CancellationToken cancellationToken) => _body.FlushAsync(cancellationToken);

        public override async ValueTask EndAsync(ApiError? error)
        {
            KeyValuePair<string, string>[] trailers = error is not null ? [new("X-Stream-Error", error.Message)] : [.. ListNotes()];
            await _body.EndAsync(trailers, Exchange.Aborted);
            Exchange.Count(_body.Sent);
        }

        public override void Dispose() => _body.Dispose();
    }

    /// <summary>Sends an array or lines at the end, or an error status. nginx stops sending an upload once its response has begun.</summary>
    private sealed class Buffered(RequestContext exchange, AddedOutputWriter write, bool isArray) : AddResponse(exchange, write)
    {
        // The objects of a directory with a million files take about 200 MB.
        private const int MaxBytes = 1 << 30;
        private const int MaxMemoryBytes = 1 << 20;

        private readonly FileBufferingWriteStream _objects = new(MaxMemoryBytes, tempFileDirectoryAccessor: Path.GetTempPath);

        public override async ValueTask WriteAsync(AddedOutput added, CancellationToken cancellationToken)
        {
            if (_objects.Length > MaxBytes) throw new AddException("too many files for a buffered response: split the upload") { IsMistake = true };
            PooledBufferWriter item = Exchange.Scratch;
            if (isArray) item.Append(_objects.Length == 0 ? (byte)'[' : (byte)',');
            Write(item, added);
            if (!isArray) item.Append((byte)'\n');
            try
            {
                await _objects.WriteAsync(item.WrittenMemory, cancellationToken);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                throw new AddException($"could not keep the response in the peer's TMPDIR: {error.Message}", error);
            }
        }

        public override ValueTask EndAsync(ApiError? error)
        {
            if (error is null && Change is not null)
                return Exchange.AnswerTextAsync(200, "application/json", ApiJson.Formatter.Format(Change));
            if (error is null) return SendAsync();
            if (!isArray) return Exchange.SendErrorAsync(error.Code, error.Message);
            // The IPFS proxy too has the REST API's error object here, as in v1.1.6.
            PooledBufferWriter document = Exchange.Scratch;
            ApiJsonWriter.Write(document, error);
            return Exchange.AnswerJsonAsync(error.Code, document);
        }

        public override void Dispose() => _objects.Dispose();

        private async ValueTask SendAsync()
        {
            byte[] end = !isArray ? [] : _objects.Length == 0 ? [.. "null\n"u8] : [.. "]\n"u8];
            if (!isArray) Exchange.ResponseHeaders["X-Chunked-Output"] = "1";
            foreach (var (name, value) in ListNotes())
                Exchange.ResponseHeaders.Append(name, value);
            Exchange.SetJsonHeaders();
            Exchange.ResponseHeaders.ContentLength = _objects.Length + end.Length;
            Exchange.Count(_objects.Length + end.Length);
            await _objects.DrainBufferAsync(Exchange.Output, Exchange.Aborted);
            await Exchange.Output.WriteAsync(end, Exchange.Aborted);
        }
    }
}
