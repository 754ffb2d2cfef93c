using System.Diagnostics;
using System.Text;
using Amazon.Runtime;
using Amazon.S3;
using Cluster.Testing.LocalIpfs;

namespace Cluster.Backup.Tests;

/// <summary>Runs against SeaweedFS on loopback. The clients get their credentials and endpoint, so the SDK looks for none.</summary>
public sealed class S3Tests : IDisposable
{
    private const string AccessKey = "test-access";
    private const string Secret = "test-secret";

    private readonly TestLocation _location = new();
    private readonly PortReservation _ports = PortReservation.Take();
    private readonly StringBuilder _log = new();
    private Process? _server;

    private int S3Port => _ports.First + 6;

    public void Dispose()
    {
        _server?.Kill();
        _server?.WaitForExit();
        _server?.Dispose();
        _ports.Dispose();
        _location.Dispose();
    }

    [ProgramFact("weed")]
    public async Task A_bucket_behaves_as_a_store()
    {
        using var client = await StartAsync();
        await client.PutObjectAsync(new() { BucketName = "backups", Key = "cluster-of-others", ContentBody = "foreign" });
        using var store = S3Store.Open("backups/cluster/", CreateClient(Secret));

        await StoreContract.CheckAsync(store, _location);

        using var whole = S3Store.Open("backups", CreateClient(Secret));
        await Assert.ThrowsAsync<BackupException>(() => Catalog.ReadAsync(whole, default));
        using var denied = S3Store.Open("backups/cluster", CreateClient("wrong"));
        Assert.Contains("s3://backups/cluster", (await Assert.ThrowsAsync<IOException>(() => Catalog.ReadAsync(denied, default))).Message);
    }

    private AmazonS3Client CreateClient(string secret)
    {
        var configuration = S3Store.CreateConfiguration($"http://127.0.0.1:{S3Port}", "us-east-1");
        configuration.MaxErrorRetry = 0;
        return new(new BasicAWSCredentials(AccessKey, secret), configuration);
    }

    private async Task<AmazonS3Client> StartAsync()
    {
        var folder = Directory.CreateDirectory(Path.Combine(_location.Folder, "weed")).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "s3.json"), $$"""
            {"identities": [{"name": "test", "credentials": [{"accessKey": "{{AccessKey}}", "secretKey": "{{Secret}}"}],
              "actions": ["Admin", "Read", "List", "Write"]}]}
            """);
        var ports = new[] { "master", "volume", "filer", "s3" }.SelectMany((part, i) =>
            new[] { $"-{part}.port={_ports.First + (2 * i)}", $"-{part}.port.grpc={_ports.First + (2 * i) + 1}" });
        string[] arguments =
        [
            "server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-s3", "-s3.config=s3.json", "-s3.port.iceberg=0",
            "-master.telemetry=false", "-master.peers=none", "-master.volumeSizeLimitMB=16", "-volume.max=20", "-volume.minFreeSpace=0",
            $"-filer.localSocket={folder}/filer.sock", $"-s3.localSocket={folder}/s3.sock", .. ports,
        ];
        _server = Process.Start(new ProcessStartInfo("weed", arguments)
        {
            WorkingDirectory = folder,
            RedirectStandardError = true,
            Environment = { ["TMPDIR"] = folder },
        })!;
        _server.ErrorDataReceived += (_, line) => _log.AppendLine(line.Data);
        _server.BeginErrorReadLine();

        var client = CreateClient(Secret);
        await Eventually.HoldsAsync(TimeSpan.FromMinutes(2), CreateBucketAsync, _log.ToString);
        return client;

        async Task<string?> CreateBucketAsync()
        {
            Assert.False(_server.HasExited, _server.HasExited ? _log.ToString() : null);
            return (await Record.ExceptionAsync(() => client.PutBucketAsync("backups")))?.Message;
        }
    }
}
