using Cluster.Contracts.V1;

namespace Cluster.Consensus;

/// <summary>The caller of the gRPC call that is being handled. It flows with the call's asynchronous methods.</summary>
public static class CallerContext
{
    private static readonly AsyncLocal<Caller?> Ambient = new();

    /// <summary>The caller; null for an API without credentials, for other peers and for background work.</summary>
    public static Caller? Current
    {
        get => Ambient.Value;
        set => Ambient.Value = value;
    }

    /// <summary>The name of the caller if it is confined to its own pins; otherwise null.</summary>
    public static string? Owner => Current is { Role: Role.Pin } caller ? caller.User : null;
}
