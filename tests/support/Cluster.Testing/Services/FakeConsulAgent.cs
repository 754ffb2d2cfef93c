using System.Collections.Concurrent;
using System.Net;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace Cluster.Testing.Services;

/// <summary>The part of Consul's HTTP API that services use: registration, TTL checks, blocking queries, a token.</summary>
public sealed class FakeConsulAgent : IAsyncDisposable
{
    public const string Token = "b1gs33cr3t";

    private readonly ConcurrentDictionary<string, JsonNode> services = new();
    private readonly WebApplication web;
    private TaskCompletionSource changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long index = 10;

    private FakeConsulAgent(WebApplication web) => this.web = web;

    public string Address => web.Urls.First();

    public ICollection<string> Services => services.Keys;

    public bool HasLeader { get; set; } = true;

    public static async Task<FakeConsulAgent> StartAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(static kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        var agent = new FakeConsulAgent(builder.Build());
        agent.web.Run(agent.HandleAsync);
        await agent.web.StartAsync();
        return agent;
    }

    /// <summary>Loses all registrations, as an agent without a data folder does when it restarts.</summary>
    public void Forget()
    {
        services.Clear();
        index = 1;
        Changed();
    }

    /// <summary>Keeps a registration as that of another agent, which the service no longer reaches: as when its machine fails.</summary>
    public void Detach(string id)
    {
        Assert.True(services.TryRemove(id, out var service));
        services["detached:" + id] = service;
        Changed();
    }

    /// <summary>Lets the checks of detached services expire: they stay registered and are critical.</summary>
    public void Expire()
    {
        foreach (var (id, service) in services)
        {
            if (id.StartsWith("detached:", StringComparison.Ordinal))
                service["Check"]!["Status"] = "critical";
        }

        Changed();
    }

    public ValueTask DisposeAsync() => web.DisposeAsync();

    private async Task HandleAsync(HttpContext http)
    {
        var path = http.Request.Path.Value!;
        if (http.Request.Headers["X-Consul-Token"] != Token)
        {
            http.Response.StatusCode = StatusCodes.Status403Forbidden;
        }
        else if (path == "/v1/agent/service/register")
        {
            var service = (await JsonNode.ParseAsync(http.Request.Body))!;
            services[service["ID"]!.GetValue<string>()] = service;
            Changed();
        }
        else if (path.StartsWith("/v1/agent/service/deregister/", StringComparison.Ordinal))
        {
            services.TryRemove(path[(path.LastIndexOf('/') + 1)..], out _);
            Changed();
        }
        else if (path.StartsWith("/v1/agent/check/pass/service:", StringComparison.Ordinal))
        {
            http.Response.StatusCode = services.ContainsKey(path["/v1/agent/check/pass/service:".Length..]) ? 200 : 404;
        }
        else if (!HasLeader && !http.Request.Query.ContainsKey("stale"))
        {
            http.Response.StatusCode = StatusCodes.Status500InternalServerError;
        }
        else if (path.StartsWith("/v1/health/service/", StringComparison.Ordinal))
        {
            if (http.Request.Query["index"] == index.ToString(System.Globalization.CultureInfo.InvariantCulture))
                await changed.Task.WaitAsync(http.RequestAborted);
            var name = path[(path.LastIndexOf('/') + 1)..];
            http.Response.Headers["X-Consul-Index"] = index.ToString(System.Globalization.CultureInfo.InvariantCulture);
            var isPassingOnly = http.Request.Query["passing"] == "true";
            var found = services.Values.Where(service => service["Name"]!.GetValue<string>() == name
                && (!isPassingOnly || service["Check"]!["Status"]!.GetValue<string>() == "passing")).Select(static service => (JsonNode)new JsonObject
            {
                ["Node"] = new JsonObject { [nameof(Address)] = "127.0.0.1" },
                ["Service"] = service.DeepClone(),
            });
            await http.Response.WriteAsync(new JsonArray([.. found]).ToJsonString());
        }
        else
        {
            http.Response.StatusCode = StatusCodes.Status404NotFound;
        }
    }

    private void Changed()
    {
        index++;
        Interlocked.Exchange(ref changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
    }
}
