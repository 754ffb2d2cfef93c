using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Security.Authentication;
using System.Security.Cryptography;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Libp2p.Transfers;

namespace Cluster.Backup;

/// <summary>Keeps backups below a prefix of an S3 bucket.</summary>
internal sealed class S3Store(AmazonS3Client client, string bucket, string prefix, StoreRetry retry) : IBackupStore
{
    /// <summary>A request with more bytes is a transfer, and any other is a short call.</summary>
    private const int MaxShortCallBytes = 64 << 10;

    private static readonly TimeSpan ShortCallTimeout = TimeSpan.FromMinutes(1);

    private volatile bool _hasLeftDeleteMarker;

    public string Location => $"s3://{bucket}/{prefix}".TrimEnd('/');

    public bool IsRemote => true;

    /// <summary>Opens <c>bucket/prefix</c> with the SDK's usual sources of credentials, region and endpoint.</summary>
    public static IBackupStore Open(string path, AwsSettings settings, StoreRetry retry)
    {
        try
        {
            return Open(path, new AmazonS3Client(new AwsSignIn(settings), settings.ConfigureS3()), retry);
        }
        catch (AmazonClientException error)
        {
            throw new BackupException($"cannot use S3: {error.Message.TrimEnd('.')}. Set AWS_REGION, or AWS_ENDPOINT_URL", error);
        }
    }

    public static S3Store Open(string path, AmazonS3Client client, StoreRetry retry) =>
        path.TrimEnd('/').Split('/', 2) is [var bucket, var prefix]
            ? new(client, bucket, prefix + "/", retry)
            : new(client, path.TrimEnd('/'), "", retry);

    public async IAsyncEnumerable<StoredFile> ListAsync(string folder, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var request = new ListObjectsV2Request { BucketName = bucket, Prefix = folder.Length == 0 ? prefix : $"{prefix}{folder}/" };
        ListObjectsV2Response page;
        do
        {
            page = await CallAsync("list", folder, 0, watch => client.ListObjectsV2Async(request, watch.Token), cancellationToken);

            // Web consoles create an empty object for a folder.
            foreach (var item in (page.S3Objects ?? []).Where(static item => !item.Key.EndsWith('/')))
            {
                yield return new(item.Key[prefix.Length..], item.Size ?? 0, (item.LastModified ?? DateTime.UnixEpoch).ToUniversalTime())
                {
                    MayBeArchived = item.StorageClass?.Value is "GLACIER" or "DEEP_ARCHIVE" or "INTELLIGENT_TIERING",
                };
            }

            request.ContinuationToken = page.NextContinuationToken;
        }
        while (page.IsTruncated == true);
    }

    public Task<int> ReadAsync(string name, long offset, Memory<byte> buffer, CancellationToken cancellationToken) =>
        buffer.IsEmpty
            ? Task.FromResult(0)
            : CallAsync("read", name, buffer.Length, watch => ReadRangeAsync(name, offset, buffer, watch), cancellationToken);

    public Task WriteAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        CallAsync("write", name, content.Length, watch => PutAsync(name, content, watch), cancellationToken);

    public async Task DeleteAsync(string name, CancellationToken cancellationToken)
    {
        var result = await CallAsync(
            "delete", name, 0, watch => client.DeleteObjectAsync(bucket, prefix + name, watch.Token), cancellationToken);
        if (result is { DeleteMarker: "true", VersionId: not "null" })
            _hasLeftDeleteMarker = true;
    }

    public async Task<bool> IsArchivedAsync(string name, CancellationToken cancellationToken)
    {
        // Reading an object of the class Intelligent-Tiering would move it to the dearest tier, so its metadata has to tell.
        var head = await CallAsync(
            "read", name, 0, watch => client.GetObjectMetadataAsync(bucket, prefix + name, watch.Token), cancellationToken);
        if (head.StorageClass == S3StorageClass.IntelligentTiering)
            return head.ArchiveStatus is not null;
        try
        {
            await ReadAsync(name, 0, new byte[1], cancellationToken);
            return false;
        }
        catch (ArchivedFileException)
        {
            return true;
        }
    }

    public async Task<bool> KeepsDeletedFilesAsync(CancellationToken cancellationToken) =>
        _hasLeftDeleteMarker || await CallAsync("ask", string.Empty, 0, watch => HasVersionsAsync(watch.Token), cancellationToken);

    public void Dispose() => client.Dispose();

    private static bool IsTransient(Exception error) => error switch
    {
        AmazonServiceException { StatusCode: 0, InnerException: { } cause } => IsTransient(cause),
        AmazonClientException { InnerException: AmazonClientException or AmazonServiceException or HttpRequestException } =>
            IsTransient(error.InnerException),
        AmazonServiceException failed => (int)failed.StatusCode is 408 or 429 or (>= 500 and not 501)
            || failed.ErrorCode is "RequestTimeout" or "IncompleteBody" or "BadDigest" or "OperationAborted",
        HttpRequestException { StatusCode: HttpStatusCode.ProxyAuthenticationRequired } => false,
        HttpRequestException { InnerException: AuthenticationException } => false,

        // .NET has refused to send the request, as it does for a header that is not ASCII.
        HttpRequestException { HttpRequestError: HttpRequestError.Unknown, StatusCode: null, InnerException: null } => false,
        _ => error is HttpRequestException or IOException or SocketException or TimeoutException,
    };

