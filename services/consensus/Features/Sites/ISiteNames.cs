using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Sites;

/// <summary>The IPNS names of sites, and the names that sites follow. Thread-safe.</summary>
internal interface ISiteNames
{
    /// <summary>Returns the site's own name as <c>/ipns/k51...</c>; empty if no peer has signed a record for it.</summary>
    string GetIpnsName(Site site);

    /// <summary>Waits a few seconds at most until a site that should have a name of its own has one.</summary>
    Task WaitForNameAsync(Site site, CancellationToken cancellationToken);

    /// <summary>Describes the state of the site's own name and of the name that it follows; empty if it has neither.</summary>
    string GetStatus(Site site);

    /// <summary>Returns the site that has or follows a name, which is given without <c>/ipns/</c>; null if there is none.</summary>
    Site? FindSite(string ipnsName);
}
