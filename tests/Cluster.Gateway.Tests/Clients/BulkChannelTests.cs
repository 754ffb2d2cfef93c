using Cluster.Gateway.Clients;
using Cluster.Gateway.Tests.PublicApi;
using Cluster.Testing.Services;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Gateway.Tests.Clients;

public sealed class BulkChannelTests
{
    [Theory]
    [InlineData(0, 7)]
    [InlineData(1 << 20, 7)]
    [InlineData(5000, 1)]
    public async Task Only_a_second_long_read_uses_the_connection_whose_streams_buffer_little(long length, byte expected)
    {
        await using var ordinary = await GrpcTestServer.StartAsync(new FakeFileService { Contents = { ["note"] = [1] } });
        await using var bulk = await GrpcTestServer.StartAsync(new FakeFileService { Contents = { ["note"] = [7] } });
        var clients = new ServiceClients(
            _ => ordinary.Channel.CreateCallInvoker(),
            _ => bulk.Channel.CreateCallInvoker(),
            null!,
            TimeProvider.System,
            NullLogger.Instance);

        using (clients.ReadFile(new() { Path = "note" }, default))
            Assert.Equal(expected, await ReadAsync());

        Assert.Equal(1, await ReadAsync());

        async Task<byte> ReadAsync()
        {
            using var read = clients.ReadFile(new() { Path = "note", Length = length }, default);
            return Assert.Single(Assert.Single(await read.ResponseStream.ReadAllAsync().ToListAsync()).Data);
        }
    }
}
