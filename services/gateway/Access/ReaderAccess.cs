using Cluster.Hosting.Configuration;
using Cluster.Model.Configuration;

namespace Cluster.Gateway.Access;

/// <summary>Tells whether the content gateway serves pins only for keys and signed links at the moment. Thread-safe.</summary>
internal sealed class ReaderAccess(ClusterConfiguration configuration, ContentAccess access, KeyRing keys)
{
    /// <summary>Whether the APIs need no key. False while that is unknown.</summary>
    public bool IsClusterOpen => keys.OpenGrant is not null;

    public async ValueTask<bool> NeedsKeyAsync(CancellationToken cancellationToken)
    {
        if (configuration.ContentNeedsKey)
            return true;
        if (IsClusterOpen || !await access.FollowsKeysAsync(cancellationToken))
            return false;
        return !await keys.WaitUntilKnownAsync(cancellationToken) || !IsClusterOpen;
    }
}
