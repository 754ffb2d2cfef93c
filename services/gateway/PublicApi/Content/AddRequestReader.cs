using System.Runtime.CompilerServices;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.PublicApi;
using Grpc.Core;
using Ipld;

namespace Cluster.Gateway.PublicApi.Content;

/// <summary>Turns the messages of an add into parts for the importer. As a stream it reads the data of the current part.</summary>
/// <param name="requests">The messages, positioned on the first.</param>
internal sealed class AddRequestReader(IAsyncStreamReader<AddRequest> requests) : Stream
{
    private readonly EntryPaths _paths = new();
    private AddRequest? _nextEntry;
    private ReadOnlyMemory<byte> _data;
    private bool _isCompleted;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public async IAsyncEnumerable<ImportPart> ReadPartsAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        Take(requests.Current);
        while (true)
        {
            if (await HasDataAsync(cancellationToken))
                throw ApiStatus.InvalidArgument("data", "it belongs to no file: set the path in the first message of each file");
            if (_nextEntry is not { } entry)
                yield break;
            (_nextEntry, _data) = (null, entry.Data.Memory);
            var kind = entry.Type switch
            {
                EntryType.Unspecified or EntryType.File => ImportPartKind.File,
                EntryType.Directory => ImportPartKind.Directory,
                EntryType.Symlink => ImportPartKind.Symlink,
                _ => throw ApiStatus.InvalidArgument("type", "unknown value"),
            };
            yield return new ImportPart(_paths.Add(entry.Path, kind == ImportPartKind.Directory), kind, this, null);
        }
    }

    /// <summary>Reads to the end of the upload. The importer stops after the blocks of a CAR, and would ignore further files.</summary>
    public async Task CompleteAsync(CancellationToken cancellationToken)
    {
        while (await HasDataAsync(cancellationToken))
            _data = default;
        if (_nextEntry is not null)
            throw ApiStatus.InvalidArgument("path", "an add takes one CAR only");
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var length = await HasDataAsync(cancellationToken) ? Math.Min(buffer.Length, _data.Length) : 0;
        _data[..length].CopyTo(buffer);
        _data = _data[length..];
        return length;
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Flush() => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    private async ValueTask<bool> HasDataAsync(CancellationToken cancellationToken)
    {
        while (_data.IsEmpty && _nextEntry is null && !_isCompleted)
        {
            _data = default;
            PooledAddData.Release(requests.Current);
            if (!await requests.MoveNext(cancellationToken))
                _isCompleted = true;
            else if (requests.Current.Options is not null)
                throw ApiStatus.InvalidArgument("options", "only the first message can have them");
            else
                Take(requests.Current);
        }

        return !_data.IsEmpty;
    }

    private void Take(AddRequest request)
    {
        if (request is not { Upload: "", Offset: 0 })
            throw ApiStatus.InvalidArgument("offset", "it needs the ID from CreateResumableUpload, in the first message");
        if (request.Path.Length > 0)
            _nextEntry = request;
        else
            _data = request.Data.Memory;
    }
}
