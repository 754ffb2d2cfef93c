using System.Globalization;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Access;
using Cluster.Gateway.PublicApi;
using Cluster.Gateway.Tests.Access;
using Cluster.Gateway.Tests.Http;
using Cluster.Gateway.Tests.Rest;
using Cluster.Hosting.Clients;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Gateway.Tests.PublicApi;

/// <summary>Calls the methods of the registered public API as the user ann, and observes what the gateway does with each.</summary>
public sealed class MethodFactsTests : IAsyncLifetime
{
    private const string Package = "/ipfscluster.api.v1.";
    private const string Secret = KeySecret.Prefix + "ann";

    /// <summary>A message that has only the field 1000, which no request knows.</summary>
    private static readonly byte[] UnknownField = [0xc0, 0x3e, 0x01];

    private readonly KeyRing _keys = new(TimeProvider.System);
    private FakePeer _peer = null!;
    private ServiceProvider _services = null!;
    private TestApiServer _server = null!;
    private GrpcChannel _channel = null!;

    private PublicApiRouter Router => _services.GetRequiredService<PublicApiRouter>();

    public async ValueTask InitializeAsync()
    {
        var ann = new Caller { User = "ann", Role = Role.Admin };
        var grant = new WatchAccessResponse.Types.Grant { Hash = KeySecret.Hash(Secret), Caller = ann };
        _keys.Apply(new() { Closed = true, Grants = { grant } });
        _peer = await FakePeer.StartAsync();
        _services = PermissionWalkTests.CreateServices(_peer, _keys);
        _server = await TestApiServer.StartAsync(options => options with { Keys = _keys, Extension = Router });
        _channel = GrpcChannel.ForAddress($"http://{_server.Endpoint}");
    }

    public async ValueTask DisposeAsync()
    {
        _channel.Dispose();
        await _server.DisposeAsync();
        await _services.DisposeAsync();
        await _peer.DisposeAsync();
        _keys.Dispose();
    }

    /// <summary>A line has a time limit if the gateway passes the call on as it is. New methods need no line.</summary>
    [Fact]
    public async Task Released_methods_keep_their_permission_time_limit_repeatability_and_filters()
    {
        var path = Path.Combine(RepositoryPaths.Root, "tests/Cluster.Gateway.Tests/PublicApi/released-methods.txt");
        foreach (var line in await File.ReadAllLinesAsync(path))
            Assert.Equal(line, await DescribeAsync(line.Split(' ')[0]));
    }

    [Fact]
    public void The_gateway_serves_every_method_of_the_table() =>
        Assert.Empty(ApiMethodTable.Methods.Keys.Select(name => Package + name).Except(Router.Routes.Select(route => route.Pattern)));

    /// <summary>A call without a caller counts as the peer's own, and may touch all pins.</summary>
    [Fact]
    public async Task Every_relayed_call_reaches_consensus_once_and_carries_its_caller()
    {
        string[] relayed = [.. ApiMethodTable.Methods.Where(line => line.Value.IsRelayed).Select(line => line.Key)];
        Assert.NotEmpty(relayed);

        foreach (var name in relayed)
            await CallAsync(name, []);

        Assert.Equal(relayed.Select(name => (name, (string?)"ann")), _peer.Callers);
    }

    private async Task<string> DescribeAsync(string name)
    {
        var path = Package + name;
        var hasFilters = (await CallAsync(name, UnknownField)).Detail.Contains("this peer does not know", StringComparison.Ordinal);
        if (hasFilters && name != "EventService/WatchEvents")
            await CallAsync(name, []);
        return $"{name} {Router.Routes.Single(route => route.Pattern == path).Permission}"
            + (_peer.Timeouts.TryGetValue(path, out var timeout) ? $" {DescribeTimeout(timeout)}" : "")
            + (IdempotentMethods.Contains(path) ? " repeatable" : "")
            + (hasFilters ? " filters" : "");
    }

    private static string DescribeTimeout(string header) =>
        header.Length == 0 ? "unlimited" : $"{Math.Round(ParseTimeout(header).TotalMinutes)}min";

    private static TimeSpan ParseTimeout(string header) => long.Parse(header[..^1], CultureInfo.InvariantCulture) * header[^1] switch
    {
        'H' => TimeSpan.FromHours(1),
        'M' => TimeSpan.FromMinutes(1),
        'S' => TimeSpan.FromSeconds(1),
        'm' => TimeSpan.FromMilliseconds(1),
        _ => throw new FormatException($"unexpected unit in {header}"),
    };

    private async Task<Status> CallAsync(string name, byte[] request)
    {
        var bytes = Marshallers.Create<byte[]>(message => message, message => message);
        var parts = (Package[1..] + name).Split('/');
        var method = new Method<byte[], byte[]>(MethodType.ServerStreaming, parts[0], parts[1], bytes, bytes);
        var options = new CallOptions([new("authorization", $"Bearer {Secret}")], DateTime.UtcNow.AddMinutes(1));
        using var call = _channel.CreateCallInvoker().AsyncServerStreamingCall(method, null, options, request);
        try
        {
            await call.ResponseStream.MoveNext(CancellationToken.None);
            return Status.DefaultSuccess;
        }
        catch (RpcException error)
        {
            return error.Status;
        }
    }
}
