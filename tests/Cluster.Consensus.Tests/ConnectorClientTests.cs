using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Text;
using System.Threading.Channels;
using Cluster.Consensus.Clients;
using Cluster.Contracts;
using Cluster.IpfsUploads;
using Cluster.Testing.FakeIpfs;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using KuboRpc;
using Microsoft.Extensions.Logging.Abstractions;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests;

/// <summary>Blocks to this peer's own daemon.</summary>
public sealed class ConnectorClientTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    [Theory, InlineData(StatusCode.Unavailable), InlineData(StatusCode.Cancelled)]
    public async Task A_stopped_connector_is_reported_without_further_blocks(StatusCode status)
    {
        var connector = new ScriptedConnectorInvoker();
        var blocks = Channel.CreateUnbounded<IReadOnlyList<V1.Block>>();
        var putting = new IpfsConnectorClient(connector).PutBlocksAsync(blocks.Reader.ReadAllAsync(), () => null, _ => { }, CancellationToken.None);
        Assert.True(blocks.Writer.TryWrite([new V1.Block()]));
        await connector.Written.Task.WaitAsync(Limit);

        connector.End.SetException(new RpcException(new Grpc.Core.Status(status, "the connector is away")));

        var error = await Assert.ThrowsAsync<ClusterException>(() => putting.WaitAsync(Limit));
        Assert.Equal((ClusterErrorKind.Unavailable, "the connector is away"), (error.Kind, error.Message));
    }

    [Fact]
    public async Task The_reason_of_the_connector_is_reported_although_the_write_fails_first()
    {
        var connector = new ScriptedConnectorInvoker { WriteError = new RpcException(new Grpc.Core.Status(StatusCode.Cancelled, "")) };
        var putting = Task.Run(() => new IpfsConnectorClient(connector).PutBlocksAsync(EndAtOnceAsync(), () => null, _ => { }, CancellationToken.None));
        await connector.Written.Task.WaitAsync(Limit);

        connector.End.SetException(new RpcException(new Grpc.Core.Status(StatusCode.Internal, "no space left on device")));

        var error = await Assert.ThrowsAsync<ClusterException>(() => putting.WaitAsync(Limit));
        Assert.Equal((ClusterErrorKind.Internal, "no space left on device"), (error.Kind, error.Message));
    }

    [Fact]
    public async Task A_stopped_connector_is_reported_after_the_end_of_the_blocks()
    {
        var connector = new ScriptedConnectorInvoker();
        // Without a context in which the continuation would wait for its turn.
        var putting = Task.Run(() => new IpfsConnectorClient(connector).PutBlocksAsync(EndAtOnceAsync(), () => null, _ => { }, CancellationToken.None));
        await connector.Written.Task.WaitAsync(Limit);

        connector.End.SetException(new RpcException(new Grpc.Core.Status(StatusCode.Cancelled, "the connector is away")));

        var error = await Assert.ThrowsAsync<ClusterException>(() => putting.WaitAsync(Limit));
        Assert.Equal((ClusterErrorKind.Unavailable, "the connector is away"), (error.Kind, error.Message));
    }

    [Fact]
    public async Task Blocks_go_past_the_connector_if_the_daemon_can_be_reached()
    {
        await using var daemon = new ImportingDaemon();
        var connector = new AcceptingConnector(ImportingDaemon.Id);
        Assert.Equal(3, await PutAsync(daemon, connector));
        Assert.Equal(blocks.Select(static block => block.Cid.ToCid()).ToHashSet(), daemon.Blocks.Keys.ToHashSet());
        // The sender has named no root: the last blocks are more likely than the others.
        var end = connector.Reports[^2].Claim.End;
        Assert.Equal(V1.UploadPinning.Candidates, end.Pinning);
        Assert.Equal([blocks[2].Cid, blocks[1].Cid, blocks[0].Cid], end.Roots);
        Assert.Equal(3u, connector.Reports[^1].Stored.Blocks);
        // Before its claim, the upload only asks for its turn, and whether it must pause.
        Assert.All(connector.Reports[..^2], static report => Assert.True(report.Check is not null || report.BeginRequest is not null));
    }

    [Fact]
    public async Task A_full_disk_of_the_daemon_is_named()
    {
        await using var daemon = new ImportingDaemon { Failure = "no space left on device" };
        var error = await Assert.ThrowsAsync<ClusterException>(() => PutAsync(daemon, new AcceptingConnector(ImportingDaemon.Id)));
        Assert.Equal(ClusterErrorKind.Internal, error.Kind);
        Assert.EndsWith(": no space left on device", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Blocks_go_through_a_connector_with_another_daemon()
    {
        await using var daemon = new ImportingDaemon();
        Assert.Equal(3, await PutAsync(daemon, new AcceptingConnector("12D3KooWRN8KRjpyg9rsW2w7StbBRGper65psTZm68cjud9KAkaW")));
        Assert.Empty(daemon.Blocks);
    }

    [Fact]
    public async Task A_daemon_that_does_not_respond_delays_an_upload_only_every_few_minutes()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var time = new FakeTimeProvider();
        var kubo = new KuboClient(new KuboOptions { Address = KuboEndpoint.Tcp("127.0.0.1", ((IPEndPoint)silent.LocalEndpoint).Port) }, null, time);
        await using var local = new LocalIpfsDaemon(kubo, new V1.Connector.ConnectorClient(new AcceptingConnector(ImportingDaemon.Id)), time, NullLogger.Instance);
        foreach (var pause in new[] { TimeSpan.Zero, TimeSpan.FromMinutes(6) })
        {
            time.Advance(pause);
            var first = local.CanImportAsync(CancellationToken.None).AsTask();
            Assert.False(first.IsCompleted);
            time.Advance(TimeSpan.FromSeconds(3));
            Assert.False(await first.WaitAsync(Limit));
            time.Advance(TimeSpan.FromMinutes(4));
            var next = local.CanImportAsync(CancellationToken.None);
            Assert.True(next.IsCompleted);
            Assert.False(await next);
        }
    }

    // The first two fit into a small upload, and all three do not.
    private static readonly V1.Block[] blocks =
    [
        .. "abc".Select(static letter =>
        {
            var data = Encoding.UTF8.GetBytes(new string(letter, 100_000));
            return new V1.Block { Cid = CidPrefix.V1.Sum(Multicodec.Raw, data).ToByteString(), Data = ByteString.CopyFrom(data) };
        }),
    ];

    private static async Task<long> PutAsync(ImportingDaemon daemon, CallInvoker connector)
    {
        var kubo = new KuboClient(new KuboOptions { Address = KuboEndpoint.Tcp("127.0.0.1", daemon.Daemon.Port) });
        await using var local = new LocalIpfsDaemon(kubo, new V1.Connector.ConnectorClient(connector), TimeProvider.System, NullLogger.Instance);
        long written = 0;
        await new IpfsConnectorClient(connector, local).PutBlocksAsync(new[] { blocks }.ToAsyncEnumerable(), () => null, count => written += count, CancellationToken.None).WaitAsync(Limit);
        return written;
    }

    /// <summary>A block, and then an end within the cancellation itself.</summary>
    private static async IAsyncEnumerable<IReadOnlyList<V1.Block>> EndAtOnceAsync([EnumeratorCancellation] CancellationToken cancellation = default)
    {
        yield return [new V1.Block()];
        var never = new TaskCompletionSource();
        using var ending = cancellation.Register(() => never.TrySetCanceled(cancellation));
        await never.Task;
    }

    [Fact]
    public async Task A_connector_that_stops_while_it_is_asked_for_the_daemon_has_none()
    {
        var connector = new ScriptedConnectorInvoker();
        connector.End.SetException(new RpcException(new Grpc.Core.Status(StatusCode.Cancelled, "the connector is shutting down")));
        Assert.Equal("the connector is shutting down", (await new IpfsConnectorClient(connector).IdAsync(CancellationToken.None)).Error);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => new IpfsConnectorClient(connector).IdAsync(new CancellationToken(true)).AsTask());
    }

    [Fact]
    public async Task An_IPFS_daemon_that_hangs_does_not_delay_the_description_of_its_peer()
    {
        // A call that ended at its deadline has no text.
        var connector = new ScriptedConnectorInvoker();
        connector.End.SetException(new RpcException(new Grpc.Core.Status(StatusCode.DeadlineExceeded, "")));
        Assert.Equal("the IPFS daemon did not answer for 5 s", (await new IpfsConnectorClient(connector).IdAsync(CancellationToken.None)).Error);
        Assert.InRange(connector.Deadline!.Value, DateTime.UtcNow - Limit, DateTime.UtcNow + IpfsConnectorClient.IdTimeout);
    }

    /// <summary>Reads blocks without a response, and ends on a signal.</summary>
    private sealed class ScriptedConnectorInvoker : CallInvoker
    {
        public TaskCompletionSource Written { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource<bool> End { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>Deadline of the last call with one response.</summary>
        public DateTime? Deadline { get; private set; }

        /// <summary>Error of each write, if any.</summary>
        public RpcException? WriteError { get; init; }

        public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options) => new(
            new Requests<TRequest>(Written, WriteError), new Responses<TResponse>(End.Task), Task.FromResult(new Metadata()),
            static () => Grpc.Core.Status.DefaultSuccess, static () => [], static () => { });

        public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options) => throw new NotSupportedException();

        public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) => throw new NotSupportedException();

        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request)
        {
            Deadline = options.Deadline;
            return new(AnswerAsync<TResponse>(), Task.FromResult(new Metadata()), static () => Grpc.Core.Status.DefaultSuccess, static () => [], static () => { });
        }

        public override TResponse BlockingUnaryCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) => throw new NotSupportedException();

        private async Task<T> AnswerAsync<T>()
        {
            await End.Task;
            throw new InvalidOperationException("only the end is answered");
        }
    }

    /// <summary>A connector that knows the id of its daemon, takes all blocks, and keeps the reports of uploads that go past it.</summary>
    private sealed class AcceptingConnector(string daemon) : CallInvoker
    {
        public List<V1.KeepUploadRequest> Reports { get; } = [];

        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) => new(
            Task.FromResult((TResponse)(object)(method.Name == "Id" ? new V1.IpfsId { Id = daemon } : new V1.Empty())), Task.FromResult(new Metadata()),
            static () => Grpc.Core.Status.DefaultSuccess, static () => [], static () => { });

        public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options)
        {
            var exchange = new Exchange<TRequest, TResponse>(Answer<TResponse>);
            if (method.Name == "KeepUpload")
                exchange.Push((TResponse)(object)new V1.KeepUploadResponse());
            return new(
                exchange, exchange, Task.FromResult(new Metadata()), static () => Grpc.Core.Status.DefaultSuccess, static () => [], static () => { });
        }

        public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options) => throw new NotSupportedException();

        public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) => throw new NotSupportedException();

        public override TResponse BlockingUnaryCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) => throw new NotSupportedException();

        private T? Answer<T>(object? request)
        {
            if (request is V1.PutBlocksRequest put)
                return (T)(object)new V1.PutBlocksResponse { Written = (uint)put.Blocks.Count };
            Reports.Add((V1.KeepUploadRequest)request!);
            return (T)(object)new V1.KeepUploadResponse();
        }
    }

    private sealed class Exchange<TRequest, TResponse>(Func<object?, TResponse?> answer) : IClientStreamWriter<TRequest>, IAsyncStreamReader<TResponse>
    {
        private readonly Channel<TResponse> responses = Channel.CreateUnbounded<TResponse>();

        public WriteOptions? WriteOptions { get; set; }

        public TResponse Current { get; private set; } = default!;

        public void Push(TResponse response) => Assert.True(responses.Writer.TryWrite(response));

        public Task WriteAsync(TRequest message)
        {
            if (answer(message) is { } response)
                Push(response);
            return Task.CompletedTask;
        }

        public Task WriteAsync(TRequest message, CancellationToken cancellationToken) => WriteAsync(message);

        public Task CompleteAsync()
        {
            responses.Writer.Complete();
            return Task.CompletedTask;
        }

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            if (!await responses.Reader.WaitToReadAsync(cancellationToken))
                return false;
            Current = await responses.Reader.ReadAsync(cancellationToken);
            return true;
        }
    }

    private sealed class Requests<T>(TaskCompletionSource written, RpcException? error) : IClientStreamWriter<T>
    {
        public WriteOptions? WriteOptions { get; set; }

        public Task CompleteAsync() => Task.CompletedTask;

        public Task WriteAsync(T message)
        {
            written.TrySetResult();
            return error is null ? Task.CompletedTask : Task.FromException(error);
        }

        public Task WriteAsync(T message, CancellationToken cancellationToken) => WriteAsync(message);
    }

    private sealed class Responses<T>(Task<bool> end) : IAsyncStreamReader<T>
    {
        public T Current => throw new InvalidOperationException();

        public Task<bool> MoveNext(CancellationToken cancellationToken) => end.WaitAsync(cancellationToken);
    }
}
