using System.Net;
using System.Text;
using Cluster.Contracts.V1;
using Cluster.Hosting.Clients;
using Cluster.Hosting.Configuration;
using Cluster.Hosting.Tls;
using Grpc.Core;

namespace Cluster.Hosting.Tests;

/// <summary>A service on TCP: its token, mutual TLS, and the socket beside the port.</summary>
public sealed class TcpEndpointTests : IAsyncLifetime
{
    private const string Token = "0123456789abcdef0123456789abcdef";

    private readonly IPEndPoint _address = TestPeer.FreeEndPoint();
    private readonly Dictionary<string, string> _variables = [];
    private readonly ConfigurationFolder _folder;

    public TcpEndpointTests()
    {
        Peer = new TestPeer(_variables);
        _folder = new ConfigurationFolder(Peer.Folder);
    }

    private TestPeer Peer { get; }

    private string Log => Encoding.UTF8.GetString(Peer.LogText.ToArray());

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await Peer.DisposeAsync();

    [Fact]
    public async Task A_renewed_token_replaces_the_earlier_one()
    {
        ServiceToken.WriteRandom(_folder);
        await StartAsync($"http://{_address}");

        await CallAsync(_variables);
        var error = await Assert.ThrowsAsync<RpcException>(() => CallAsync(Peer.Channels));
        Assert.Equal(StatusCode.Unauthenticated, error.StatusCode);
        Assert.Contains("ipfs-cluster-service service-token", error.Status.Detail);
        Assert.DoesNotContain("WARN", Log);
    }

    [Fact]
    public void The_variable_takes_precedence_over_the_file()
    {
        ServiceToken.WriteRandom(_folder);
        Assert.Equal(Token, ServiceToken.Load(_folder, _ => Token)!.Value);
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public void A_token_file_may_have_a_byte_order_mark_and_Windows_line_ends(string encoding)
    {
        File.WriteAllText(_folder.ServiceToken, Token + "\r\n", Encoding.GetEncoding(encoding));
        Assert.Equal(Token, ServiceToken.Load(_folder, _ => null)!.Value);
    }

    [Theory]
    [InlineData("")]
    [InlineData("short")]
    [InlineData(Token + "\n" + Token)]
    public void An_invalid_token_is_an_error_and_no_reason_to_derive_one(string text)
    {
        File.WriteAllText(_folder.ServiceToken, text);
        Assert.Contains(_folder.ServiceToken, Assert.Throws<StartupException>(() => ServiceToken.Load(_folder, _ => null)).Message);
        Assert.Contains(ServiceToken.Variable, Assert.Throws<StartupException>(() => ServiceToken.Load(_folder, _ => text)).Message);
    }

    [Fact]
    public async Task Mutual_TLS_needs_both_the_certificate_of_the_peer_and_its_token()
    {
        Secure();
        await StartAsync($"https://{_address}");
        var foreign = new ServiceCertificate(new ConfigurationFolder(Directory.CreateDirectory(Peer.Folder + "/foreign").FullName));
        foreign.Write([], TimeProvider.System);

        await CallAsync(_variables);
        await Assert.ThrowsAsync<RpcException>(() => CallWithCertificateAsync("", ""));
        await Assert.ThrowsAsync<RpcException>(() => CallWithCertificateAsync(foreign.CertificatePath, foreign.KeyPath));
        _variables[ServiceToken.Variable] = Token;
        Assert.Equal(StatusCode.Unauthenticated, (await Assert.ThrowsAsync<RpcException>(() => CallAsync(_variables))).StatusCode);
    }

    [Fact]
    public async Task A_service_and_its_client_both_load_a_renewed_certificate()
    {
        Secure();
        await StartAsync($"https://{_address}");
        var clock = new FakeTimeProvider();
        using var channels = new ServiceChannels(
            new ServiceEndpoints(Peer.Folder, _variables.GetValueOrDefault),
            ServiceToken.Load(_folder, _variables.GetValueOrDefault),
            ServiceTls.FromEnvironment(_variables.GetValueOrDefault, timeProvider: clock));

        // The certificate is its own authority, so a call succeeds only if both sides have the same one.
        new ServiceCertificate(_folder).Write([_address.Address.ToString()], TimeProvider.System);
        clock.Advance(TlsFiles.CheckInterval);

        await Eventually.HoldsAsync(async () => await Record.ExceptionAsync(() => CallAsync(channels)) is null);
        await Eventually.HoldsAsync(() => Log.Contains("loaded the changed TLS files"));
    }

    [Fact]
    public async Task TLS_without_an_authority_for_clients_needs_no_certificate_of_them()
    {
        Secure();
        _variables.Remove(ServiceTls.ClientAuthorityVariable);
        await StartAsync($"https://{_address}");

        await CallWithCertificateAsync("", "");
    }

    [Fact]
    public async Task An_authority_for_clients_is_rejected_with_an_endpoint_without_TLS()
    {
        Secure();
        var error = await Assert.ThrowsAsync<StartupException>(() => StartAsync($"http://{_address}"));
        Assert.Contains("must start with https://", error.Message);
    }

    [Fact]
    public async Task The_socket_stays_beside_the_port_and_needs_no_credentials()
    {
        Secure();
        await StartAsync($"https://{_address}");

        await CallAsync(new Dictionary<string, string>());
    }

    [Fact]
    public async Task A_folder_that_cannot_hold_the_socket_leaves_the_port_working()
    {
        await File.WriteAllTextAsync(Peer.Endpoints.SocketFolder, "");
        await StartAsync($"http://{_address}");

        await CallAsync(Peer.Channels);
        Assert.Contains("listening on TCP only", Log);
    }

    [Theory]
    [InlineData("http://0.0.0.0:9200")]
    [InlineData("https://[::]:9200")]
    public async Task A_service_with_a_wildcard_address_is_called_on_its_socket(string endpoint)
    {
        await StartAsync($"http://{_address}");

        _variables[ServiceName.Tracker.EndpointVariable] = endpoint;
        Assert.Equal(Peer.Endpoints.GetSocket(ServiceName.Tracker), Peer.Endpoints.GetTarget(ServiceName.Tracker));
        await CallAsync(_variables);
    }

    private static async Task CallAsync(ServiceChannels channels)
    {
        var client = new Tracker.TrackerClient(channels.For(ServiceName.Tracker));
        Assert.NotNull(await client.QueueSizeAsync(new Empty(), deadline: DateTime.UtcNow.AddMinutes(2)));
    }

    private async Task CallAsync(Dictionary<string, string> variables)
    {
        using var channels = new ServiceChannels(
            new ServiceEndpoints(Peer.Folder, variables.GetValueOrDefault),
            ServiceToken.Load(_folder, variables.GetValueOrDefault),
            ServiceTls.FromEnvironment(variables.GetValueOrDefault));
        await CallAsync(channels);
    }

    private Task CallWithCertificateAsync(string certificate, string key) => CallAsync(new Dictionary<string, string>(_variables)
    {
        ["CLUSTER_TLS_CERT_FILE"] = certificate,
        ["CLUSTER_TLS_KEY_FILE"] = key,
    });

    private void Secure()
    {
        ServiceToken.WriteRandom(_folder);
        var certificate = new ServiceCertificate(_folder);
        certificate.Write([_address.Address.ToString()], TimeProvider.System);
        foreach (var (name, value) in certificate.Variables)
            _variables[name] = value;
    }

    private Task StartAsync(string endpoint)
    {
        _variables[ServiceName.Tracker.EndpointVariable] = endpoint;
        return Peer.StartAsync(ServiceName.Tracker, service => service.MapGrpc<EchoTracker>());
    }
}
