using GoRpc.Msgpack;
using Libp2p;

namespace GoRpc;

/// <summary>Writes the replies of a list, each with its header.</summary>
public readonly struct ReplyWriter
{
    private readonly MsgpackStream values;
    private readonly byte[] header;

    internal ReplyWriter(MsgpackStream values, byte[] header)
    {
        this.values = values;
        this.header = header;
    }

    /// <summary>Begins a reply; its value is written next.</summary>
    public MsgpackWriter Next()
    {
        var writer = values.Writer;
        writer.Encoded(header);
        return writer;
    }
}

/// <summary>
/// A streaming method with one argument or none. Replies are created in batches and sent together as long as they are available without waiting. Without an
/// argument, replies start immediately.
/// </summary>
/// <param name="id">Service and name.</param>
/// <param name="policy">Access rule.</param>
/// <param name="decode">Reads the argument; null for a method without one. If the caller sends none, the default is used.</param>
/// <param name="write">Writes a batch, reply by reply.</param>
/// <param name="run">The method. The message of an exception ends the stream. Its token is cancelled by a reset of the caller.</param>
public sealed class ServerStreamingMethod<TArgument, TBatch>(
    ServiceId id, RpcPolicy policy, Decode<TArgument>? decode, Action<ReplyWriter, TBatch> write,
    Func<PeerId, TArgument, CancellationToken, IAsyncEnumerable<TBatch>> run) : RpcMethod(id, policy)
{
    private readonly byte[] header = RpcServer.SuccessHeader(id);

    internal override async Task ServeAsync(PeerId caller, MsgpackStream values, RpcServerOptions limits, CancellationToken cancellation)
    {
        var argument = default(TArgument)!;
        if (decode is not null)
        {
            try
            {
                (_, argument) = await RpcServer.ReadRequestAsync(values, decode, limits, cancellation).ConfigureAwait(false);
            }
            catch (MsgpackException undecodable)
            {
                RpcServer.WriteError(values, Id, undecodable.Message, CallErrorKind.Application, null);
                return;
            }
        }
        using var call = new CallCancellation(null, limits.Time, cancellation);
        var watching = values.WatchAsync(reset =>
        {
            // Its FIN is the end of its arguments and ends nothing else.
            if (reset) call.CancelByCaller();
        });
        try
        {
            await SendAsync(values, run(caller, argument, call.Token), limits, call).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not OperationCanceledException and not IOException && !call.Token.IsCancellationRequested)
        {
            RpcServer.WriteError(values, Id, failure.Message, CallErrorKind.Application, null);
        }
        finally
        {
            values.EndWatch();
            await watching.ConfigureAwait(false);
        }
    }

    private async Task SendAsync(MsgpackStream values, IAsyncEnumerable<TBatch> batches, RpcServerOptions limits, CallCancellation call)
    {
        var replies = new ReplyWriter(values, header);
        var source = batches.GetAsyncEnumerator(call.Token);
        await using (source.ConfigureAwait(false))
        {
            while (true)
            {
                var moving = source.MoveNextAsync();
                if (!moving.IsCompleted || values.IsFull)
                {
                    // What is there goes out while the next is being made.
                    var next = moving.AsTask();
                    try
                    {
                        await RpcServer.FlushAsync(values, limits, call.Token).ConfigureAwait(false);
                    }
                    catch
                    {
                        call.CancelByCaller();
                        // The source must not be disposed during a call.
                        await next.ContinueWith(static _ => { }, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default).ConfigureAwait(false);
                        throw;
                    }
                    if (!await next.ConfigureAwait(false)) return;
                }
                else if (!await moving.ConfigureAwait(false))
                {
                    return;
                }
                write(replies, source.Current);
            }
        }
    }
}
