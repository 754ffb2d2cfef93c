using System.Threading.Channels;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Tests;

public sealed class SharedBlockLookupsTests
{
    private static readonly Cid[] Blocks = [.. Enumerable.Range(0, 66).Select(static n => CidPrefix.V1.Sum(Multicodec.Raw, [(byte)n]))];

    private readonly Channel<Request> _requests = Channel.CreateUnbounded<Request>();
    private readonly SharedBlockLookups _lookups;

    public SharedBlockLookupsTests() => _lookups = new(async blocks =>
    {
        var request = new Request(blocks, new());
        await _requests.Writer.WriteAsync(request);
        return await request.Missing.Task;
    });

    [Fact]
    public async Task Lookups_during_a_request_share_the_next_one_even_if_the_first_fails_or_a_member_leaves()
    {
        var first = _lookups.FindMissingAsync(Blocks[..1], default);
        var running = await _requests.Reader.ReadAsync();
        var (stored, missing) = (_lookups.FindMissingAsync(Blocks[..1], default), _lookups.FindMissingAsync(Blocks[1..3], default));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _lookups.FindMissingAsync(Blocks[3..4], new(canceled: true)));
        running.Missing.SetException(new IOException());
        await Assert.ThrowsAsync<IOException>(() => first);

        var shared = await _requests.Reader.ReadAsync();
        Assert.Equal(Blocks[..4], shared.Blocks);
        shared.Missing.SetResult([Blocks[2], Blocks[3]]);
        Assert.Empty(await stored);
        Assert.Equal(Blocks[2], Assert.Single(await missing));
    }

    [Fact]
    public async Task A_lookup_that_does_not_fit_into_the_next_request_gets_its_own()
    {
        _ = _lookups.FindMissingAsync(Blocks[..1], default);
        await _requests.Reader.ReadAsync();
        _ = _lookups.FindMissingAsync(Blocks[1..65], default);
        _ = _lookups.FindMissingAsync(Blocks[65..], default);
        Assert.Equal(Blocks[65..], (await _requests.Reader.ReadAsync()).Blocks);
    }

    private sealed record Request(IReadOnlyList<Cid> Blocks, TaskCompletionSource<HashSet<Cid>> Missing);
}
