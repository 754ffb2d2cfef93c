using System.Runtime.CompilerServices;
using Cluster.Contracts;
using Cluster.Hosting.Batching;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Clients;

/// <summary>
/// Client of this peer's tracker. Requests for single CIDs share one batched stream. A request that fails because the tracker restarts is repeated, as all
/// of them are idempotent.
/// </summary>
public sealed class PinTrackerClient : IPinTracker, IAsyncDisposable
{
    private static readonly Method<V1.TrackerStatusAllRequest, byte[]> StatusAllMethod =
        PagesOf<V1.TrackerStatusAllRequest>(nameof(V1.Tracker.TrackerBase.StatusAll));

    private static readonly Method<V1.TrackerRecoverAllRequest, byte[]> RecoverAllMethod =
        PagesOf<V1.TrackerRecoverAllRequest>(nameof(V1.Tracker.TrackerBase.RecoverAll));

    private readonly CallInvoker _invoker;
    private readonly BatchingClient<V1.TrackerCall, V1.TrackerCallBatch, V1.TrackerCallResult, V1.TrackerCallResultBatch> _calls;

    /// <summary>Over a channel to the tracker.</summary>
    public PinTrackerClient(CallInvoker invoker)
    {
        _invoker = invoker;
        _calls = new(new V1.Tracker.TrackerClient(invoker).Calls, BatchAdapters.Tracker);
    }

    /// <inheritdoc/>
    public async ValueTask<V1.PinInfo> StatusAsync(Cid cid, ulong atLeastSequence, CancellationToken cancellationToken) => (await CallAsync(
        () => new V1.TrackerCall
        {
            Status = new V1.TrackerStatusRequest { Cid = cid.ToByteString(), AtLeastSequence = atLeastSequence },
        },
        cancellationToken)).Info;

    /// <inheritdoc/>
    public async ValueTask<V1.PinInfo> RecoverAsync(Cid cid, ulong atLeastSequence, CancellationToken cancellationToken) => (await CallAsync(
        () => new V1.TrackerCall
        {
            Recover = new V1.TrackerRecoverRequest { Cid = cid.ToByteString(), AtLeastSequence = atLeastSequence },
        },
        cancellationToken)).Info;

    /// <inheritdoc/>
    public IAsyncEnumerable<PinInfoPage> StatusAllAsync(int statusMask, ulong atLeastSequence, CancellationToken cancellationToken) => ReadAsync(
        StatusAllMethod,
        new V1.TrackerStatusAllRequest { StatusMask = statusMask, AtLeastSequence = atLeastSequence, WithoutPeer = true },
        cancellationToken);

    /// <inheritdoc/>
    public IAsyncEnumerable<PinInfoPage> VerifiedStatusAllAsync(int statusMask, ulong atLeastSequence, CancellationToken cancellationToken) => ReadAsync(
        StatusAllMethod,
        new V1.TrackerStatusAllRequest { StatusMask = statusMask, AtLeastSequence = atLeastSequence, WithoutPeer = true, RequireIpfs = true },
        cancellationToken);

    /// <inheritdoc/>
    public IAsyncEnumerable<PinInfoPage> RecoverAllAsync(ulong atLeastSequence, CancellationToken cancellationToken) => ReadAsync(
        RecoverAllMethod, new V1.TrackerRecoverAllRequest { AtLeastSequence = atLeastSequence }, cancellationToken);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _calls.DisposeAsync();

    private async ValueTask<V1.TrackerCallResult> CallAsync(Func<V1.TrackerCall> call, CancellationToken cancellationToken)
    {
        try
        {
            return await _calls.CallAsync(call(), cancellationToken);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unavailable)
        {
            try
            {
                return await _calls.CallAsync(call(), cancellationToken);
            }
            catch (RpcException again)
            {
                throw GrpcErrors.ToCluster(again, "tracker");
            }
        }
        catch (RpcException e)
        {
            throw GrpcErrors.ToCluster(e, "tracker");
        }
    }

    private async IAsyncEnumerable<PinInfoPage> ReadAsync<TRequest>(
        Method<TRequest, byte[]> method, TRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
        where TRequest : class
    {
        using var call = _invoker.AsyncServerStreamingCall(method, null, new CallOptions(cancellationToken: cancellationToken), request);
        while (await NextAsync(call.ResponseStream, cancellationToken))
            yield return new PinInfoPage(call.ResponseStream.Current);
    }

    private static async ValueTask<bool> NextAsync(IAsyncStreamReader<byte[]> stream, CancellationToken cancellationToken)
    {
        try
        {
            return await stream.MoveNext(cancellationToken);
        }
        catch (RpcException e)
        {
            throw GrpcErrors.ToCluster(e, "tracker");
        }
    }

    /// <summary>Creates a listing method that returns its pages undecoded.</summary>
    private static Method<TRequest, byte[]> PagesOf<TRequest>(string name)
        where TRequest : class, IMessage<TRequest> => new(
        MethodType.ServerStreaming,
        "ipfscluster.v1.Tracker",
        name,
        Marshallers.Create<TRequest>(static message => message.ToByteArray(), static _ => throw new NotSupportedException()),
        Marshallers.Create<byte[]>(static bytes => bytes, static bytes => bytes));
}
