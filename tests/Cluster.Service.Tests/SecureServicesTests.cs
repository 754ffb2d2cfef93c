using Cluster.CommandLine;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Service.Commands;
using Cluster.Testing.LocalIpfs;

namespace Cluster.Service.Tests;

public sealed class SecureServicesTests : IAsyncLifetime
{
    private readonly ConfigurationFolder _folder = new(ServiceProcessFixture.NewFolder());

    public async ValueTask InitializeAsync() => await RunAsync(0, "init");

    public ValueTask DisposeAsync()
    {
        Directory.Delete(_folder.Root, recursive: true);
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task A_directory_without_a_peer_is_not_taken_for_a_missing_token()
    {
        File.Delete(_folder.Configuration);
        Assert.Contains("there is no configuration in", (await RunAsync(1, "service-token")).Error);
    }

    [Fact]
    public async Task A_directory_that_is_given_as_an_argument_is_named_as_ignored() =>
        Assert.Contains("ignoring other", (await RunAsync(1, "service-token", "other")).Error);

    [Fact]
    public async Task Token_and_key_are_private_and_stay_until_they_are_renewed()
    {
        Assert.Contains(ServiceToken.MissingError, (await RunAsync(1, "service-token")).Error);

        var certificate = new ServiceCertificate(_folder);
        Assert.Contains($"CLUSTER_TLS_CLIENT_CA_FILE={certificate.CertificatePath}\n", (await RunAsync(0, "secure-services")).Output);
        string[] files = [_folder.ServiceToken, certificate.KeyPath];
        var first = files.Select(File.ReadAllText).ToArray();
        Assert.All(files, file => Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file)));
        Assert.Equal((first[0], ""), await RunAsync(0, "service-token"));

        await RunAsync(0, "secure-services", "localhost");
        Assert.Contains("--renew", (await RunAsync(1, "secure-services", "peer.example")).Error);
        Assert.Equal(first, files.Select(File.ReadAllText));

        await RunAsync(0, "secure-services", "--renew", "peer.example", "192.0.2.1");
        Assert.Empty(first.Intersect(files.Select(File.ReadAllText)));
        Assert.True(certificate.Covers("peer.example") && certificate.Covers("192.0.2.1"));
    }

    [Fact]
    public async Task A_running_peer_keeps_its_credentials()
    {
        await using var daemon = ServiceProcessFixture.Start(_folder.Root, ["daemon"]);
        await daemon.ReadyAsync();

        Assert.Contains("lock", (await RunAsync(1, "secure-services")).Error);
        Assert.False(File.Exists(_folder.ServiceToken));
    }

    [Fact]
    public async Task A_peer_that_listens_on_TCP_makes_a_token_that_no_other_member_can_compute()
    {
        using var port = PortReservation.Take();
        var variables = new Dictionary<string, string> { [ServiceName.Monitor.EndpointVariable] = $"http://127.0.0.1:{port.First}" };
        await using var daemon = ServiceProcessFixture.Start(_folder.Root, ["daemon"], variables);
        await daemon.ReadyAsync();

        Assert.Equal((await File.ReadAllTextAsync(_folder.ServiceToken), ""), await RunAsync(0, "service-token"));
    }

    [Fact]
    public async Task A_URL_in_place_of_a_host_is_rejected() =>
        Assert.Contains("neither a host name", (await RunAsync(1, "secure-services", "https://peer.example")).Error);

    private async Task<(string Output, string Error)> RunAsync(int exitCode, params string[] arguments)
    {
        using StringWriter output = new(), error = new();
        var streams = new StandardStreams(output, error, TextReader.Null, new Dictionary<string, string>());
        var code = await CommandLineRunner.RunAsync(ServiceProgram.Create(), ["--config", _folder.Root, .. arguments], streams, default);
        Assert.True(code == exitCode, $"exit code {code}: {error}");
        return (output.ToString(), error.ToString());
    }
}
