using Cluster.Contracts;
using Cluster.Contracts.V1;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Cluster.Gateway.Tests.Serving;

/// <summary>Answers <c>FetchBlocks</c> with the blocks that a search of the cluster finds.</summary>
internal sealed class FakeBlockFetches(FakeServingService serving) : Interceptor
{
    public override AsyncServerStreamingCall<TOut> AsyncServerStreamingCall<TIn, TOut>(
        TIn request, ClientInterceptorContext<TIn, TOut> context, AsyncServerStreamingCallContinuation<TIn, TOut> continuation)
    {
        if (request is not FetchBlocksRequest fetch)
            return continuation(request, context);
        var response = new FetchBlocksResponse();
        foreach (var (index, cid) in fetch.Cids.Index())
        {
            if (serving.Blocks.TryGetValue(cid.ToCid(), out var data))
                response.Items.Add(new FetchBlocksResponse.Types.Item { Index = index, Data = ByteString.CopyFrom(data) });
        }

        return new(new OneResponse<TOut>((TOut)(object)response), Task.FromResult(Metadata.Empty), () => default, () => [], () => { });
    }

    private sealed class OneResponse<T>(T response) : IAsyncStreamReader<T>
    {
        private int _reads;

        public T Current => response;

        public Task<bool> MoveNext(CancellationToken cancellationToken) => Task.FromResult(_reads++ == 0);
    }
}
