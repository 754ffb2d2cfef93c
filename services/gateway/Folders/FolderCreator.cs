using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Adder;
using Cluster.Gateway.Clients;
using Cluster.Gateway.PublicApi.Content;
using Cluster.Hosting.PublicApi;
using Grpc.Core;
using Ipld;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Folders;

/// <summary>Creates an empty folder for the current caller, as an upload of one block. Thread-safe.</summary>
internal sealed class FolderCreator(ServiceClients peer, ILogger logger)
{
    public async Task<ChangeFolderResponse> CreateAsync(CreateFolderRequest request, CancellationToken cancellationToken)
    {
        Validate(request);
        await ThrowIfNameIsUsedAsync(request.Folder, cancellationToken);
        var options = new PinOptions(request.Options ?? new()) { Name = request.Folder };
        var root = CreateRoot(request.CidVersion == 0 ? CidPrefix.V0 : CidPrefix.V1, peer.Time.GetUtcNow());
        using var open = peer.OpenUploads.BeginRequest(peer.Time);
        var parameters = ContentApi.ToParameters(new() { Pin = options }) with { CreatesFolder = true };
        await using var upload = new DagProducer(peer, parameters, logger);
        await upload.WriteAsync(root, cancellationToken);
        upload.Roots = [root.Cid];
        await upload.FinishAsync(cancellationToken);
        return await DescribeAsync(peer, upload.Session, root.Cid, cancellationToken);
    }

    /// <summary>Returns the result of an upload that has created a folder.</summary>
    public static async Task<ChangeFolderResponse> DescribeAsync(
        ServiceClients peer, UploadSession session, Cid root, CancellationToken cancellationToken)
    {
        var query = new ListFolderVersionsRequest { Folder = session.Parameters.Options.Name, PageSize = 1 };
        var listed = await new FolderCalls(peer).ListAsync(query, cancellationToken);
        var response = new ChangeFolderResponse { Cid = $"{root}", SingleCopy = session.HasSingleCopy };
        response.Existing = session.Existing.FirstOrDefault();
        response.Warnings.Add(ExistingPins.Describe(response.Existing));
        response.Version = listed.Folder.Heads.FirstOrDefault(head => head.Cid == response.Cid);
        if (response.SingleCopy)
            response.Warnings.Add(SecondCopies.Warning);
        return response;
    }

    private static void Validate(CreateFolderRequest request)
    {
        if (request.Folder.Length == 0 || Cid.TryParse(request.Folder.Split('/')[0], out _, out _))
            throw ApiStatus.InvalidArgument("folder", "give a name that is not a CID");
        if (request.Options is { Name.Length: > 0 })
            throw ApiStatus.InvalidArgument("options.name", "the pin gets the name of the folder, so leave this field out");
        if (request.CidVersion is not (0 or 1))
            throw ApiStatus.InvalidArgument("cid_version", "expected 0 or 1");
    }

    /// <summary>
    /// The date gives the folder a CID of its own. A party has one pin of a CID, so plain empty folders would share their copies, rule and
    /// expiry, and each would pass those of the others on to its files.
    /// </summary>
    private static IpldBlock CreateRoot(CidPrefix prefix, DateTimeOffset now)
    {
        var nanoseconds = (uint)(now.UtcTicks % TimeSpan.TicksPerSecond * TimeSpan.NanosecondsPerTick);
        var date = (now.ToUnixTimeSeconds(), nanoseconds > 0 ? nanoseconds : (uint?)null);
        var fields = new UnixFsNode { Type = UnixFsType.Directory, Mtime = date };
        var bytes = DagPbNode.Encode([], fields.Encode());
        return new(prefix.Sum(Multicodec.DagPb, bytes), bytes, 0);
    }

    /// <summary>The coordinator checks the name again. This check also refuses one that would hide a path of another folder.</summary>
    private async Task ThrowIfNameIsUsedAsync(string name, CancellationToken cancellationToken)
    {
        ResolvedName found;
        try
        {
            found = await peer.ResolveAsync(name, path: "", cancellationToken);
        }
        catch (RpcException error) when (error.GetCause() is ErrorCause.NotPinned or ErrorCause.VersionUnpinned)
        {
            return;
        }

        var text = found.Name == name
            ? $"the name \"{name}\" is in use. See 'folder versions', or choose another name"
            : $"\"{name}\" means a path or a version of \"{found.Name}\". Choose another name, or use 'folder mkdir' for a directory";
        throw ApiStatus.Create(StatusCode.AlreadyExists, ErrorCause.FolderExists, text);
    }
}
