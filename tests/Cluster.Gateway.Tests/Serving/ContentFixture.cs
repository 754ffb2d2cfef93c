using System.Net;
using System.Threading.Channels;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Access;
using Cluster.Gateway.Budgets;
using Cluster.Gateway.Content;
using Cluster.Gateway.Content.Holders;
using Cluster.Gateway.Tests.Http;
using Cluster.Model.Configuration;
using Cluster.Testing.Services;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Ipld;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Gateway.Tests.Serving;

/// <summary>A content gateway for the domain <c>example.net</c>, with one pin on two other peers.</summary>
internal sealed class ContentFixture : IAsyncDisposable
{
    private readonly ScrubRecorder _scrubs = new();
    private GrpcTestServer _consensus = null!;
    private ContentGateway _gateway = null!;

    private ContentFixture()
    {
        First = new("one", Stored);
        Second = new("two", Stored);
    }

    /// <summary>The pinned file. The default cache has no room for it, so it is streamed.</summary>
    public static Cid Root { get; } = new FakeContent().AddFile(FakeHolder.File);

    public FakeContent Stored { get; } = new();

    public FakeServingService Serving { get; } = new();

    public FakeReaders Readers { get; } = new();

    public KeyRing Keys { get; private set; } = null!;

    public FakePaths Paths { get; } = new();

    public FakeHolder First { get; }

    public FakeHolder Second { get; }

    public RequestBudgets Budgets { get; private set; } = null!;

    public HolderFinder Holders { get; private set; } = null!;

    public TestApiServer Server { get; private set; } = null!;

    public HttpClient Http { get; } = new(new SocketsHttpHandler { AllowAutoRedirect = false });

    public ChannelReader<ScrubPeersRequest> Scrubs => _scrubs.Requests.Reader;

    /// <summary>The number of times that the gateway has probed the consensus service.</summary>
    public int HealthChecks => Volatile.Read(ref _scrubs.HealthChecks);

    /// <summary>Starts the gateway. Its default clock stands still, so that no time limit passes on a busy machine.</summary>
    public static async Task<ContentFixture> StartAsync(
        TimeProvider? timeProvider = null, ServedContent serve = ServedContent.Pins, int maxDownloads = 1024, long cacheBytes = 256 << 10,
        bool needsKey = false)
    {
        var fixture = new ContentFixture();
        var time = timeProvider ?? new FakeTimeProvider();
        await Task.WhenAll(fixture.First.StartAsync(), fixture.Second.StartAsync());
        fixture.Serving.Holders.AddRange(fixture.First, fixture.Second);
        fixture.Serving.Pins[fixture.Stored.AddFile(FakeHolder.File)] = ServingVerdict.Pinned;
        fixture._consensus = await GrpcTestServer.StartAsync(fixture.Serving);
        var channel = fixture._consensus.Channel.Intercept(fixture._scrubs, fixture.Paths, new FakeBlockFetches(fixture.Serving));
        fixture.Holders = new(channel, channel, time, NullLogger.Instance);
        var section = new ContentApiSection
        {
            Domain = "example.net",
            CacheBytes = cacheBytes,
            PeerGateways = fixture.Serving.Holders.ToDictionary(holder => holder.Description.Peer.ToPeerId(), holder => holder.Url),
        };
        fixture.Keys = new(time);
        fixture.Budgets = new(new(long.MaxValue)) { Downloads = new(maxDownloads, "concurrent downloads") };
        fixture._gateway = new(section, serve, fixture.Holders, time, NullLogger.Instance)
        {
            NeedsKey = _ => new(needsKey),
            Readers = new(channel.Intercept(fixture.Readers), fixture.Keys, time),
        };
        fixture.Server = await TestApiServer.StartAsync(
            time,
            options => options with
            {
                Handler = fixture._gateway.HandleAsync,
                Errors = new ContentErrors(),
                Budgets = fixture.Budgets,
            },
            null);
        return fixture;
    }

    /// <summary>Pins files that are given as "PATH=TEXT", and serves them as the site <c>docs</c>.</summary>
    public Cid AddSite(params string[] files)
    {
        var root = Serving.Sites["docs"] = Stored.AddDirectory(files);
        Serving.Pins[root] = ServingVerdict.Pinned;
        return root;
    }

    /// <summary>Sends a target, in which ROOT stands for the file, with headers as "Name: value". Returns when the head arrives.</summary>
    public Task<HttpResponseMessage> GetAsync(string target, params string[] headers) => SendAsync(HttpMethod.Get, target, headers);

    /// <inheritdoc cref="GetAsync"/>
    public Task<HttpResponseMessage> SendAsync(HttpMethod method, string target, params string[] headers)
    {
        var options = new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true };
        target = target.Replace("ROOT", $"{Root}");
        var request = new HttpRequestMessage(method, new Uri($"http://{Server.Endpoint}{target}", options));
        foreach (var header in headers.Where(line => line.Length > 0).Select(line => line.Split(": ", 2)))
            request.Headers.TryAddWithoutValidation(header[0], header[1]);
        return Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }

    /// <summary>Returns the status and the text of a response.</summary>
    public async Task<string> ReadAsync(string target, params string[] headers)
    {
        using var response = await GetAsync(target, headers);
        return $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}";
    }

    public async Task<byte[]> DownloadAsync(params string[] headers)
    {
        using var response = await GetAsync($"/ipfs/{Root}", headers);
        Assert.True(response.StatusCode is HttpStatusCode.OK or HttpStatusCode.PartialContent, $"{response}");
        return await response.Content.ReadAsByteArrayAsync();
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await Server.DisposeAsync();
        _gateway.Dispose();
        Keys.Dispose();
        await First.DisposeAsync();
        await Second.DisposeAsync();
        await _consensus.DisposeAsync();
    }

    private sealed class ScrubRecorder : Interceptor
    {
        public int HealthChecks;

        public Channel<ScrubPeersRequest> Requests { get; } = Channel.CreateUnbounded<ScrubPeersRequest>();

        public override AsyncUnaryCall<TOut> AsyncUnaryCall<TIn, TOut>(
            TIn request, ClientInterceptorContext<TIn, TOut> context, AsyncUnaryCallContinuation<TIn, TOut> continuation)
        {
            if (request is ScrubPeersRequest scrub)
                Requests.Writer.TryWrite(scrub);
            if (request is Grpc.Health.V1.HealthCheckRequest)
                Interlocked.Increment(ref HealthChecks);
            return continuation(request, context);
        }
    }
}
