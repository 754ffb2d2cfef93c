using System.Text.Json;
using Cluster.Testing.FakeIpfs;
using Google.Protobuf;
using Grpc.Core;
using Ipld;

namespace Cluster.Connector.Tests;

public sealed class LookupTests
{
    private const string Local = "12D3KooWHfVCWrdyYBK6RtzKWwcUJv2mZTfLHi4aRXhpHZrgKpsf";
    private const string Root = "QmfDmsHTywy6L9Ne5RXsj5YumDedfBLMvCvmaxjBoe6w4d";

    [Theory]
    [InlineData(true, Local, "other")]
    [InlineData(false, "other")]
    public async Task The_local_daemon_is_a_provider_only_while_it_has_the_root(bool hasRoot, params string[] expected)
    {
        await using var daemon = new FakeIpfsDaemon(request => request.Command.Split('?')[0] switch
        {
            "routing/findprovs" => Step.Answer(200, $$"""{"Type":4,"Responses":[{"ID":"{{Local}}"},{"ID":"other"}]}"""),
            "block/get" => hasRoot ? Step.Answer(200, "block") : Fail("block was not found locally (offline): ipld: could not find it"),
            _ => Step.Answer(200, $$"""{"ID":"{{Local}}","Addresses":[]}"""),
        });
        await using var connector = await ConnectorFixture.StartAsync(daemon);

        var found = await connector.Client.FindProvidersAsync(new() { Cid = ByteString.CopyFrom(Cid.Parse(Root).Bytes) });

        Assert.Equal(expected, found.Providers.Select(provider => provider.Id));
    }

    [Theory]
    [InlineData($"no link named \"x\" under {Root}", StatusCode.NotFound)]
    [InlineData("func called on wrong kind: \"LookupBySegment\" called on a bytes node (kind: bytes)", StatusCode.NotFound)]
    [InlineData("key not found: \"x\"", StatusCode.NotFound)]
    [InlineData("could not resolve name", StatusCode.NotFound)]
    [InlineData("protobuf: (PBNode) invalid wireType, expected 2, got 6", StatusCode.InvalidArgument)]
    [InlineData("input/output error", StatusCode.Unknown)]
    public async Task A_wrong_path_is_the_mistake_of_the_client(string message, StatusCode code)
    {
        await using var daemon = new FakeIpfsDaemon(_ => Fail(message));
        await using var connector = await ConnectorFixture.StartAsync(daemon);

        using var call = connector.Client.ResolveAsync(new() { Path = $"/ipfs/{Root}/x" });

        var error = await Assert.ThrowsAsync<RpcException>(() => call.ResponseAsync);
        Assert.Equal(code, error.StatusCode);
        Assert.Contains(message, error.Status.Detail);
    }

    private static IEnumerable<Step> Fail(string message) =>
        Step.Answer(500, $$"""{"Message":"{{JsonEncodedText.Encode(message)}}","Code":0,"Type":"error"}""");
}
