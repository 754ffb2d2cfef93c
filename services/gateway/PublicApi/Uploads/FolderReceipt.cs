using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Folders;
using Grpc.Core;
using Ipld;

namespace Cluster.Gateway.PublicApi.Uploads;

/// <summary>Checks the result of a finished upload against its folder. Consensus cannot do that, because it reads no directories.</summary>
internal static class FolderReceipt
{
    /// <summary>Returns whether the version that the folder's name selects now has the uploaded file at its path.</summary>
    /// <exception cref="RpcException">The folder cannot be read at the moment.</exception>
    public static Task<bool> IsCurrentAsync(ServiceClients peer, FolderFile file, Cid uploaded, CancellationToken cancellationToken) =>
        FolderInput.RunAsync(async () =>
        {
            // A folder that was given by its CID has no later versions.
            if (Cid.TryParse(file.Folder, out _, out _))
                return true;
            try
            {
                var found = await new FolderCalls(peer).FindAsync(new() { Name = file.Folder }, cancellationToken);
                var blocks = new FolderBlocks(peer);
                var path = FolderInput.ParsePath(file.Path, "path");
                var entry = await blocks.Reader.FindAsync(blocks.Open(found.Cid), path, cancellationToken);
                return found.Path.Length == 0 && entry?.Cid.ToV1() == uploaded.ToV1();
            }
            catch (Exception error) when (error is RpcException { StatusCode: StatusCode.NotFound } or ImportException)
            {
                // The folder is gone, or a file has taken the place of a directory on the path.
                return false;
            }
        });
}
