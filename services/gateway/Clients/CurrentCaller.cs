using Cluster.Contracts.V1;

namespace Cluster.Gateway.Clients;

/// <summary>
/// The caller of the API request that is being handled. It flows with the request's asynchronous methods, so that no handler can forget to
/// pass it to <see cref="ServiceClients"/>. Work that several requests share needs clients of its own.
/// </summary>
internal static class CurrentCaller
{
    private static readonly AsyncLocal<Caller?> Ambient = new();

    /// <summary>The caller; null if the request needs no credentials.</summary>
    public static Caller? Value
    {
        get => Ambient.Value;
        set => Ambient.Value = value;
    }

    /// <summary>The name of the caller if its role is <c>pin</c>; otherwise null.</summary>
    public static string? Owner => Value is { Role: Role.Pin } caller ? caller.User : null;
}
