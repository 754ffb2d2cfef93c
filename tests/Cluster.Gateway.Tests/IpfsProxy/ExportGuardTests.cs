using Cluster.Testing.FakeIpfs;
using Ipld;

namespace Cluster.Gateway.Tests.IpfsProxy;

public sealed class ExportGuardTests
{
    private static readonly Cid Root = CidPrefix.V1.Sum(Multicodec.DagPb, []);

    [Theory]
    [InlineData("dag/export?arg=", 32, 200)]
    [InlineData("dag/export?arg=", 33, 500)]
    [InlineData("dag/export/", 64, 500)]
    public async Task An_export_is_forwarded_only_if_no_block_has_a_long_digest(string command, int length, int status)
    {
        var block = new CidPrefix(1, MultihashCode.Blake3, length).Sum(Multicodec.Raw, "a"u8);
        await using var proxy = await StartAsync($$"""{"Ref":"{{block}}","Err":""}""");

        Assert.Equal(status, proxy.Post($"{command}{Root}").Status);
        Assert.Equal(status == 200, proxy.Forwarded.Any(IsExport));
    }

    [Theory, InlineData("", true), InlineData("&timeout=1s", false)]
    public async Task After_a_failed_list_an_export_is_forwarded_only_if_it_can_get_no_further(string options, bool isForwarded)
    {
        await using var proxy = await StartAsync("""{"Ref":"","Err":"it has failed"}""");

        Assert.Equal(!isForwarded, proxy.Post($"dag/export?arg={Root}{options}").Body.Contains("it has failed", StringComparison.Ordinal));
        Assert.Equal(isForwarded, proxy.Forwarded.Any(IsExport));
    }

    private static bool IsExport(ReceivedRequest request) => request.Command.StartsWith("dag/export", StringComparison.Ordinal);

    private static Task<ProxyFixture> StartAsync(string listed) =>
        ProxyFixture.StartAsync(request => Step.Streamed(IsExport(request) ? [] : [listed + "\n"]));
}
