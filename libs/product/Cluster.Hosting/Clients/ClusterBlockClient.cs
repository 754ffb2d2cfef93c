using System.Runtime.InteropServices;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using Libp2p.Transfers;

namespace Cluster.Hosting.Clients;

/// <summary>Requests hashed blocks from the block reader of the consensus service. Thread-safe.</summary>
public sealed class ClusterBlockClient(CallInvoker consensus, TimeProvider timeProvider)
{
    // With blocks of 256 KiB this is 16 MiB, which keeps a link with a round trip of 100 ms busy.
    private const int WideReadAhead = 64;
    private const int NarrowReadAhead = 4;
    private const int MaxWideWalks = 4;

    private readonly ClusterBlockService.ClusterBlockServiceClient _blocks = new(consensus);
    private int _wideWalks;

    /// <summary>The signs of life of the consensus service.</summary>
    public ILiveness Liveness { get; } = ServiceLiveness.Create(consensus, timeProvider);

    /// <summary>Runs a walk of a DAG. Only a few walks at a time read far ahead, which bounds the memory of slow readers.</summary>
    public async Task WalkAsync(BlockBatchSource source, Func<DagReader, Task> walkAsync)
    {
        var isWide = Interlocked.Increment(ref _wideWalks) <= MaxWideWalks;
        if (!isWide)
            Interlocked.Decrement(ref _wideWalks);
        try
        {
            await walkAsync(DagReader.FromBatches(source, isWide ? WideReadAhead : NarrowReadAhead));
        }
        finally
        {
            if (isWide)
                Interlocked.Decrement(ref _wideWalks);
        }
    }

    /// <summary>Requests blocks of a pin in one call. It keeps those that have arrived in memory.</summary>
    /// <returns>
    /// One task for each block, with its bytes and whether another peer has sent them. The bytes are null if no peer has. A task fails with
    /// an <see cref="RpcException"/> if the consensus service does.
    /// </returns>
    public IReadOnlyList<Task<(byte[]? Data, bool IsRelayed)>> Fetch(
        Cid pin, IReadOnlyList<Cid> cids, bool skipsLocal, CancellationToken cancellationToken)
    {
        var request = new FetchBlocksRequest { Pin = pin.ToByteString(), SkipLocal = skipsLocal };
        request.Cids.Add(cids.Select(static cid => cid.ToByteString()));
        var arrivals = cids
            .Select(static _ => new TaskCompletionSource<(byte[]?, bool)>(TaskCreationOptions.RunContinuationsAsynchronously))
            .ToArray();
        var receiving = cids.Count > 0 ? ReceiveAsync() : Task.CompletedTask;
        return [.. cids.Select((_, index) => WaitAsync(index))];

        async Task ReceiveAsync()
        {
            var responses = Liveness.ReadAsync(
                token => _blocks.FetchBlocks(request, cancellationToken: token), timeProvider, cancellationToken);
            await foreach (var response in responses)
            {
                foreach (var item in response.Items)
                    arrivals[item.Index].SetResult((TakeArray(item.Data), response.Relayed));
            }
        }

        async Task<(byte[]?, bool)> WaitAsync(int index)
        {
            await Task.WhenAny(arrivals[index].Task, receiving);
            if (arrivals[index].Task.IsCompleted)
                return await arrivals[index].Task;
            await receiving;
            return (null, false);
        }
    }

    /// <summary>Returns the array of a parsed field without a copy. Nothing else uses its message.</summary>
    private static byte[] TakeArray(ByteString data) =>
        MemoryMarshal.TryGetArray(data.Memory, out var bytes) && bytes.Array?.Length == data.Length ? bytes.Array : data.ToByteArray();
}
