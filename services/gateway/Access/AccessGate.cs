using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;

namespace Cluster.Gateway.Access;

/// <summary>Decides for one API who makes a request, and whether its role and rate allow it. Thread-safe.</summary>
/// <param name="passwords">The configured passwords; null if there are none.</param>
/// <param name="keys">The keys of the cluster; null if they do not apply.</param>
/// <param name="timeProvider">The clock.</param>
internal sealed class AccessGate(Authentication? passwords, KeyRing? keys, TimeProvider timeProvider)
{
    private const string Scheme = "Bearer ";

    private readonly bool _hasPasswords = passwords is not null;
    private readonly Authentication _passwords = passwords ?? new(new Dictionary<string, string>(), timeProvider);

    /// <summary>Whether a request may need no credentials. That also holds while the keys are not known yet.</summary>
    public bool IsOpen => !_hasPasswords && keys is null or { OpenGrant: not null } or { WhenKnown.IsCompleted: false };

    /// <summary>Returns whether a request can be decided only after <see cref="KeyRing.WaitUntilKnownAsync"/>.</summary>
    public bool LacksKeys(RequestContext context) =>
        keys is { WhenKnown.IsCompleted: false } && (!_hasPasswords || ReadKey(context) is not null);

    /// <summary>Sets the <see cref="CurrentCaller"/> and returns null, or returns the error for the client.</summary>
    public (int Status, string Message)? Admit(RequestContext context, Permission permission)
    {
        if (!_hasPasswords && keys is null)
            return null;

        // A key that this peer has not received must not pass as an administrator of an open API.
        var grant = ReadKey(context) is { } key ? keys?.Find(key) : !_hasPasswords ? keys!.OpenGrant : null;
        return grant is null ? AdmitPassword(context) : Admit(context, grant, permission);
    }

    /// <summary>Sets the <see cref="CurrentCaller"/> of a known key and returns null, or returns the error for the client.</summary>
    /// <remarks>An admitted request must await <see cref="RequestContext.WaitForRateAsync"/> before it does any work.</remarks>
    public static (int Status, string Message)? Admit(RequestContext context, KeyGrant grant, Permission permission)
    {
        if (grant.Caller is { } caller)
        {
            (context.User, context.KeyId, CurrentCaller.Value) = (caller.User, caller.KeyId, caller);
            if (!Allows(caller.Role, permission))
            {
                context.SetCause(ErrorCause.Forbidden);
                return (403, $"{Denials.Forbidden}the role {caller.Role.ToString().ToLowerInvariant()} does not allow this request");
            }

            if (grant.Rate.TryTake() is not { } delay)
            {
                context.SetCause(ErrorCause.RateLimited);
                context.ResponseHeaders.RetryAfter = "1";
                return (429, $"too many requests: {caller.User} may send {grant.Rate.PerSecond} a second");
            }

            context.RateDelay = delay;
        }

        context.AbortWhenAccessEnds(grant.Ended.Token);
        return null;
    }

    private static bool Allows(Role role, Permission permission) => role switch
    {
        Role.Admin => true,
        Role.Read => permission is Permission.Authenticated or Permission.ReadOwnPins or Permission.ReadPins or Permission.ReadCluster,
        Role.Pin => permission is Permission.Authenticated or Permission.ReadOwnPins or Permission.WritePins,
        _ => false,
    };

    /// <summary>Returns the key that a request has as its bearer token or as its password. The key alone says who the user is.</summary>
    public static string? ReadKey(RequestContext context)
    {
        if (context.RequestHeaders.Authorization is not [{ } header, ..])
            return null;
        var secret = header.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase) ? header[Scheme.Length..]
            : Authentication.TryReadBasic(header, out _, out var password) ? password
            : "";
        return secret.StartsWith(KeySecret.Prefix, StringComparison.OrdinalIgnoreCase) ? secret : null;
    }

    private (int, string)? AdmitPassword(RequestContext context)
    {
        var verdict = _passwords.Authenticate(context.RequestHeaders);
        if (verdict.Refusal is not null)
        {
            context.ResponseHeaders["Www-Authenticate"] = verdict.Challenges;
            return (401, ReadKey(context) is not { } key ? verdict.Refusal
                : keys?.IsSuspended(key) == true ? "unauthorized: the user of this key is suspended; ask an administrator"
                : "unauthorized: the key is unknown, revoked or expired");
        }

        (context.User, CurrentCaller.Value) = (verdict.User, new Caller { User = verdict.User });
        return null;
    }
}
