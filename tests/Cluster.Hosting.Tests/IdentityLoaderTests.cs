using Cluster.Contracts.V1;
using Cluster.Hosting.Configuration;
using Google.Protobuf;
using Grpc.Core;
using Libp2p;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Hosting.Tests;

public sealed class IdentityLoaderTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("identity-").FullName;
    private readonly Identity _identity = Identity.Generate();
    private readonly List<string> _notices = [];

    private string File => Path.Combine(_folder, "identity.json");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void The_identity_comes_from_the_file()
    {
        Write("service.json", "{}");
        Write("identity.json", _identity.ToJson());
        Assert.Equal(_identity.Id, Load().Id);
        Assert.Empty(_notices);
    }

    [Fact]
    public void The_environment_takes_precedence_over_the_file()
    {
        Write("service.json", "{}");
        Write("identity.json", Identity.Generate().ToJson());
        Assert.Equal(_identity.Id, Load(Environment(_identity)).Id);
    }

    [Fact]
    public void The_environment_alone_is_enough()
    {
        Write("service.json", "{}");
        Assert.Equal(_identity.Id, Load(Environment(_identity)).Id);
        Assert.False(System.IO.File.Exists(File));
    }

    [Fact]
    public void An_old_configuration_hands_its_identity_over_to_the_file()
    {
        Write("service.json", $$"""{"cluster": {{_identity.ToJson()}}}""");
        Assert.Equal(_identity.Id, Load().Id);
        Assert.Equal([$"NOTICE: identity information extracted from {_folder}/service.json and saved as {File}."], _notices);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, System.IO.File.GetUnixFileMode(File));
        Assert.Equal(_identity.Id, Load().Id);
        Assert.Single(_notices);
    }

    [Fact]
    public void A_missing_identity_is_reported_with_the_file_and_the_command_that_creates_it()
    {
        Write("service.json", "{}");
        var error = Assert.Throws<StartupException>(() => Load());
        Assert.Equal(
            $"error loading configurations: {File} does not exist: create it with \"ipfs-cluster-service init\", or set CLUSTER_ID and CLUSTER_PRIVATEKEY",
            error.Message);
    }

    [Theory]
    [InlineData("""{"id": "x", "private_key": ""}""", "error loading identity from <file>: error decoding cluster ID: failed to parse peer ID: invalid cid: cid too short")]
    [InlineData("{", "error loading identity from <file>: unexpected end of JSON input")]
    public void An_invalid_file_is_reported_as_by_v1_1_6(string json, string expected)
    {
        Write("service.json", "{}");
        Write("identity.json", json);
        Assert.Equal(expected.Replace("<file>", File, StringComparison.Ordinal), Assert.Throws<StartupException>(() => Load()).Reason);
    }

    [Fact]
    public async Task Services_without_the_private_key_read_the_peer_ID_only()
    {
        await using var peer = new TestPeer();
        await System.IO.File.WriteAllTextAsync(Path.Combine(peer.Folder, "identity.json"), $$"""{"id": "{{_identity.Id}}"}""");
        var tracker = await peer.StartAsync(ServiceName.Tracker);
        Assert.Equal(_identity.Id, await LoadPeerIdAsync(tracker.Services));
    }

    [Fact]
    public async Task Services_next_to_consensus_need_the_file()
    {
        await using var peer = new TestPeer();
        var tracker = await peer.StartAsync(ServiceName.Tracker);
        var error = await Assert.ThrowsAsync<StartupException>(() => LoadPeerIdAsync(tracker.Services));
        Assert.Contains("identity.json does not exist: create it with \"ipfs-cluster-service init\"", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Services_in_containers_of_their_own_request_the_peer_ID_from_consensus()
    {
        await using var peer = new TestPeer(new() { ["CLUSTER_CONSENSUS_ENDPOINT"] = $"http://{TestPeer.FreeEndPoint()}" });
        await peer.StartAsync(ServiceName.Consensus, service =>
        {
            service.MapGrpc<IdService>();
            service.Services.AddSingleton(new IdService(_identity.Id));
        });
        var tracker = await peer.StartAsync(ServiceName.Tracker);
        Assert.Equal(_identity.Id, await LoadPeerIdAsync(tracker.Services));
    }

    private static Dictionary<string, string> Environment(Identity identity) =>
        new() { ["CLUSTER_ID"] = identity.Id.ToString(), ["CLUSTER_PRIVATEKEY"] = identity.Key.ToBase64() };

    private static Task<PeerId> LoadPeerIdAsync(IServiceProvider services) =>
        IdentityLoader.LoadPeerIdAsync(services.GetRequiredService<ServiceContext>(), TimeProvider.System, CancellationToken.None).WaitAsync(TimeSpan.FromSeconds(60));

    private Identity Load(Dictionary<string, string>? environment = null) => IdentityLoader.Load(_folder, environment ?? [], _notices.Add);

    private void Write(string file, string text) => System.IO.File.WriteAllText(Path.Combine(_folder, file), text);

    private sealed class IdService(PeerId id) : Contracts.V1.Cluster.ClusterBase
    {
        public override Task<PeerInfo> Id(IdRequest request, ServerCallContext context) =>
            Task.FromResult(new PeerInfo { Id = ByteString.CopyFrom(id.ToBytes()) });
    }
}
