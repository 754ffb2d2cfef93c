using System.Collections.Concurrent;
using Cluster.Contracts.V1;
using Google.Protobuf;
using Grpc.Core;
using Ipld;

namespace Cluster.Tracker.Tests.Service;

/// <summary>A connector with a configurable IPFS daemon.</summary>
internal sealed class FakeConnector : Connector.ConnectorBase
{
    private TaskCompletionSource _health = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _running;

    public ConcurrentDictionary<Cid, DaemonPin> Pins { get; } = new();

    /// <summary>Unavailable content: pinning it never completes.</summary>
    public ConcurrentDictionary<Cid, bool> Hanging { get; } = new();

    /// <summary>Content whose pinning or unpinning fails.</summary>
    public ConcurrentDictionary<Cid, string> Failing { get; } = new();

    public ConcurrentQueue<ConnectorPinRequest> PinRequests { get; } = new();

    public ConcurrentQueue<Cid> Unpinned { get; } = new();

    public ConcurrentQueue<Cid> CancelledPins { get; } = new();

    /// <summary>Content whose status requests get no response.</summary>
    public ConcurrentDictionary<Cid, bool> Silent { get; } = new();

    public TimeSpan PinTakes { get; set; } = TimeSpan.Zero;

    /// <summary>Awaited before responses.</summary>
    public Task Answering { get; set; } = Task.CompletedTask;

    /// <summary>Awaited before each listing.</summary>
    public Task Listing { get; set; } = Task.CompletedTask;

    public int MostAtATime { get; private set; }

    private int _questions;
    private int _listings;

    public int Questions => _questions;

    public int Listings => _listings;

    /// <summary>The reported time of the loss of the IPFS daemon.</summary>
    public static Time AwaySince { get; } = new() { Seconds = 1_700_000_000 };

    public bool Up { get; private set; } = true;

    /// <summary>The reported time of the start of the IPFS daemon.</summary>
    public Time? UpSince { get; set; }

    public void SetUp(bool up)
    {
        Up = up;
        var health = _health;
        _health = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        health.TrySetResult();
    }

    /// <summary>Whether the IPFS daemon has blocks, as far as the tracker's inspection is concerned.</summary>
    public bool HasBlocks { get; set; }

    public override Task<BeginCheckResponse> BeginCheck(BeginCheckRequest request, ServerCallContext context) =>
        Task.FromResult(new BeginCheckResponse());

    public override Task<PinStatusResponse> PinStatus(PinStatusRequest request, ServerCallContext context) =>
        Task.FromResult(new PinStatusResponse { Pin = Pins.GetValueOrDefault(Cid.FromBytes(request.Cid.Span)) });

    public override Task<InspectStoreResponse> InspectStore(InspectStoreRequest request, ServerCallContext context) =>
        Task.FromResult(new InspectStoreResponse { IpfsId = "12D3KooWDaemon", IsEmpty = !HasBlocks });

    public override async Task WatchHealth(Empty request, IServerStreamWriter<DaemonHealth> responseStream, ServerCallContext context)
    {
        while (true)
        {
            var changed = _health.Task;
            await responseStream.WriteAsync(Up
                ? new DaemonHealth { Up = true, Id = new IpfsId { Id = "12D3KooWDaemon" }, Since = UpSince }
                : new DaemonHealth { Error = "Post \"id\": refused", RequestError = "Post \"{request}\": refused", Since = AwaySince });
            await changed.WaitAsync(context.CancellationToken);
        }
    }

    public override async Task ListPins(ListPinsRequest request, IServerStreamWriter<ListPinsResponse> responseStream, ServerCallContext context)
    {
        Interlocked.Increment(ref _listings);
        await Listing.WaitAsync(context.CancellationToken);
        if (!Up)
            throw new RpcException(new Status(StatusCode.Unavailable, "Post \"pin/ls?stream=true&type=recursive\": refused"));
        foreach (var chunk in Pins.ToArray().Chunk(500))
        {
            var response = new ListPinsResponse();
            response.Items.Add(chunk.Select(p => new ListPinsResponse.Types.Item { Cid = ByteString.CopyFrom(p.Key.Bytes), Pin = p.Value }));
            await responseStream.WriteAsync(response);
        }
    }

    /// <summary>Whether the failing pins fail for lack of space.</summary>
    public bool IsFull { get; set; }

    /// <summary>The sizes of the pins that can be measured.</summary>
    public ConcurrentDictionary<Cid, ulong> Sizes { get; } = new();

    public override Task<MeasurePinResponse> MeasurePin(MeasurePinRequest request, ServerCallContext context) =>
        Sizes.TryGetValue(Cid.FromBytes(request.Cid.Span), out var bytes)
            ? Task.FromResult(new MeasurePinResponse { Bytes = bytes })
            : throw new RpcException(new Status(StatusCode.Unknown, "not a file"));

