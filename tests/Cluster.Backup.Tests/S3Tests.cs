using System.Net;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;

namespace Cluster.Backup.Tests;

/// <summary>Runs against SeaweedFS on loopback. The clients get their credentials and endpoint, so the SDK looks for none.</summary>
public sealed class S3Tests : IDisposable
{
    private readonly TestLocation _location = new();
    private readonly SeaweedServer _server = new();

    private StoreRetry Retry => new(TimeProvider.System, _location.Warnings.Add);

    public void Dispose()
    {
        _server.Dispose();
        _location.Dispose();
    }

    [ProgramFact("weed")]
    public async Task A_bucket_behaves_as_a_store()
    {
        await _server.StartAsync(Path.Combine(_location.Folder, "weed"));
        using var client = CreateClient(SeaweedServer.Secret);
        await client.PutObjectAsync(new() { BucketName = "backups", Key = "cluster-of-others", ContentBody = "foreign" });
        using var store = S3Store.Open("backups/cluster/", CreateClient(SeaweedServer.Secret), Retry);

        await StoreContract.CheckAsync(store, _location);

        using var whole = S3Store.Open("backups", CreateClient(SeaweedServer.Secret), Retry);
        await Assert.ThrowsAsync<BackupException>(() => Catalog.ReadAsync(whole, default));
        using var denied = S3Store.Open("backups/cluster", CreateClient("wrong"), Retry);
        Assert.Contains("s3://backups/cluster", (await Assert.ThrowsAsync<IOException>(() => Catalog.ReadAsync(denied, default))).Message);

        Assert.False(await store.KeepsDeletedFilesAsync(default));
        await client.PutBucketVersioningAsync(new() { BucketName = "backups", VersioningConfig = new() { Status = "Enabled" } });
        Assert.True(await store.KeepsDeletedFilesAsync(default));
    }

    [Theory]
    [InlineData("", 1, "first", true)]
    [InlineData("AWS_PROFILE=nas", 2, "second", false)]
    [InlineData("AWS_PROFILE=nas AWS_DEFAULT_REGION=given AWS_ENDPOINT_URL=http://127.0.0.1:4", 4, "given", false)]
    [InlineData("AWS_PROFILE=absent AWS_ENDPOINT_URL_S3=http://127.0.0.1:5", 5, "us-east-1", true)]
    public void Variables_and_profiles_give_the_endpoint_region_and_addressing(string assignments, int port, string region, bool usesPaths)
    {
        var variables = assignments.Split(' ').Select(word => word.Split('=')).ToDictionary(pair => pair[0], pair => pair[^1]);
        File.WriteAllText(variables["AWS_CONFIG_FILE"] = Path.Combine(_location.Folder, "config"), "\uFEFF" + """
            [default]
            region=first
            endpoint_url = http://127.0.0.1:1
            [profile nas]
            s3 =
              addressing_style = virtual
            region = second # a comment
            services = own
            [services own]
            s3 =
              endpoint_url = http://127.0.0.1:2
            sts =
              endpoint_url = http://127.0.0.1:3
            """.ReplaceLineEndings("\r\n"));

        var read = new AwsSettings(name => variables.GetValueOrDefault(name)).ConfigureS3();

        Assert.Equal((port, region, usesPaths), (new Uri(read.ServiceURL).Port, read.AuthenticationRegion, read.ForcePathStyle));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(6)]
    public async Task Trouble_at_the_store_is_reported_and_waited_for_up_to_five_minutes(int minutes)
    {
        var clock = new RecordingTimeProvider();
        var end = clock.GetUtcNow().AddMinutes(minutes);
        var running = new StoreRetry(clock, _location.Warnings.Add)
            .RunAsync(() => clock.GetUtcNow() < end ? throw new TransientStoreException("busy") : Task.FromResult(1), default);
        foreach (var seconds in ((int[])[1, 2, 4, 8, 10]).Take(minutes))
        {
            await Eventually.HoldsAsync(() => clock.TimersIn(TimeSpan.FromSeconds(seconds)) > 0);
            clock.Advance(TimeSpan.FromMinutes(1));
        }

        Assert.Equal(minutes > 5 ? "busy" : null, (await Record.ExceptionAsync(() => running))?.Message);
        Assert.Equal("busy. Trying again for up to 240 s.", _location.Warnings[1]);
    }

    [Fact]
    public async Task A_password_that_the_proxy_rejects_is_not_tried_for_minutes()
    {
        using var store = S3Store.Open("backups", new RejectedClient(), new StoreRetry(_location.Clock, note => Assert.Fail(note)));
        Assert.Contains("407", (await Assert.ThrowsAsync<IOException>(() => Catalog.ReadAsync(store, default))).Message);
    }

    [Theory]
    [InlineData(400, "XMinioAdminBucketQuotaExceeded", "Bucket quota exceeded", true)]
    [InlineData(403, "AccessDenied", "Forbidden: Bucket size quota is reached", true)]
    [InlineData(403, "AccessDenied", "Forbidden: Object quota is reached", true)]
    [InlineData(403, "AccessDenied", "Cannot upload files, storage cap exceeded.", true)]
    [InlineData(403, "AccessDenied", "Transaction cap exceeded", false)]
    [InlineData(403, "AccessDenied", "User is not authorized to perform s3:PutObject on arn:aws:s3:::quota", false)]
    public async Task A_full_bucket_is_told_from_a_key_that_may_not_write(int status, string code, string message, bool isFull)
    {
        var refusal = new AmazonS3Exception(message) { StatusCode = (HttpStatusCode)status, ErrorCode = code };
        using var store = S3Store.Open("backups", new RefusingClient(refusal), Retry);

        Assert.Equal(isFull, BackupStores.IsFull(await Assert.ThrowsAsync<IOException>(() => store.WriteAsync("a", new byte[1], default))));
    }

    private AmazonS3Client CreateClient(string secret)
    {
        var configuration = new AwsSettings(name => name == "AWS_ENDPOINT_URL" ? _server.Url : null).ConfigureS3();
        Assert.StartsWith(_server.Url, configuration.ServiceURL);
        configuration.MaxErrorRetry = 0;
        return new(new BasicAWSCredentials(SeaweedServer.AccessKey, secret), configuration);
    }

    private sealed class RejectedClient()
        : AmazonS3Client(new AnonymousAWSCredentials(), new AmazonS3Config { ServiceURL = "http://127.0.0.1:1" })
    {
        public override Task<ListObjectsV2Response> ListObjectsV2Async(
            ListObjectsV2Request request, CancellationToken cancellationToken = default) =>
            throw new HttpRequestException("the proxy has answered 407", null, HttpStatusCode.ProxyAuthenticationRequired);
    }

    private sealed class RefusingClient(AmazonS3Exception refusal)
        : AmazonS3Client(new AnonymousAWSCredentials(), new AmazonS3Config { ServiceURL = "http://127.0.0.1:1" })
    {
        public override Task<PutObjectResponse> PutObjectAsync(PutObjectRequest request, CancellationToken cancellationToken = default) =>
            throw refusal;
    }
}
