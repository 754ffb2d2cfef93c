using Cluster.Gateway.Clients;
using Cluster.Gateway.Tests.PublicApi;
using Cluster.Testing.Services;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Gateway.Tests.Clients;

public sealed class BulkChannelTests
{
    [Fact]
    public async Task A_local_file_is_read_over_the_connection_whose_streams_buffer_little()
    {
        await using var ordinary = await GrpcTestServer.StartAsync(new FakeFileService());
        await using var bulk = await GrpcTestServer.StartAsync(new FakeFileService { Contents = { ["note"] = [7] } });
        var clients = new ServiceClients(
            _ => ordinary.Channel.CreateCallInvoker(),
            _ => bulk.Channel.CreateCallInvoker(),
            null!,
            TimeProvider.System,
            NullLogger.Instance);

        using var read = clients.Files.ReadFile(new() { Path = "note" });

        Assert.Equal(7, Assert.Single(Assert.Single(await read.ResponseStream.ReadAllAsync().ToListAsync()).Data));
    }
}
