using System.Security.Cryptography;
using Cluster.Model.PinningService;
using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The identity of an upload, made of hashes of its sender and of the name that the client has chosen.</summary>
/// <param name="Cid">The stored form.</param>
public readonly record struct UploadKey(Cid Cid)
{
    private const int IdBytes = 8;

    /// <summary>The short form that lists show.</summary>
    public string Id => Convert.ToHexStringLower(SHA256.HashData(Cid.Bytes), 0, IdBytes);

    public static UploadKey Create(UploadSender sender, string name) => new(UploadPiece.GetParent(sender.StoredName, name));
}
