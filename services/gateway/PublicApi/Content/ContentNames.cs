using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Ipld;

namespace Cluster.Gateway.PublicApi.Content;

/// <summary>Lets the methods that read content take a name in place of a CID.</summary>
internal static class ContentNames
{
    /// <summary>Returns the pin and the whole path that the fields <c>cid</c> and <c>path</c> of a request mean for the caller.</summary>
    public static async Task<ResolvedName> ResolveAsync(
        this ServiceClients peer, string content, string path, CancellationToken cancellationToken)
    {
        // An empty text is no name, and the caller refuses it as a missing CID.
        if (content.Length == 0 || Cid.TryParse(content, out _, out _))
            return new() { Cid = content, Path = path };
        var folders = new FolderService.FolderServiceClient(peer.Consensus);
        var found = await peer.SendAsync(folders.ResolveNameAsync, new ResolveNameRequest { Name = content }, cancellationToken);
        found.Path = found.Path.Length > 0 ? $"{found.Path}/{path}" : path;
        return found;
    }
}
