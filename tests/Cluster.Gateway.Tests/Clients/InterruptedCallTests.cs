using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Access;
using Cluster.Gateway.Clients;
using Cluster.Gateway.PublicApi.Relay;
using Cluster.Gateway.Tests.PublicApi;
using Cluster.Hosting;
using Cluster.Hosting.Clients;
using Cluster.Testing.Services;
using Grpc.Core;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Gateway.Tests.Clients;

public sealed class InterruptedCallTests
{
    [Fact]
    public async Task Only_an_idempotent_call_is_repeated_after_its_connection_is_lost()
    {
        var users = new DroppingUsers();
        await using var consensus = await GrpcTestServer.StartAsync(users);
        using var channels = new ServiceChannels(new ServiceEndpoints(Path.GetTempPath(), _ => "http://" + consensus.Channel.Target), null);
        using var keys = new KeyRing(TimeProvider.System);
        var clients = new ServiceClients(channels, null!, TimeProvider.System, NullLogger.Instance);
        var relay = new MethodRelay(clients, new KeyRefreshHook(clients, keys));
        await using var api = await PublicApiFixture.StartAsync([relay.CreateService(UserService.Descriptor)]);
        var client = new UserService.UserServiceClient(api.Channel);

        var error = await Assert.ThrowsAsync<RpcException>(() => client.CreateKeyAsync(new()).ResponseAsync);
        await client.ListKeysAsync(new());

        Assert.Equal(StatusCode.Unknown, error.StatusCode);
        Assert.Contains("CreateKey, which may have taken effect", error.Status.Detail);
        Assert.Equal((1, 2), (users.Creations, users.Lists));

        // The fake has no AccessService, so the gateway cannot read the new keys. The secret must still arrive.
        Assert.Equal("secret", (await client.CreateKeyAsync(new())).Secret);
    }

    /// <summary>Drops the connection of the first call of each method.</summary>
    private sealed class DroppingUsers : UserService.UserServiceBase
    {
        public int Creations { get; private set; }

        public int Lists { get; private set; }

        public override Task<CreateKeyResponse> CreateKey(CreateKeyRequest request, ServerCallContext context) =>
            RespondAsync(++Creations, new CreateKeyResponse { Secret = "secret" }, context);

        public override Task<ListKeysResponse> ListKeys(ListKeysRequest request, ServerCallContext context) =>
            RespondAsync(++Lists, new ListKeysResponse(), context);

        private static async Task<T> RespondAsync<T>(int number, T response, ServerCallContext context)
        {
            if (number == 1)
            {
                context.GetHttpContext().Features.Get<IConnectionSocketFeature>()!.Socket.Close(0);
                await Task.Delay(Timeout.Infinite, context.CancellationToken);
            }

            return response;
        }
    }
}
