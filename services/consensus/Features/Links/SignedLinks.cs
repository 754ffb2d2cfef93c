using System.Text;
using Cluster.Consensus.Serving;
using Cluster.Consensus.Sites;
using Cluster.Contracts;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Cluster.Web.Routing;
using Google.Protobuf.WellKnownTypes;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Links;

/// <summary>Issues and verifies links. Nothing is stored: a link names its key and its claim, and works while both exist.</summary>
internal sealed class SignedLinks(UrlSigner signer, ReadablePins pins, PinStore state, SharedCatchUp catchUp, TimeProvider timeProvider)
{
    private const long DefaultTtlSeconds = TimeSpan.SecondsPerDay;
    private const long MaxTtlSeconds = 365 * TimeSpan.SecondsPerDay;

    // The terms travel in the URL, and proxies commonly limit that to 8 KiB.
    private const int MaxPathBytes = 1024;

    /// <summary>Returns a link whose path ends with the token. The gateway completes it.</summary>
    /// <exception cref="ClusterException">The request is invalid, the caller has no key, or the key may not read the pin.</exception>
    public async Task<Api.Link> CreateAsync(string? keyId, Api.CreateLinkRequest request, CancellationToken cancellationToken)
    {
        var cid = SiteApiService.ParseCid(request.Cid);
        var path = ParsePath(request.Path);
        var ttl = request.Ttl?.Seconds ?? DefaultTtlSeconds;
        if (ttl is < 1 or > MaxTtlSeconds)
            throw new ClusterException(ClusterErrorKind.InvalidArgument, "a link lasts between one second and a year, which is 8760h");
        if (request.ModifyTime is { Seconds: < 1 or > uint.MaxValue })
            throw new ClusterException(ClusterErrorKind.InvalidArgument, "modify_time must lie between the years 1970 and 2106");
        if (request.Name.Length > 0 && (path.Length > 0 || LinkNames.FromTitle(request.Name) != request.Name))
        {
            throw new ClusterException(
                ClusterErrorKind.InvalidArgument,
                $"only a link without a path takes a name, which must be a file name of at most {LinkNames.MaxLength} characters");
        }

        var (key, owner) = FindKey(keyId) ?? throw new ClusterException(
            ClusterErrorKind.FailedPrecondition,
            ErrorCause.KeyNeeded,
            "a link belongs to a key and ends with it, so request it with a key: see 'users add' and 'keys create'");
        var claim = await pins.FindAsync(owner, cid, link: null, cancellationToken) ?? throw ClusterException.NotPinned();
        if (state.Sites.Current.FindDenial(cid) is not null)
            throw new ClusterException(ClusterErrorKind.Denied, ErrorCause.CidDenied, $"{cid} is denied, so no gateway serves it");
        if (ContentLocator.Judge(claim.Pin) == V1.ServingVerdict.Direct)
            throw new ClusterException(ClusterErrorKind.FailedPrecondition, $"only a part of {cid} is pinned: pin it recursively first");
        var now = timeProvider.GetUtcNow().ToUnixTimeSeconds();
        if (claim.Expires <= now)
            throw new ClusterException(ClusterErrorKind.FailedPrecondition, $"the pin of {cid} has expired: pin it again first");
        var end = Math.Min(now + ttl, key.Expires?.ToUnixTimeSeconds() ?? long.MaxValue);
        var terms = new V1.LinkTerms
        {
            Cid = cid.ToByteString(),
            Path = path,
            Expires = Math.Min(end, claim.Expires),
            PinName = path.Length > 0 || request.Name.Length > 0 ? request.Name : LinkNames.FromTitle(claim.Pin.Options.Name),
            ClaimTime = claim.Time,
            ListsFiles = request.Files,
            Modified = request.ModifyTime?.Seconds ?? 0,
        };
        if (claim.FirstTime != claim.Time)
            terms.FirstClaimTime = claim.FirstTime;
        return new()
        {
            Path = "/link/" + LinkToken.Format(signer.Sign(terms, key)),
            Name = GetName(terms),
            ExpireTime = new Timestamp { Seconds = terms.Expires },
            EndsWithPin = claim.Expires < end,
        };
    }

    /// <summary>Returns an empty response for every token that is not valid, whatever the reason.</summary>
    public async Task<V1.VerifyLinkResponse> VerifyAsync(string token, CancellationToken cancellationToken)
    {
        if (LinkToken.Parse(token) is not { } link)
            return new();

        // Behind a load balancer, the key may have been created through another peer a moment ago.
        if (FindKey(link.KeyId) is null)
            await catchUp.WaitAsync(cancellationToken);
        return FindKey(link.KeyId) is var (key, owner) && signer.VerifyLink(link, key, timeProvider.GetUtcNow()) is { } terms
            && await pins.FindAsync(owner, terms.Cid.ToCid(), terms, cancellationToken) is not null
                ? new() { Terms = terms, KeyHash = key.Hash, Name = GetName(terms) }
                : new();
    }

    private static string ParsePath(string text) =>
        (Encoding.UTF8.GetByteCount(text) <= MaxPathBytes ? UrlPath.FromText("/" + text)?.TrimEnd('/') : null)
        ?? throw new ClusterException(
            ClusterErrorKind.InvalidArgument, $"the path of a link has at most {MaxPathBytes} bytes, and no name that is \"..\"");

    private static string GetName(V1.LinkTerms terms) => terms.Path.Length > 0 ? UrlPath.ToText(terms.Path.Split('/')[^1]) : terms.PinName;

    /// <summary>Returns a key, with its user if that reaches only its own pins.</summary>
    private (ApiKey Key, string? Owner)? FindKey(string? id)
    {
        var access = state.Access.Current;
        return id is not null && access.FindKey(id) is { } key
            ? (key, access.Users[key.User].Role == UserRole.Pin ? key.User : null)
            : null;
    }
}
