using Amazon.Runtime;
using Amazon.S3;

namespace Cluster.Backup.Tests;

/// <summary>Runs against SeaweedFS on loopback. The clients get their credentials and endpoint, so the SDK looks for none.</summary>
public sealed class S3Tests : IDisposable
{
    private readonly TestLocation _location = new();
    private readonly SeaweedServer _server = new();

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
        using var store = S3Store.Open("backups/cluster/", CreateClient(SeaweedServer.Secret));

        await StoreContract.CheckAsync(store, _location);

        using var whole = S3Store.Open("backups", CreateClient(SeaweedServer.Secret));
        await Assert.ThrowsAsync<BackupException>(() => Catalog.ReadAsync(whole, default));
        using var denied = S3Store.Open("backups/cluster", CreateClient("wrong"));
        Assert.Contains("s3://backups/cluster", (await Assert.ThrowsAsync<IOException>(() => Catalog.ReadAsync(denied, default))).Message);
    }

    private AmazonS3Client CreateClient(string secret)
    {
        var configuration = S3Store.CreateConfiguration(_server.Url, "us-east-1");
        configuration.MaxErrorRetry = 0;
        return new(new BasicAWSCredentials(SeaweedServer.AccessKey, secret), configuration);
    }
}
