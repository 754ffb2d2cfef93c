using System.Diagnostics;
using System.Text;
using Amazon.Runtime;
using Amazon.S3;
using Cluster.Testing.LocalIpfs;

namespace Cluster.Backup.Tests;

/// <summary>SeaweedFS as an S3 server on loopback.</summary>
internal sealed class SeaweedServer : IDisposable
{
    public const string AccessKey = "test-access";
    public const string Secret = "test-secret";

    private readonly PortReservation _ports = PortReservation.Take();
    private readonly StringBuilder _log = new();
    private Process? _server;

    /// <summary>
    /// Hides the developer's own settings for AWS from this process and its children. Some of them override the endpoint, or make the
    /// SDK contact a proxy or the metadata service of a cloud.
    /// </summary>
    static SeaweedServer()
    {
        var names = Environment.GetEnvironmentVariables().Keys.Cast<string>();
        foreach (var name in names.Where(name => name.StartsWith("AWS_", StringComparison.Ordinal)))
            Environment.SetEnvironmentVariable(name, null);
        var absent = Path.Combine(AppContext.BaseDirectory, "no-aws-profiles");
        Environment.SetEnvironmentVariable("AWS_CONFIG_FILE", absent);
        Environment.SetEnvironmentVariable("AWS_SHARED_CREDENTIALS_FILE", absent);
        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
        var direct = Environment.GetEnvironmentVariable("no_proxy") ?? Environment.GetEnvironmentVariable("NO_PROXY");
        Environment.SetEnvironmentVariable("no_proxy", direct == "*" ? direct : $"127.0.0.1,{direct}".TrimEnd(','));
    }

    public string Url => $"http://127.0.0.1:{_ports.First + 6}";

    /// <summary>The assignments for a shell with which a client uses this server, and looks for no other settings.</summary>
    public string Variables => $"AWS_ENDPOINT_URL={Url} AWS_ENDPOINT_URL_S3={Url} AWS_REGION=us-east-1 AWS_EC2_METADATA_DISABLED=true "
        + $"AWS_ACCESS_KEY_ID={AccessKey} AWS_SECRET_ACCESS_KEY={Secret}";

    public void Dispose()
    {
        _server?.Kill();
        _server?.WaitForExit();
        _server?.Dispose();
        _ports.Dispose();
    }

    /// <summary>Starts the server with its files in a new folder, and creates the bucket <c>backups</c>.</summary>
    public async Task StartAsync(string folder)
    {
        Directory.CreateDirectory(folder);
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

        using var client = new AmazonS3Client(
            new BasicAWSCredentials(AccessKey, Secret),
            new AmazonS3Config { ServiceURL = Url, AuthenticationRegion = "us-east-1", ForcePathStyle = true, MaxErrorRetry = 0 });
        await Eventually.HoldsAsync(TimeSpan.FromMinutes(2), CreateBucketAsync, _log.ToString);

        async Task<string?> CreateBucketAsync()
        {
            Assert.False(_server.HasExited, _server.HasExited ? _log.ToString() : null);
            return (await Record.ExceptionAsync(() => client.PutBucketAsync("backups")))?.Message;
        }
    }
}
