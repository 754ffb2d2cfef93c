using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Access;
using Cluster.Gateway.Http;
using Cluster.Hosting;
using Grpc.Core;
using Ipld;

namespace Cluster.Gateway.Content.Links;

/// <summary>
/// Checks the key or the signed link of a reader, before the content is looked up. It remembers for a second what consensus has allowed,
/// but looks at the key and the expiry for every request. Thread-safe.
/// </summary>
internal sealed class ReaderGate(CallInvoker consensus, KeyRing keys, TimeProvider timeProvider)
{
    public const string LinksPath = "/link/";

    private static readonly TimeSpan AnswerTtl = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(9);

    private readonly ReaderService.ReaderServiceClient _readers = new(consensus);
    private readonly ExpiringCache<string, VerifiedLink> _links = new(AnswerTtl, timeProvider);
    private readonly ExpiringCache<(string User, Cid Root), bool> _owners = new(AnswerTtl, timeProvider);

    public static ContentException CreateInvalidLink() =>
        new(403, "this link has expired, was withdrawn or is incomplete: ask its sender for a new one");

    /// <summary>Returns the request for a normalized path that begins with <see cref="LinksPath"/>. Its root is the link's pin.</summary>
    /// <exception cref="ContentException">The link is not valid.</exception>
    public async ValueTask<ContentRequest> AdmitLinkAsync(RequestContext context, string path)
    {
        await WaitForKeysAsync(context);
        var prefix = path.IndexOf('/', LinksPath.Length) is >= 0 and var end ? path[..end] : path;
        if (!_links.TryGet(prefix, out var link))
        {
            var started = timeProvider.GetTimestamp();
            var verified = await _readers.VerifyLinkAsync(new() { Token = prefix[LinksPath.Length..] }, Limit(context));
            link = verified.Terms is null ? throw CreateInvalidLink() : new(prefix, verified);
            _links.Set(prefix, link, started);
        }

        if (timeProvider.GetUtcNow().ToUnixTimeSeconds() >= link.Expires || keys.FindByHash(link.KeyHash) is not { } grant)
            throw CreateInvalidLink();

        // The readers of a link do not count against the rate of its user, because they could then lock that user out of the APIs.
        context.AbortWhenAccessEnds(grant.Ended.Token);
        context.KeyId = grant.Caller?.KeyId;
        return new(link.Pin, link.Name, path[prefix.Length..], null) { Link = link, IsPrivate = true };
    }

    /// <summary>Returns whether the key of a request may read a root, if that is pinned.</summary>
    /// <exception cref="ContentException">The request has no valid key, or exceeds the rate of its user.</exception>
    public async ValueTask<bool> AdmitKeyAsync(RequestContext context, Cid root)
    {
        await WaitForKeysAsync(context);
        if (AccessGate.ReadKey(context) is not { } key || keys.Find(key) is not { Caller: { } caller } grant)
        {
            // With the challenge Basic, a browser would remember the key and send it along for every page that is served here.
            context.ResponseHeaders.WWWAuthenticate = "Bearer";
            throw new ContentException(401, keys.OpenGrant is null
                ? "this gateway serves pins only with a signed link, or with a valid key as \"Authorization: Bearer KEY\""
                : "api.content.access is keys, but this cluster has no keys: its operator must create one with 'keys create'");
        }

        if (AccessGate.Admit(context, grant, Permission.ReadOwnPins) is var (status, message))
            throw new ContentException(status, message);
        await context.WaitForRateAsync();
        if (caller.Role != Role.Pin || _owners.TryGet((caller.User, root), out _))
            return true;
        var started = timeProvider.GetTimestamp();
        var owner = await _readers.CheckOwnerAsync(new() { User = caller.User, Cid = root.ToByteString() }, Limit(context));
        if (owner.Keeps)
            _owners.Set((caller.User, root), true, started);
        return owner.Keeps;
    }

    private static CallOptions Limit(RequestContext context) => new(null, CallDeadline.After(CallTimeout), context.Aborted);

    private async ValueTask WaitForKeysAsync(RequestContext context)
    {
        if (!keys.WhenKnown.IsCompleted && !await keys.WaitUntilKnownAsync(context.Aborted))
            throw new ContentException(503, "this peer does not know the keys yet: try again later");
    }
}
