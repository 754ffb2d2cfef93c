using System.Text;
using Cluster.Consensus.Sites;
using Cluster.Consensus.Users;
using Cluster.Pinset.SystemRecords;
using Ipld;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Consensus.Handover;

/// <summary>The two users of a handover, and the names that change on the way.</summary>
/// <param name="Giver">The present owner, who may have been removed.</param>
/// <param name="Receiver">The new owner.</param>
/// <param name="Renames">The new names of folders and pins, by the giver's names.</param>
internal sealed record HandoverTerms(string Giver, string Receiver, IReadOnlyDictionary<string, string> Renames)
{
    private const int MaxNameBytes = 255;

    /// <summary>Whether the two requests for a CID that both users have stay two, because a trusted peer has not answered.</summary>
    public bool KeepsBoth { get; init; }

    /// <summary>The time from which the requests are the receiver's.</summary>
    public DateTimeOffset Time { get; init; } = DateTimeOffset.UnixEpoch;

    /// <exception cref="ClusterException">The request is invalid.</exception>
    public static HandoverTerms Parse(Api.HandOverRequest request)
    {
        if (UserMapper.CheckName(request.Giver) == UserMapper.CheckName(request.Receiver))
            throw UserMapper.Invalid($"{request.Giver} is both the giver and the receiver: name two users");
        foreach (var (name, renamed) in request.Renames)
        {
            if (name.Length == 0 || (renamed != name && !IsUsable(renamed)))
            {
                throw UserMapper.Invalid($"cannot rename {Quote(name)} to {Quote(renamed)}: give a present name, and a new one of 1 to "
                    + $"{MaxNameBytes} bytes that is no CID and has no slash or control characters");
            }
        }

        return request.Renames.Values.CountBy(static name => name).FirstOrDefault(static each => each.Value > 1).Key is { } repeated
            ? throw UserMapper.Invalid($"two names would become {Quote(repeated)}: give each a name of its own")
            : new(request.Giver, request.Receiver, request.Renames);
    }

    /// <summary>Returns a user's name for a folder or a pin as messages show it.</summary>
    public static string Quote(string name) => $"\"{SiteSettingsRule.Shorten(name)}\"";

    /// <summary>Returns the name that a folder or a pin of the giver gets.</summary>
    public string GetName(string name) => Renames.GetValueOrDefault(name, name);

    /// <summary>Returns the receiver's folder for a name of the giver.</summary>
    public FolderKey GetTarget(string name) => new(Receiver, GetName(name));

    // A CID is never taken for a name, and a name with a slash would hide that path of another folder.
    private static bool IsUsable(string name) => name.Length > 0 && Encoding.UTF8.GetByteCount(name) <= MaxNameBytes
        && !name.Any(static each => each == '/' || char.IsControl(each)) && !Cid.TryParse(name, out _, out _);
}