    /// <summary>
    /// Garage and Backblaze B2 use the same status and code for a full bucket as for a key that may not write, so only their text tells.
    /// The two must not be confused, because a prune deletes without its lock if it knows that no other writer can get one either.
    /// </summary>
    private static bool IsOverQuota(AmazonServiceException error) => error switch
    {
        { StatusCode: HttpStatusCode.InsufficientStorage } or { ErrorCode: "QuotaExceeded" or "XMinioAdminBucketQuotaExceeded" } => true,
        { StatusCode: HttpStatusCode.Forbidden } => error.Message.Contains("quota is reached", StringComparison.OrdinalIgnoreCase)
            || error.Message.Contains("storage cap exceeded", StringComparison.OrdinalIgnoreCase),
        _ => false,
    };

    private static string Describe(Exception error) => error.GetBaseException() is AuthenticationException rejected
        ? $"{rejected.Message.TrimEnd('.')}. Check the endpoint, and name a private authority in AWS_CA_BUNDLE or the profile's ca_bundle"
        : error.Message;

    private async Task<bool> HasVersionsAsync(CancellationToken cancellationToken)
    {
        try
        {
            return (await client.GetBucketVersioningAsync(bucket, cancellationToken)).VersioningConfig?.Status == VersionStatus.Enabled;
        }
        catch (AmazonServiceException error) when (!IsTransient(error))
        {
            // Many keys may not ask this, and many servers cannot answer. The response to a deletion still shows it.
            return false;
        }
    }

    private async Task<PutObjectResponse> PutAsync(string name, ReadOnlyMemory<byte> content, TransferWatch watch)
    {
        var bytes = MemoryMarshal.TryGetArray(content, out var segment) ? segment : content.ToArray();
        using var stream = new WatchedContent(bytes, watch);
        var request = new PutObjectRequest { BucketName = bucket, Key = prefix + name, InputStream = stream, UseChunkEncoding = false };
#pragma warning disable CA5351 // S3 defines this checksum against damage in transit. It protects no secret.
        request.Headers.ContentMD5 = Convert.ToBase64String(MD5.HashData(content.Span));
#pragma warning restore CA5351
        return await client.PutObjectAsync(request, watch.Token);
    }

    private async Task<int> ReadRangeAsync(string name, long offset, Memory<byte> buffer, TransferWatch watch)
    {
        var range = new ByteRange(offset, offset + buffer.Length - 1);
        var request = new GetObjectRequest { BucketName = bucket, Key = prefix + name, ByteRange = range };
        try
        {
            using var response = await client.GetObjectAsync(request, watch.Token);
            var length = 0;
            while (length < buffer.Length && await response.ResponseStream.ReadAsync(buffer[length..], watch.Token) is > 0 and var read)
            {
                length += read;
                watch.Advance();
            }

            return length;
        }
        catch (AmazonS3Exception error) when (error.StatusCode == HttpStatusCode.RequestedRangeNotSatisfiable)
        {
            return 0;
        }
    }

    private Task<T> CallAsync<T>(
        string verb, string name, int bytes, Func<TransferWatch, Task<T>> call, CancellationToken cancellationToken)
    {
        var path = $"{Location}/{name}";
        return retry.RunAsync(CallOnceAsync, cancellationToken);

        async Task<T> CallOnceAsync()
        {
            // A bucket is not probed, because its provider charges for each request.
            using var watch = new TransferWatch(null, retry.Time, cancellationToken);
            if (bytes <= MaxShortCallBytes)
                watch.StuckTimeout = ShortCallTimeout;
            try
            {
                return await call(watch);
            }
            catch (Exception error) when (error is AmazonServiceException or AmazonClientException or HttpRequestException
                || IsTransient(error))
            {
                var text = $"cannot {verb} {path}: {Describe(error)}";
                throw (error as AmazonServiceException) switch
                {
                    { StatusCode: HttpStatusCode.NotFound } when verb == "read" => new FileNotFoundException(text, error),
                    { ErrorCode: "InvalidObjectState" } => new ArchivedFileException(path, error),
                    { } refusal when IsOverQuota(refusal) => new IOException(text, BackupStores.NoSpace),
                    _ => IsTransient(error) ? new TransientStoreException(text, error) : new IOException(text, error),
                };
            }
            catch (OperationCanceledException error) when (!cancellationToken.IsCancellationRequested)
            {
                throw new TransientStoreException($"cannot {verb} {path}: the server did not respond in time", error);
            }
        }
    }

    /// <summary>
    /// The SDK reads the content as fast as the connection takes it, and all its ways to read end in one method. What it has read may
    /// still wait in the buffers of a socket, a tunnel or a proxy, where nothing shows its progress. So the request is stuck only after
    /// the time that those bytes need on a very slow link.
    /// </summary>
    private sealed class WatchedContent(ArraySegment<byte> bytes, TransferWatch watch)
        : MemoryStream(bytes.Array!, bytes.Offset, bytes.Count, writable: false)
    {
        private const long MaxBufferedBytes = 8 << 20;
        private const long MinBytesPerSecond = 4 << 10;

        private readonly TimeSpan _stuckTimeout = watch.StuckTimeout;

        public override int Read(byte[] buffer, int offset, int count)
        {
            var read = base.Read(buffer, offset, count);
            watch.StuckTimeout = _stuckTimeout + TimeSpan.FromSeconds(Math.Min(Position, MaxBufferedBytes) / MinBytesPerSecond);
            watch.Advance();
            return read;
        }
    }
}
