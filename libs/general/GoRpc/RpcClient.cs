using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using GoRpc.Msgpack;

namespace GoRpc;

/// <summary>Calls methods of another peer, one call per stream.</summary>
public static class RpcClient
{
    /// <summary>Timeout for completing the request after the peer has responded.</summary>
    private static readonly TimeSpan LastFlush = TimeSpan.FromSeconds(5);

    /// <summary>Calls a method with one argument and one reply. The write side stays open until the reply is read: closing it would cancel the method.</summary>
    /// <exception cref="PeerCallException">The peer responded with an error.</exception>
    /// <exception cref="MsgpackException">The response is invalid.</exception>
    /// <exception cref="EndOfStreamException">The stream ended without a response.</exception>
    public static async Task<TReply> CallAsync<TReply>(
        IDuplexPipe stream, ServiceId id, Action<MsgpackWriter> argument, Decode<TReply> decode, CancellationToken cancellation)
    {
        var values = new MsgpackStream(stream);
        Exception? failure = null;
        try
        {
            id.Write(values.Writer);
            argument(values.Writer);
            await values.FlushAsync(cancellation).ConfigureAwait(false);
            await ReadHeaderAsync(values, cancellation).ConfigureAwait(false);
            var (has, reply) = await values.TryReadAsync(decode, cancellation).ConfigureAwait(false);
            return has ? reply : throw new EndOfStreamException($"{id}: the peer closed the stream before the response was complete");
        }
        catch (Exception thrown) when (thrown is not PeerCallException)
        {
            failure = thrown;
            throw;
        }
        finally
        {
            await stream.Output.CompleteAsync(failure).ConfigureAwait(false);
            await stream.Input.CompleteAsync().ConfigureAwait(false);
            values.ReceiveBuffer.Release();
        }
    }

    /// <summary>Calls a method with a stream of arguments and a stream of replies. Both are transferred concurrently.</summary>
    /// <exception cref="PeerCallException">The peer ended the replies with an error.</exception>
    /// <exception cref="MsgpackException">A reply is invalid.</exception>
    public static async IAsyncEnumerable<TReply> StreamAsync<TReply>(
        IDuplexPipe stream, ServiceId id, IAsyncEnumerable<Action<MsgpackWriter>>? arguments, Decode<TReply> decode,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        var values = new MsgpackStream(stream);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var sending = SendAsync(stream, values, id, arguments, asked, stop);
        var ended = false;
        try
        {
            while (true)
            {
                var (has, header) = await ReadAsync(values.TryReadAsync(ResponseHeader.Read, stop.Token)).ConfigureAwait(false);
                if (!has)
                {
                    // The peer may have received the last argument and responded before its flush has completed here.
                    await Task.WhenAny(asked.Task, sending, Task.Delay(LastFlush, stop.Token)).ConfigureAwait(false);
                    if (!asked.Task.IsCompleted) throw new EndOfStreamException($"{id}: the peer ended its answer before it had all arguments");
                    break;
                }
                if (header.Error.Length > 0) throw new PeerCallException(header.Error, header.Kind) { Cause = header.Cause };
                (has, var reply) = await ReadAsync(values.TryReadAsync(decode, stop.Token)).ConfigureAwait(false);
                if (!has) throw new EndOfStreamException($"{id}: the peer closed the stream before the response was complete");
                yield return reply;
            }
            ended = true;
        }
        finally
        {
            if (!ended) await stop.CancelAsync().ConfigureAwait(false);
            var failure = await sending.ConfigureAwait(false);
            var end = ended ? null : failure ?? new OperationCanceledException("the call was cancelled");
            await stream.Output.CompleteAsync(end).ConfigureAwait(false);
            await stream.Input.CompleteAsync(end).ConfigureAwait(false);
            values.ReceiveBuffer.Release();
        }

        // If the arguments fail, reading is cancelled; report their exception.
        async ValueTask<T> ReadAsync<T>(ValueTask<T> reading)
        {
            try
            {
                return await reading.ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                throw await sending.ConfigureAwait(false) ?? new IOException($"{id}: the call was cancelled");
            }
        }
    }

    /// <summary>Sends all arguments and closes the write side; returns an exception, because the reading side may have a more specific one.</summary>
    private static async Task<Exception?> SendAsync(
        IDuplexPipe stream, MsgpackStream values, ServiceId id, IAsyncEnumerable<Action<MsgpackWriter>>? arguments, TaskCompletionSource asked, CancellationTokenSource stop)
    {
        try
        {
            id.Write(values.Writer);
            if (arguments is not null)
            {
                await foreach (var argument in arguments.WithCancellation(stop.Token).ConfigureAwait(false))
                {
                    argument(values.Writer);
                    await values.FlushAsync(stop.Token).ConfigureAwait(false);
                }
            }
            await values.FlushAsync(stop.Token).ConfigureAwait(false);
            asked.SetResult();
            await stream.Output.CompleteAsync().ConfigureAwait(false);
            return null;
        }
        catch (Exception failure)
        {
            // The reading side also gets an error of the stream, and may have a response with the reason.
            if (failure is not IOException) await stop.CancelAsync().ConfigureAwait(false);
            return failure;
        }
    }

    private static async ValueTask ReadHeaderAsync(MsgpackStream values, CancellationToken cancellation)
    {
        var (has, header) = await values.TryReadAsync(ResponseHeader.Read, cancellation).ConfigureAwait(false);
        if (!has) throw new EndOfStreamException("the peer closed the stream without a response");
        if (header.Error.Length > 0) throw new PeerCallException(header.Error, header.Kind) { Cause = header.Cause };
    }
}
