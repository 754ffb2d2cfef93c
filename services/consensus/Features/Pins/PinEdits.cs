using Cluster.Contracts.Api.V1;
using Cluster.Hosting.PublicApi;
using EditPinRequest = Cluster.Contracts.V1.EditPinRequest;
using Field = Cluster.Contracts.V1.EditPinRequest.Types.Field;

namespace Cluster.Consensus.Pins;

/// <summary>Parses the field mask of <c>UpdatePin</c>.</summary>
internal static class PinEdits
{
    private static readonly (string Path, Field Field, Func<PinOptions, bool> IsSet)[] Editable =
    [
        ("name", Field.Name, options => options.Name.Length > 0),
        ("metadata", Field.Metadata, options => options.Metadata.Count > 0),
        ("min_copies", Field.ReplicationFactorMin, options => options.MinCopies != 0),
        ("max_copies", Field.ReplicationFactorMax, options => options.MaxCopies != 0),
        ("expire_time", Field.ExpireAt, options => options.ExpireTime is not null),
        ("origins", Field.Origins, options => options.Origins.Count > 0),
    ];

    public static EditPinRequest Parse(UpdatePinRequest request)
    {
        var options = request.Options ?? new();
        var edit = new EditPinRequest { Cid = ApiFields.ParseCid(request.Cid, "cid"), Options = ApiPinMapper.ToMessage(options) };

        // For a new pin one factor stands in for the other. Here the pin has both already.
        (edit.Options.ReplicationFactorMin, edit.Options.ReplicationFactorMax) = (options.MinCopies, options.MaxCopies);
        if (request.UpdateMask is { Paths.Count: > 0 } mask)
            edit.Fields.Add(mask.Paths.Select(ParsePath).Distinct());
        else if (options.Direct || options.PreferredPeers.Count > 0)
            throw ApiStatus.InvalidArgument("options", "direct and preferred_peers cannot be updated; use CreatePin or StartMove");
        else
            edit.Fields.Add(Editable.Where(option => option.IsSet(options)).Select(option => option.Field));
        if (request.SetMetadata.ContainsKey(""))
            throw ApiStatus.InvalidArgument("set_metadata", "a key cannot be empty");
        edit.SetMetadata.Add(request.SetMetadata);
        edit.RemoveMetadata.Add(request.RemoveMetadata);
        return edit.Fields.Count + edit.SetMetadata.Count + edit.RemoveMetadata.Count > 0
            ? edit
            : throw ApiStatus.InvalidArgument("update_mask", "nothing would change; set an option, or name it here to clear it");
    }

    private static Field ParsePath(string path)
    {
        var field = Array.Find(Editable, option => path == option.Path || path == $"options.{option.Path}").Field;
        return field != Field.Unspecified ? field : throw ApiStatus.InvalidArgument(
            "update_mask", $"\"{path}\" cannot be updated; expected {string.Join(", ", Editable.Select(option => option.Path))}");
    }
}
