using System.Net;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;

namespace Cluster.Backup;

/// <summary>Keeps backups below a prefix of an S3 bucket.</summary>
internal sealed class S3Store(AmazonS3Client client, string bucket, string prefix) : IBackupStore
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromMinutes(15);

    public string Location => $"s3://{bucket}/{prefix}".TrimEnd('/');

    public bool IsRemote => true;

    /// <summary>Opens <c>bucket/prefix</c> with the SDK's usual sources of credentials, region and endpoint.</summary>
    public static IBackupStore Open(string path)
    {
        var endpoint = Environment.GetEnvironmentVariable("AWS_ENDPOINT_URL_S3") ?? Environment.GetEnvironmentVariable("AWS_ENDPOINT_URL");
        try
        {
            return Open(path, new AmazonS3Client(CreateConfiguration(endpoint, Environment.GetEnvironmentVariable("AWS_REGION"))));
        }
        catch (AmazonClientException error)
        {
            throw new BackupException($"cannot use S3: {error.Message.TrimEnd('.')}. Set AWS_REGION, or AWS_ENDPOINT_URL", error);
        }
    }

    public static S3Store Open(string path, AmazonS3Client client) =>
        path.TrimEnd('/').Split('/', 2) is [var bucket, var prefix]
            ? new(client, bucket, prefix + "/")
            : new(client, path.TrimEnd('/'), "");

    public static AmazonS3Config CreateConfiguration(string? endpoint, string? region)
    {
        // Many other servers than Amazon's reject the SDK's newer checksums, or ignore them. They all check Content-MD5.
        var configuration = new AmazonS3Config
        {
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        };
        if (!string.IsNullOrEmpty(endpoint))
        {
            configuration.ServiceURL = endpoint;
            configuration.ForcePathStyle = true;
            configuration.AuthenticationRegion = string.IsNullOrEmpty(region) ? "us-east-1" : region;
        }

        return configuration;
    }

    public async IAsyncEnumerable<StoredFile> ListAsync(string folder, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var request = new ListObjectsV2Request { BucketName = bucket, Prefix = folder.Length == 0 ? prefix : $"{prefix}{folder}/" };
        ListObjectsV2Response page;
        do
        {
            page = await CallAsync("list", folder, token => client.ListObjectsV2Async(request, token), cancellationToken);

            // Web consoles create an empty object for a folder.
            foreach (var item in (page.S3Objects ?? []).Where(static item => !item.Key.EndsWith('/')))
                yield return new(item.Key[prefix.Length..], item.Size ?? 0, (item.LastModified ?? DateTime.UnixEpoch).ToUniversalTime());
            request.ContinuationToken = page.NextContinuationToken;
        }
        while (page.IsTruncated == true);
    }

    public Task<int> ReadAsync(string name, long offset, Memory<byte> buffer, CancellationToken cancellationToken) =>
        buffer.IsEmpty
            ? Task.FromResult(0)
            : CallAsync("read", name, token => ReadRangeAsync(name, offset, buffer, token), cancellationToken);

    public async Task WriteAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        var bytes = MemoryMarshal.TryGetArray(content, out var segment) ? segment : content.ToArray();
        using var stream = new MemoryStream(bytes.Array!, bytes.Offset, bytes.Count, writable: false);
        var request = new PutObjectRequest { BucketName = bucket, Key = prefix + name, InputStream = stream, UseChunkEncoding = false };
#pragma warning disable CA5351 // S3 defines this checksum against damage in transit. It protects no secret.
        request.Headers.ContentMD5 = Convert.ToBase64String(MD5.HashData(content.Span));
#pragma warning restore CA5351
        await CallAsync("write", name, token => client.PutObjectAsync(request, token), cancellationToken);
    }

    public Task DeleteAsync(string name, CancellationToken cancellationToken) =>
        CallAsync("delete", name, token => client.DeleteObjectAsync(bucket, prefix + name, token), cancellationToken);

    public void Dispose() => client.Dispose();

    private async Task<int> ReadRangeAsync(string name, long offset, Memory<byte> buffer, CancellationToken cancellationToken)
    {
        var range = new ByteRange(offset, offset + buffer.Length - 1);
        var request = new GetObjectRequest { BucketName = bucket, Key = prefix + name, ByteRange = range };
        try
        {
            using var response = await client.GetObjectAsync(request, cancellationToken);
            return await response.ResponseStream.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, cancellationToken);
        }
        catch (AmazonS3Exception error) when (error.StatusCode == HttpStatusCode.RequestedRangeNotSatisfiable)
        {
            return 0;
        }
        catch (AmazonS3Exception error) when (error.StatusCode == HttpStatusCode.NotFound)
        {
            throw new FileNotFoundException($"{Location}/{name} does not exist", error);
        }
    }

    private async Task<T> CallAsync<T>(string verb, string name, Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken)
    {
        using var limited = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limited.CancelAfter(CallTimeout);
        try
        {
            return await call(limited.Token);
        }
        catch (Exception error) when (error is AmazonServiceException or AmazonClientException or HttpRequestException or TimeoutException)
        {
            throw new IOException($"cannot {verb} {Location}/{name}: {error.Message}", error);
        }
        catch (OperationCanceledException error) when (!cancellationToken.IsCancellationRequested)
        {
            throw new IOException($"cannot {verb} {Location}/{name}: the server did not respond in time", error);
        }
    }
}
