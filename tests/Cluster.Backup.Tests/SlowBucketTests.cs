using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;

namespace Cluster.Backup.Tests;

/// <summary>A bucket that moves ten bytes a second, and one that stands still.</summary>
public sealed class SlowBucketTests
{
    private const int FileBytes = 100_000;

    private readonly FakeTimeProvider _time = new();
    private readonly List<string> _warnings = [];

    [Fact]
    public async Task A_request_takes_as_long_as_its_bytes_move()
    {
        using var store = Open(new CrawlingClient(_time, stopsAt: int.MaxValue));

        await store.WriteAsync("pack", new byte[FileBytes], default);

        Assert.Equal(FileBytes, await store.ReadAsync("pack", 0, new byte[FileBytes], default));
        Assert.Empty(_warnings);
    }

    [Fact]
    public async Task A_request_that_stands_still_for_two_minutes_is_tried_again()
    {
        using var store = Open(new CrawlingClient(_time, stopsAt: 1000));
        using var ended = new CancellationTokenSource();

        var writing = store.WriteAsync("pack", new byte[FileBytes], ended.Token);
        await Eventually.HoldsAsync(() => _warnings.Count > 0);

        Assert.StartsWith("cannot write s3://backups/pack: the server did not respond in time", _warnings[0]);
        await ended.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => writing);
    }

    [Theory]
    [InlineData(128, false)]
    [InlineData(890, false)]
    [InlineData(910, true)]
    public async Task A_pack_that_buffers_have_taken_gets_the_time_that_a_slow_link_needs(int seconds, bool isRepeated)
    {
        using var store = Open(new BufferingClient(_time, TimeSpan.FromSeconds(seconds)));
        using var ended = new CancellationTokenSource();

        var writing = store.WriteAsync("pack", new byte[3_200_000], ended.Token);
        await Eventually.HoldsAsync(() => writing.IsCompleted || _warnings.Count > 0);

        Assert.Equal((isRepeated, !isRepeated), (_warnings.Count > 0, writing.IsCompletedSuccessfully));
        await ended.CancelAsync();
        await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    private S3Store Open(AmazonS3Client client) => S3Store.Open("backups", client, new StoreRetry(_time, _warnings.Add));

    private sealed class CrawlingClient(FakeTimeProvider time, int stopsAt)
        : AmazonS3Client(new AnonymousAWSCredentials(), new AmazonS3Config { ServiceURL = "http://127.0.0.1:1" })
    {
        public override async Task<PutObjectResponse> PutObjectAsync(
            PutObjectRequest request, CancellationToken cancellationToken = default)
        {
            while (await request.InputStream.ReadAsync(new byte[1000], cancellationToken) > 0)
            {
                time.Advance(TimeSpan.FromSeconds(request.InputStream.Position >= stopsAt ? 120 : 100));
                cancellationToken.ThrowIfCancellationRequested();
            }

            return new();
        }

        public override Task<GetObjectResponse> GetObjectAsync(GetObjectRequest request, CancellationToken cancellationToken = default) =>
            Task.FromResult(new GetObjectResponse { ResponseStream = new CrawlingStream(time) });
    }

    private sealed class BufferingClient(FakeTimeProvider time, TimeSpan responseTime)
        : AmazonS3Client(new AnonymousAWSCredentials(), new AmazonS3Config { ServiceURL = "http://127.0.0.1:1" })
    {
        public override async Task<PutObjectResponse> PutObjectAsync(
            PutObjectRequest request, CancellationToken cancellationToken = default)
        {
            await request.InputStream.CopyToAsync(Stream.Null, cancellationToken);
            time.Advance(responseTime);
            cancellationToken.ThrowIfCancellationRequested();
            return new();
        }
    }

    private sealed class CrawlingStream(FakeTimeProvider time) : MemoryStream(new byte[FileBytes])
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            time.Advance(TimeSpan.FromSeconds(100));
            return base.ReadAsync(buffer[..1000], cancellationToken);
        }
    }
}
