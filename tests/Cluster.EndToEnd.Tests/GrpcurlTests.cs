using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Ipld;

namespace Cluster.EndToEnd.Tests;

/// <summary>The contracts of the services with grpcurl, which learns them by reflection.</summary>
public sealed class GrpcurlTests
{
    [ProgramFact("grpcurl")]
    public async Task A_header_makes_identifiers_text_and_reflection_has_both_names()
    {
        await using var cluster = await ClusterBuilder.DefaultPeers().StartAsync();
        var peer = cluster.Peer;
        var (socket, cid) = ($"unix://{peer.Folder}/run/consensus.sock", InlineCids.Create(31, 0));
        var request = $$"""{"cid":"{{cid}}"}""";
        Assert.Equal(peer.Id, (string?)JsonNode.Parse(await CallAsync("Cluster/Id", "{}"))!["id"]);
        Assert.Equal(cid, (string?)JsonNode.Parse(await CallAsync("Cluster/Pin", request))!["cid"]);
        Assert.Contains(peer.Id, await CallAsync("Cluster/StatusAll", "{}"));
        Assert.Contains(cid, await CallAsync("Cluster/Calls", $$"""{"calls":[{"id":1,"allocation":{{request}}}]}"""));
        Assert.Contains("Code: InvalidArgument\n  Message: invalid CID \"x\"", await CallAsync("Cluster/Pin", """{"cid":"x"}"""));
        Assert.Contains(Convert.ToBase64String(Cid.Parse(cid).Bytes), await RunAsync(socket, "ipfscluster.v1.State/List"));

        const string Alpha = "grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo";
        foreach (var target in new[] { socket, peer.Rest.Authority })
            Assert.Contains("ipfscluster.api.v1.EventService", await RunAsync("-d", """{"list_services":""}""", target, Alpha));
        Assert.Contains(cid, await RunAsync(peer.Rest.Authority, "ipfscluster.api.v1.EventService/ListEvents"));

        Task<string> CallAsync(string method, string data) =>
            RunAsync("-H", "identifiers: text", "-d", data, socket, "ipfscluster.v1." + method);
    }

    private static async Task<string> RunAsync(params string[] arguments) =>
        (await PublishedPrograms.RunAsync("grpcurl", ["-plaintext", "-connect-timeout", "120", .. arguments])).Output;
}
