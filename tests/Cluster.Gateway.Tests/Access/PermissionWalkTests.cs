using System.Reflection;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Access;
using Cluster.Gateway.Http;
using Cluster.Gateway.IpfsProxy;
using Cluster.Gateway.PinningService;
using Cluster.Gateway.PublicApi;
using Cluster.Gateway.Rest;
using Cluster.Gateway.Tests.Http;
using Cluster.Gateway.Tests.Rest;
using Cluster.Hosting;
using Cluster.Model.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Gateway.Tests.Access;

/// <summary>
/// Sends every route of the gateway's tables through a server, with handlers that only respond. <c>permissions.txt</c> lists those that
/// let in more than administrators, so that none is opened unnoticed.
/// </summary>
public sealed class PermissionWalkTests
{
    private static readonly string[] Callers = ["none", "revoked", "pin", "read", "admin"];

    [Fact]
    public async Task Every_route_and_method_admits_exactly_the_listed_callers()
    {
        using var keys = new KeyRing(TimeProvider.System);
        keys.Apply(CreateAccess(Callers[1..]));
        keys.Apply(CreateAccess(Callers[2..]));
        await using var peer = await FakePeer.StartAsync();
        var section = new IpfsProxySection { NodeAddress = Libp2p.Multiaddr.Parse($"/ip4/127.0.0.1/tcp/{peer.Endpoint.Port}") };
        await using var proxy = new IpfsProxyApi(peer.Client, section, NullLoggerFactory.Instance);
        await using var services = CreateServices(peer, keys);
        string[] opened =
        [
            .. await WalkAsync("rest", new RestApi(peer.Client, NullLoggerFactory.Instance).Routes, keys),
            .. await WalkAsync("proxy", proxy.Routes, keys),
            .. await WalkAsync("pinning", new PinningServiceApi(peer.Client).Routes, keys),
            .. await WalkAsync("public", services.GetRequiredService<PublicApiRouter>().Routes, keys),
        ];

        var listed = await File.ReadAllLinesAsync(Path.Combine(RepositoryPaths.Root, "tests/Cluster.Gateway.Tests/Access/permissions.txt"));
        string[] changes = [.. opened.Except(listed).Select(line => $"+{line}"), .. listed.Except(opened).Select(line => $"-{line}")];
        Assert.True(changes.Length == 0, $"If this is meant, change permissions.txt:\n{string.Join('\n', changes)}");
    }

    private static WatchAccessResponse CreateAccess(string[] names) => new()
    {
        Closed = true,
        Grants =
        {
            names.Select(name => new WatchAccessResponse.Types.Grant
            {
                Hash = KeySecret.Hash(KeySecret.Prefix + name),
                Caller = new() { User = name, Role = Enum.TryParse<Role>(name, ignoreCase: true, out var role) ? role : Role.Admin },
            }),
        },
    };

    /// <summary>Runs the registration of the public API without the process around it.</summary>
    internal static ServiceProvider CreateServices(FakePeer peer, KeyRing keys)
    {
        var options = ServiceOptions.Read(ServiceName.Gateway, ["--config", "/nowhere"], new Dictionary<string, string>());
        var context = Create<ServiceContext>(options, ConfigurationLoader.Defaults(new() { Folder = "/" }), NullLoggerFactory.Instance);
        var services = new ServiceCollection().AddLogging().AddSingleton<IHostApplicationLifetime, ApplicationLifetime>()
            .AddSingleton(context).AddSingleton(peer.Client).AddSingleton(keys).AddSingleton(TimeProvider.System);
        var configuration = context.Configuration;
        services.AddSingleton(new ReaderAccess(configuration, new(configuration, new("private", null!, TimeProvider.System)), keys));
        PublicApiRegistration.Add(Create<ServiceBuilder>(context, services));
        return services.BuildServiceProvider();

        static T Create<T>(params object[] parts)
        {
            var constructor = typeof(T).GetConstructors(BindingFlags.NonPublic | BindingFlags.Instance).Single();
            var arguments = constructor.GetParameters().Select(each => parts.FirstOrDefault(each.ParameterType.IsInstanceOfType));
            return (T)constructor.Invoke([.. arguments]);
        }
    }

    private static async Task<List<string>> WalkAsync(string api, IEnumerable<Route> routes, KeyRing keys)
    {
        var table = new Router(routes.Select(route => route with { Handler = context => RespondAsync(context, route.Pattern) }));
        await using var server = await TestApiServer.StartAsync(options => options with
        {
            Keys = keys,
            Extension = new OnlyTable(table),
            Fallback = context => RespondAsync(context, "/forwarded"),
        });
        using var client = new RawHttp(server.Endpoint);
        var opened = new List<string>();
        foreach (var (method, pattern) in table.Routes.Select(route => (route.Method, route.Pattern)).Append(("POST", "/forwarded")))
        {
            var admitted = Callers.Where(caller => IsAdmitted(client, method, pattern, caller)).ToArray();
            Assert.Equal("admin", admitted[^1]);
            if (admitted.Length > 1)
                opened.Add($"{api} {method} {pattern}: {string.Join(' ', admitted[..^1])}");
        }

        return opened;
    }

    private static bool IsAdmitted(RawHttp client, string method, string pattern, string caller)
    {
        var path = string.Join('/', pattern.Split('/').Select(part => part.Split('}') is [_, var verb] ? "ipfs" + verb : part));
        var key = caller == "none" ? "" : $"Authorization: Bearer {KeySecret.Prefix}{caller}\r\n";
        client.Send($"{method} {path} HTTP/1.1\r\nHost: localhost\r\n{key}\r\n");
        var response = client.Read(head: method == "HEAD");
        if (response.Status == 204)
            Assert.Equal(pattern, response["Route"]);
        else
            Assert.Equal(caller is "none" or "revoked" ? 401 : 403, response.Status);
        return response.Status == 204;
    }

    private static ValueTask RespondAsync(RequestContext context, string pattern)
    {
        context.ResponseHeaders["Route"] = pattern;
        context.SendEmpty(204, json: false);
        return ValueTask.CompletedTask;
    }

    private sealed class OnlyTable(Router table) : IApiExtension
    {
        public (Router Router, ApiErrors Errors)? Find(RequestContext context) => (table, new RestErrors());
    }
}
