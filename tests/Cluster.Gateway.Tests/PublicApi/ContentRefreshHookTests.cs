using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Cluster.Gateway.PublicApi.Relay;
using Cluster.Gateway.Tests.Serving;
using Cluster.Hosting;
using Cluster.Hosting.Clients;
using Cluster.Testing.Services;
using Microsoft.Extensions.Logging.Abstractions;
using ServingVerdict = Cluster.Contracts.V1.ServingVerdict;

namespace Cluster.Gateway.Tests.PublicApi;

public sealed class ContentRefreshHookTests
{
    [Fact]
    public void It_runs_after_every_call_about_sites_or_denials_and_not_after_others()
    {
        var hook = new ContentRefreshHook(null!);

        Assert.All(SiteService.Descriptor.Methods.Concat(DenialService.Descriptor.Methods), method => Assert.True(hook.AppliesTo(method)));
        Assert.DoesNotContain(UserService.Descriptor.Methods.Concat(PinService.Descriptor.Methods), hook.AppliesTo);
    }

    [Fact]
    public async Task The_next_request_sees_a_new_version_and_a_new_denial_although_no_time_has_passed()
    {
        var (serving, stored) = (new FakeServingService(), new FakeContent());
        var (first, second, denied) = (stored.AddFile([1]), stored.AddFile([2]), stored.AddFile([3]));
        (serving.Pins[first], serving.Pins[second], serving.Sites["docs"]) = (ServingVerdict.Pinned, ServingVerdict.Pinned, first);
        await using var consensus = await GrpcTestServer.StartAsync(serving);
        using var channels = new ServiceChannels(new ServiceEndpoints(Path.GetTempPath(), _ => "http://" + consensus.Channel.Target), null);
        var clients = new ServiceClients(channels, null!, new FakeTimeProvider(), NullLogger.Instance);
        Assert.Equal((first, false), await LookUpAsync());
        serving.Sites["docs"] = second;
        serving.Denied.Add(denied);
        Assert.Equal((first, false), await LookUpAsync());

        await new ContentRefreshHook(clients).AfterAsync(new GetSiteRequest(), new Site(), null!);

        Assert.Equal((second, true), await LookUpAsync());

        async Task<(Ipld.Cid Root, bool IsDenied)> LookUpAsync() =>
            ((await clients.Holders.LocateAsync(new() { Site = "docs" }, default)).Root.ToCid(), clients.Holders.Denials.Contains(denied));
    }
}
