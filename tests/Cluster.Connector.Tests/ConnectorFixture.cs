using System.Diagnostics.Metrics;
using Cluster.Connector.BlockStores;
using Cluster.Connector.Healing;
using Cluster.Connector.HostedServices;
using Cluster.Connector.Services;
using Cluster.Connector.Uploads;
using Cluster.Testing.FakeIpfs;
using Cluster.Testing.Services;
using KuboRpc;
using Microsoft.Extensions.Logging.Abstractions;
using Contract = Cluster.Contracts.V1.Connector;

namespace Cluster.Connector.Tests;

/// <summary>The connector service with a gRPC client and an IPFS daemon.</summary>
internal sealed class ConnectorFixture : IAsyncDisposable
{
    private readonly CancellationTokenSource _stopping;
    private readonly Meter _meter;
    private readonly KuboClient _kubo;
    private readonly GrpcTestServer _server;
    private readonly Task _running;

    private ConnectorFixture(KuboClient kubo, ConnectorObserver observer, IpfsHealthWatcher health, GrpcTestServer server, CancellationTokenSource stopping, Meter meter)
    {
        _kubo = kubo;
        _stopping = stopping;
        _meter = meter;
        _server = server;
        Observer = observer;
        Health = health;
        Client = new Contract.ConnectorClient(server.Channel);
        _running = health.RunAsync(stopping.Token);
    }

    public Contract.ConnectorClient Client { get; }

    public required PinKeeper Pins { get; init; }

    public required string JournalFolder { get; init; }

    public ConnectorObserver Observer { get; }

    public IpfsHealthWatcher Health { get; }

    public static Task<ConnectorFixture> StartAsync(FakeIpfsDaemon daemon, TimeSpan? resolveTimeout = null) =>
        StartAsync(KuboEndpoint.Tcp("127.0.0.1", daemon.Port), resolveTimeout: resolveTimeout);

    public static async Task<ConnectorFixture> StartAsync(
        KuboEndpoint address, int triggerInterval = 0, TimeSpan? resolveTimeout = null, PinKeeper? pins = null, KuboClient? kubo = null,
        bool heals = false, KnownDamage? damage = null, IBlockStore? blocks = null)
    {
        var stopping = new CancellationTokenSource();
        var meter = new Meter("connector tests");
        var observer = new ConnectorObserver(meter, triggerInterval, NullLogger.Instance);
        kubo ??= new KuboClient(new KuboOptions { Address = address }, observer);
        var health = new IpfsHealthWatcher(kubo, TimeProvider.System, NullLogger.Instance);
        var journal = Directory.CreateTempSubdirectory("uploads-").FullName;
        var parts = new KeeperFixture(kubo, journal);
        pins ??= parts.CreateKeeper();
        var uploads = new UploadTracker(TimeProvider.System);
        var keeper = new UploadKeeper(new(uploads, pins.Room, TimeProvider.System), pins, stopping.Token)
        {
            Healer = heals ? CreateHealer(kubo, new(kubo, uploads, parts.Deleter), journal, meter).HealAsync : null,
            Blocks = blocks,
            Damage = damage,
            Observer = observer,
        };
        var service = new ConnectorService(kubo, health, observer, uploads, pins, keeper, NullLogger.Instance, stopping.Token)
        {
            ResolveTimeout = resolveTimeout ?? TimeSpan.FromSeconds(50),
        };
        var server = await GrpcTestServer.StartAsync(service);
        return new ConnectorFixture(kubo, observer, health, server, stopping, meter) { JournalFolder = journal, Pins = pins };
    }

    /// <summary>Signals the service that its process is stopping.</summary>
    public void Stop() => _stopping.Cancel();

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        try
        {
            await _running;
        }
        catch (OperationCanceledException)
        {
            // Stopped.
        }
        await _server.DisposeAsync();
        await _kubo.DisposeAsync();
        Directory.Delete(JournalFolder, recursive: true);
        _meter.Dispose();
        _stopping.Dispose();
    }

    /// <summary>Creates a healer without other peers.</summary>
    private static UploadHealer CreateHealer(KuboClient kubo, KuboBlockRepository repository, string folder, Meter meter)
    {
        var pins = new PinSuspender(repository, new HealingJournal(Path.Combine(folder, "healing"), NullLogger.Instance));
        var spares = new SpareBlocks(repository);
        return new(
            KeeperFixture.CreateVerifier(kubo, repository, pins, meter),
            new ContentHealer(repository, pins, spares.Before(static (_, _, _) => Task.FromResult<byte[]?>(null))),
            spares,
            static (_, _) => Task.CompletedTask);
    }
}
