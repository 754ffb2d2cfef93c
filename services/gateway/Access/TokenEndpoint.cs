using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Cluster.Model;

namespace Cluster.Gateway.Access;

/// <summary><c>POST /token</c>, which returns a token to an authenticated user. All APIs have it.</summary>
public static class TokenEndpoint
{
    /// <summary>Returns the routes.</summary>
    public static IEnumerable<Route> Routes =>
    [
        new("POST", "/token", Permission.Authenticated, CreateAsync),
        new("GET", "/token", Permission.Authenticated, RefuseGetAsync),
    ];

    private static ValueTask CreateAsync(RequestContext exchange)
    {
        // Tokens are signed with a password, and a user with a key may have the name of one with a password.
        if (CurrentCaller.Value is { Role: not Contracts.V1.Role.Unspecified }) return exchange.SendErrorAsync(400, "a key is a bearer token already: send it as it is");
        if (exchange.Authentication is not { } authentication || exchange.User is not { } user) return exchange.SendErrorAsync(401, "unauthorized");
        TimeSpan? lifetime = null;
        if (exchange.Query.Get("expires-in") is { Length: > 0 } text)
        {
            if (!GoDuration.TryParse(text, out GoDuration duration, out _) || duration.ToTimeSpan() < TimeSpan.FromSeconds(1))
                return exchange.SendErrorAsync(400, "expires-in must be a duration of at least a second, such as 12h");
            lifetime = duration.ToTimeSpan();
        }

        PooledBufferWriter buffer = exchange.Scratch;
        ApiJsonWriter.WriteToken(buffer, authentication.TokenFor(user, lifetime, exchange.RequestHeaders.Authorization[0]));
        return exchange.AnswerJsonAsync(200, buffer);
    }

    /// <summary>Responds to other methods: 404 if credentials are configured, as in v1.1.6, otherwise 405.</summary>
    private static ValueTask RefuseGetAsync(RequestContext exchange)
    {
        if (exchange.Authentication is not null) return exchange.SendErrorAsync(404, "not found");
        exchange.SendEmpty(405, json: false);
        return ValueTask.CompletedTask;
    }
}
