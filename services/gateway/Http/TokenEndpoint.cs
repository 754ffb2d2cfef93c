using Cluster.Model;

namespace Cluster.Gateway.Http;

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
        if (exchange.Authentication is not { } authentication || exchange.User is not { } user) return exchange.SendErrorAsync(401, "unauthorized");
        PooledBufferWriter buffer = exchange.Scratch;
        ApiJsonWriter.WriteToken(buffer, authentication.TokenFor(user));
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
