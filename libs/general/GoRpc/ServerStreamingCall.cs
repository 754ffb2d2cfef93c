using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using GoRpc.Msgpack;

namespace GoRpc;

/// <summary>Collects replies of a list into batches.</summary>
/// <typeparam name="TBatch">What a batch is.</typeparam>
public interface IReplyCollector<out TBatch>
{
    /// <summary>Replies collected and not yet taken.</summary>
    int Count { get; }

    /// <summary>Whether the batch should be taken before more is added.</summary>
    bool IsFull { get; }

    /// <summary>Adds a reply.</summary>
    /// <exception cref="MsgpackException">It is not what it should be.</exception>
    void Add(ref MsgpackReader value);

    /// <summary>Returns the batch and starts the next.</summary>
    TBatch Take();
}

/// <summary>Reads long lists of replies in batches: all that have arrived at a time.</summary>
public static class ServerStreamingCall
{
    /// <summary>Calls a streaming method with one argument or none.</summary>
    /// <param name="stream">A new stream.</param>
    /// <param name="id">The method.</param>
    /// <param name="argument">Writes the argument; null for none.</param>
    /// <param name="collector">Receives the replies.</param>
    /// <param name="idle">Timeout between replies; the total time is not limited.</param>
    /// <param name="time">Clock for <paramref name="idle"/>.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="PeerCallException">The peer ended the replies with an error, after those already returned.</exception>
    /// <exception cref="MsgpackException">A reply is invalid.</exception>
    /// <exception cref="TimeoutException">The peer sent nothing for too long.</exception>
    public static async IAsyncEnumerable<TBatch> CallAsync<TBatch>(
        IDuplexPipe stream, ServiceId id, Action<MsgpackWriter>? argument, IReplyCollector<TBatch> collector, TimeSpan idle, TimeProvider time,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        var good = RpcServer.SuccessHeader(id);
        var values = new MsgpackStream(stream);
        Decode<bool> add = (ref MsgpackReader reader) =>
        {
            collector.Add(ref reader);
            return true;
        };
        var ended = false;
        using var silence = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(silence.Token, cancellation);
        try
        {
            silence.CancelAfter(idle);
            await GuardAsync(SendAsync(stream, values, id, argument, either.Token)).ConfigureAwait(false);
            while (!ended)
            {
                silence.CancelAfter(idle);
                ended = await GuardAsync(ReadAsync(values.ReceiveBuffer, good, collector, add, either.Token)).ConfigureAwait(false);
                silence.CancelAfter(Timeout.InfiniteTimeSpan);
                if (collector.Count > 0) yield return collector.Take();
            }
        }
        finally
        {
            // The write side is closed already: only a reset of the read side tells the peer to stop.
            await stream.Input.CompleteAsync(ended ? null : new OperationCanceledException("the call was cancelled")).ConfigureAwait(false);
            await stream.Output.CompleteAsync().ConfigureAwait(false);
            values.ReceiveBuffer.Release();
        }

        async Task<bool> GuardAsync(ValueTask<bool> part)
        {
            try
            {
                return await part.ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                throw new TimeoutException($"{id}: no data received for {idle.TotalSeconds:0.#} s");
            }
        }
    }

    private static async ValueTask<bool> SendAsync(
        IDuplexPipe stream, MsgpackStream values, ServiceId id, Action<MsgpackWriter>? argument, CancellationToken cancellation)
    {
        id.Write(values.Writer);
        argument?.Invoke(values.Writer);
        await values.FlushAsync(cancellation).ConfigureAwait(false);
        await stream.Output.CompleteAsync().ConfigureAwait(false);
        return true;
    }

    /// <summary>Reads until at least one complete reply is available; returns true at the end.</summary>
    private static async ValueTask<bool> ReadAsync<TBatch>(
        ReceiveBuffer arrived, byte[] good, IReplyCollector<TBatch> collector, Decode<bool> add, CancellationToken cancellation)
    {
        while (true)
        {
            Collect(arrived, good, collector, add);
            if (collector.Count > 0) return false;
            if (arrived.Unread.Length > MsgpackStream.MaxValue) throw MsgpackStream.TooLong(MsgpackStream.MaxValue);
            if (await arrived.ReadMoreAsync(cancellation).ConfigureAwait(false)) continue;
            return arrived.Unread.IsEmpty ? true : throw new EndOfStreamException("the peer ended the stream in the middle of its answer");
        }
    }

    private static void Collect<TBatch>(ReceiveBuffer arrived, byte[] good, IReplyCollector<TBatch> collector, Decode<bool> add)
    {
        while (!collector.IsFull && arrived.TryMeasure(out var headerLength))
        {
            if (!arrived.Unread[..headerLength].SequenceEqual(good))
            {
                var header = arrived.Decode(0, headerLength, ResponseHeader.Read);
                if (header.Error.Length > 0)
                {
                    // Return the replies before the error first; the next read reports it again.
                    if (collector.Count > 0) return;
                    throw new PeerCallException(header.Error, header.Kind);
                }
            }
            if (!arrived.TryMeasure(out var length, headerLength)) return;
            arrived.Decode(headerLength, length, add);
            arrived.Consume(headerLength + length);
        }
    }
}
