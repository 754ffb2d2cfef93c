using System.Threading.Channels;
using Cluster.IpfsUploads;
using Grpc.Core;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Tests;

public sealed class SharedImportsTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private readonly Channel<Request> _requests = Channel.CreateUnbounded<Request>();
    private readonly SharedImports _imports;

    public SharedImportsTests() => _imports = new SharedImports(SendAsync, CancellationToken.None);

    [Fact]
    public async Task A_lone_import_is_sent_without_any_wait()
    {
        var importing = _imports.ImportAsync(CreateImport(), default);
        Assert.True(_requests.Reader.TryRead(out var request));
        request.Succeed();
        await importing.WaitAsync(Patience);
    }

    [Fact]
    public async Task Imports_that_arrive_while_the_daemon_is_busy_share_one_request()
    {
        var (shared, members) = await ShareAsync(count: 20);
        Assert.Equal(20, shared.Imports.Count);
        shared.Succeed();
        await Task.WhenAll(members).WaitAsync(Patience);
        Assert.Equal(0, _requests.Reader.Count);
    }

    [Fact]
    public async Task A_request_is_closed_at_one_mebibyte()
    {
        var (first, _) = await ShareAsync(count: 6, bytes: 250_000);
        first.Succeed();
        Assert.Equal((5, 1), (first.Imports.Count, (await NextAsync()).Imports.Count));
    }

    [Fact]
    public async Task A_root_that_cannot_be_pinned_fails_only_its_own_import()
    {
        var (shared, members) = await ShareAsync(count: 3);
        shared.Result.SetResult([null, new InvalidKuboResponseException("a block is missing"), null]);
        await Task.WhenAll(members[0], members[2]).WaitAsync(Patience);
        await Assert.ThrowsAsync<InvalidKuboResponseException>(() => members[1].WaitAsync(Patience));
        Assert.Equal(0, _requests.Reader.Count);
    }

    [Fact]
    public async Task After_a_rejected_request_each_import_gets_its_own_result()
    {
        var (shared, members) = await ShareAsync(count: 3);
        shared.Result.SetException(new InvalidKuboResponseException("import failed"));
        Request[] repeated = [await NextAsync(), await NextAsync(), await NextAsync()];
        Assert.Equal(shared.Imports, repeated.Select(static request => Assert.Single(request.Imports)));
        repeated[1].Succeed();
        repeated[2].Succeed();
        await Task.WhenAll(members[1], members[2]).WaitAsync(Patience);
        repeated[0].Result.SetException(new InvalidKuboResponseException("import failed"));
        await Assert.ThrowsAsync<InvalidKuboResponseException>(() => members[0].WaitAsync(Patience));
    }

    [Fact]
    public async Task A_cancelled_import_leaves_the_queue()
    {
        var running = await OccupyAsync();
        using var leaving = new CancellationTokenSource();
        var (cancelled, staying) = (_imports.ImportAsync(CreateImport(), leaving.Token), CreateImport());
        _ = _imports.ImportAsync(staying, default);
        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled.WaitAsync(Patience));
        running.Succeed();
        Assert.Same(staying, Assert.Single((await NextAsync()).Imports));
    }

    [Fact]
    public async Task A_cancelled_import_that_was_sent_ends_only_after_its_pins_are_made()
    {
        using var leaving = new CancellationTokenSource();
        var importing = _imports.ImportAsync(CreateImport(), leaving.Token);
        var request = await NextAsync();
        await leaving.CancelAsync();
        Assert.False(importing.IsCompleted || request.Cancellation.IsCancellationRequested);
        request.Succeed();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => importing.WaitAsync(Patience));
    }

    [Fact]
    public void The_number_of_uploads_in_memory_is_bounded()
    {
        var places = Enumerable.Range(0, SharedImports.MaxUploads).Select(_ => _imports.Reserve()).ToList();
        Assert.Equal(StatusCode.Aborted, Assert.Throws<RpcException>(_imports.Reserve).StatusCode);
        places[0].Dispose();
        _imports.Reserve().Dispose();
    }

    private static KuboImport CreateImport(int bytes = 1)
    {
        var cid = CidPrefix.V1.Sum(Multicodec.Raw, Guid.NewGuid().ToByteArray());
        return new KuboImport([new KuboBlock(cid, new byte[bytes])], [cid]);
    }

    private Task<IReadOnlyList<KuboException?>> SendAsync(IReadOnlyList<KuboImport> imports, CancellationToken cancellationToken)
    {
        var request = new Request(imports, cancellationToken);
        Assert.True(_requests.Writer.TryWrite(request));
        return request.Result.Task;
    }

    private Task<Request> NextAsync() => _requests.Reader.ReadAsync().AsTask().WaitAsync(Patience);

    /// <summary>Starts as many requests as may run, and returns one of them.</summary>
    private async Task<Request> OccupyAsync()
    {
        var requests = new List<Request>();
        while (requests.Count < SharedImports.MaxRunningRequests)
        {
            _ = _imports.ImportAsync(CreateImport(), default);
            requests.Add(await NextAsync());
        }

        return requests[0];
    }

    private async Task<(Request Shared, Task[] Members)> ShareAsync(int count, int bytes = 1)
    {
        var running = await OccupyAsync();
        Task[] members = [.. Enumerable.Range(0, count).Select(_ => _imports.ImportAsync(CreateImport(bytes), default))];
        running.Succeed();
        return (await NextAsync(), members);
    }

    private sealed record Request(IReadOnlyList<KuboImport> Imports, CancellationToken Cancellation)
    {
        public TaskCompletionSource<IReadOnlyList<KuboException?>> Result { get; } = new();

        public void Succeed() => Result.SetResult(new KuboException?[Imports.Count]);
    }
}
