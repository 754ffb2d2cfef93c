namespace Cluster.Consensus.PeerCalls;

/// <summary>Adds the two sides of calls between peers.</summary>
public static class PeerCallRegistration
{
    /// <summary>Adds <see cref="IPeerCalls"/> and the <see cref="PeerCallServer"/>. They need an <see cref="IPeerTransport"/>.</summary>
    public static void AddPeerCalls(this IServiceCollection services)
    {
        services.AddSingleton<PeerCallServer>();
        services.AddSingleton<IPeerCalls, PeerCallClient>();
        services.AddSingleton(static provider =>
            new SlowPeers(provider.GetRequiredService<IPeerTransport>().GetSilence, provider.GetRequiredService<TimeProvider>()));
    }

    /// <summary>Serves a method that has one response. The handler is resolved at each call, so it may itself call peers.</summary>
    public static void AddPeerHandler<TRequest, TResponse>(
        this IServiceCollection services,
        PeerMethod<TRequest, TResponse> method,
        Func<IServiceProvider, PeerCallHandler<TRequest, TResponse>> resolve)
        where TRequest : class
        where TResponse : class =>
        services.AddSingleton(provider =>
            PeerHandler.ForCall(method, (caller, request, token) => resolve(provider)(caller, request, token)));

    /// <summary>Serves a streaming method.</summary>
    public static void AddPeerStreamHandler<TRequest, TResponse>(
        this IServiceCollection services,
        PeerMethod<TRequest, TResponse> method,
        Func<IServiceProvider, PeerStreamHandler<TRequest, TResponse>> resolve)
        where TRequest : class
        where TResponse : class =>
        services.AddSingleton(provider =>
            PeerHandler.ForStream(method, (caller, request, token) => resolve(provider)(caller, request, token)));
}
