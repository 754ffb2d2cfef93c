using Grpc.Core;

namespace Cluster.Hosting.Server;

/// <summary>Passes on some methods of a gRPC service.</summary>
public sealed class FilteringServiceBinder(ServiceBinderBase inner, Func<IMethod, bool> isWanted) : ServiceBinderBase
{
    /// <summary>Passes on all methods but the named ones, which are bound otherwise.</summary>
    public FilteringServiceBinder(ServiceBinderBase inner, params string[] without)
        : this(inner, method => !without.Contains(method.Name))
    {
    }

    /// <inheritdoc/>
    public override void AddMethod<TIn, TOut>(Method<TIn, TOut> method, UnaryServerMethod<TIn, TOut>? handler)
    {
        if (isWanted(method))
            inner.AddMethod(method, handler);
    }

    /// <inheritdoc/>
    public override void AddMethod<TIn, TOut>(Method<TIn, TOut> method, ClientStreamingServerMethod<TIn, TOut>? handler)
    {
        if (isWanted(method))
            inner.AddMethod(method, handler);
    }

    /// <inheritdoc/>
    public override void AddMethod<TIn, TOut>(Method<TIn, TOut> method, ServerStreamingServerMethod<TIn, TOut>? handler)
    {
        if (isWanted(method))
            inner.AddMethod(method, handler);
    }

    /// <inheritdoc/>
    public override void AddMethod<TIn, TOut>(Method<TIn, TOut> method, DuplexStreamingServerMethod<TIn, TOut>? handler)
    {
        if (isWanted(method))
            inner.AddMethod(method, handler);
    }
}