    public override async Task Calls(
        IAsyncStreamReader<ConnectorCallBatch> requestStream, IServerStreamWriter<ConnectorCallResultBatch> responseStream, ServerCallContext context)
    {
        var cancels = new ConcurrentDictionary<ulong, CancellationTokenSource>();
        using var writing = new SemaphoreSlim(1);
        async Task Answer(ConnectorCall call)
        {
            using var cancel = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken);
            cancels[call.Id] = cancel;
            var result = await ResultAsync(call, cancel.Token);
            cancels.TryRemove(call.Id, out _);
            await writing.WaitAsync(context.CancellationToken);
            try
            {
                var batch = new ConnectorCallResultBatch();
                if (call.Pin is { } pin && result.Done is not null && Sizes.TryGetValue(Cid.FromBytes(pin.Cid.Span), out var bytes))
                    batch.Results.Add(new ConnectorCallResult { Id = call.Id, Progress = new() { Bytes = bytes } });
                batch.Results.Add(result);
                await responseStream.WriteAsync(batch);
            }
            finally
            {
                writing.Release();
            }
        }

        while (await requestStream.MoveNext(context.CancellationToken))
        {
            foreach (var call in requestStream.Current.Calls)
            {
                if (call.CallCase != ConnectorCall.CallOneofCase.Cancel)
                    _ = Answer(call);
                else if (cancels.TryGetValue(call.Id, out var cancel))
                    await cancel.CancelAsync();
            }
        }
    }

    private async Task<ConnectorCallResult> ResultAsync(ConnectorCall call, CancellationToken cancellation)
    {
        var result = new ConnectorCallResult { Id = call.Id };
        try
        {
            switch (call.CallCase)
            {
                case ConnectorCall.CallOneofCase.Pin:
                    await PinAsync(call.Pin, cancellation);
                    result.Done = new Empty();
                    break;
                case ConnectorCall.CallOneofCase.Unpin:
                    await Task.Yield();
                    var cid = Cid.FromBytes(call.Unpin.Cid.Span);
                    Unpinned.Enqueue(cid);
                    ThrowWhenFailing(cid, "pin/rm");
                    Pins.TryRemove(cid, out _);
                    result.Done = new Empty();
                    break;
                default:
                    Interlocked.Increment(ref _questions);
                    var asked = Cid.FromBytes(call.Status.Cid.Span);
                    await Answering.WaitAsync(cancellation);
                    if (Silent.ContainsKey(asked))
                        await Task.Delay(Timeout.Infinite, cancellation);
                    if (!Up)
                        throw new RpcException(new Status(StatusCode.Unavailable, $"Post \"pin/ls?stream=true&arg={asked}&type=recursive\": refused"));
                    result.Status = new PinStatusResponse { Pin = Pins.GetValueOrDefault(asked) };
                    break;
            }
        }
        catch (RpcException e)
        {
            result.Error = new ItemError { Code = (int)e.StatusCode, Message = e.Status.Detail };
            result.PinFailure = e.StatusCode switch
            {
                StatusCode.DeadlineExceeded => PinFailure.ContentNotFound,
                StatusCode.Unknown when IsFull => PinFailure.NoSpace,
                _ => PinFailure.Unspecified,
            };
        }
        catch (OperationCanceledException)
        {
            result.Error = new ItemError { Code = (int)StatusCode.Cancelled, Message = "cancelled" };
        }

        return result;
    }

    private async Task PinAsync(ConnectorPinRequest request, CancellationToken cancellation)
    {
        PinRequests.Enqueue(request);
        var cid = Cid.FromBytes(request.Cid.Span);
        MostAtATime = Math.Max(MostAtATime, Interlocked.Increment(ref _running));
        try
        {
            if (Hanging.ContainsKey(cid))
                await Task.Delay(Timeout.Infinite, cancellation);
            if (PinTakes > TimeSpan.Zero)
                await Task.Delay(PinTakes, cancellation);
            else
                await Task.Yield();
            ThrowWhenFailing(cid, "pin/add");
            Pins[cid] = request.MaxDepth == 0 ? DaemonPin.Direct : DaemonPin.Recursive;
        }
        catch (OperationCanceledException)
        {
            CancelledPins.Enqueue(cid);
            throw;
        }
        finally
        {
            Interlocked.Decrement(ref _running);
        }
    }

    private void ThrowWhenFailing(Cid cid, string what)
    {
        if (!Up)
            throw new RpcException(new Status(StatusCode.Unavailable, $"Post \"{what}?arg={cid}\": refused"));
        if (Failing.TryGetValue(cid, out var error))
            throw new RpcException(new Status(error == "context canceled" ? StatusCode.DeadlineExceeded : StatusCode.Unknown, error));
    }
}
