using System.Collections.Concurrent;
using Grpc.Core;
using static Cluster.Hosting.UntypedMessages;

namespace Cluster.Hosting.Clients;

/// <summary>Makes calls with <see cref="UntypedMessages"/>. Thread-safe.</summary>
internal sealed class UntypedCallInvoker(CallInvoker inner) : CallInvoker
{
    // The channel keeps an entry for each method object that it has seen.
    private readonly ConcurrentDictionary<IMethod, Method<object, object>> _methods = new();

    public override TOut BlockingUnaryCall<TIn, TOut>(Method<TIn, TOut> method, string? host, CallOptions options, TIn request) =>
        (TOut)inner.BlockingUnaryCall(GetUntyped(method), host, options, request);

    public override AsyncUnaryCall<TOut> AsyncUnaryCall<TIn, TOut>(
        Method<TIn, TOut> method, string? host, CallOptions options, TIn request)
    {
        var call = inner.AsyncUnaryCall(GetUntyped(method), host, options, request);
        return new(
            CastAsync<TOut>(call.ResponseAsync),
            _ => call.ResponseHeadersAsync, _ => call.GetStatus(), _ => call.GetTrailers(), _ => call.Dispose(), call);
    }

    public override AsyncServerStreamingCall<TOut> AsyncServerStreamingCall<TIn, TOut>(
        Method<TIn, TOut> method, string? host, CallOptions options, TIn request)
    {
        var call = inner.AsyncServerStreamingCall(GetUntyped(method), host, options, request);
        return new(
            new Reader<TOut>(call.ResponseStream),
            _ => call.ResponseHeadersAsync, _ => call.GetStatus(), _ => call.GetTrailers(), _ => call.Dispose(), call);
    }

    public override AsyncClientStreamingCall<TIn, TOut> AsyncClientStreamingCall<TIn, TOut>(
        Method<TIn, TOut> method, string? host, CallOptions options)
    {
        var call = inner.AsyncClientStreamingCall(GetUntyped(method), host, options);
        return new(
            new Writer<TIn>(call.RequestStream), CastAsync<TOut>(call.ResponseAsync),
            _ => call.ResponseHeadersAsync, _ => call.GetStatus(), _ => call.GetTrailers(), _ => call.Dispose(), call);
    }

    public override AsyncDuplexStreamingCall<TIn, TOut> AsyncDuplexStreamingCall<TIn, TOut>(
        Method<TIn, TOut> method, string? host, CallOptions options)
    {
        var call = inner.AsyncDuplexStreamingCall(GetUntyped(method), host, options);
        return new(
            new Writer<TIn>(call.RequestStream), new Reader<TOut>(call.ResponseStream),
            _ => call.ResponseHeadersAsync, _ => call.GetStatus(), _ => call.GetTrailers(), _ => call.Dispose(), call);
    }

    private static async Task<T> CastAsync<T>(Task<object> response) => (T)await response.ConfigureAwait(false);

    private Method<object, object> GetUntyped<TIn, TOut>(Method<TIn, TOut> method) =>
        _methods.GetOrAdd(method, static typed => Untype((Method<TIn, TOut>)typed));
}
