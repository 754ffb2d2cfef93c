using Cluster.Consensus.Pinning;
using Cluster.Contracts;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Folders;

/// <summary>
/// Tells administrators and readers when a name or a CID belongs to a user. They see the folders of all users in lists, but have a set of
/// names of their own. It only reads the snapshot.
/// </summary>
internal static class OtherOwners
{
    private const int MaxNamedOwners = 3;

    /// <summary>Looks a text up. If the caller has no such name and users do, the error names them.</summary>
    public static T Explain<T>(StateSnapshot snapshot, PinScope scope, string owner, string text, Func<T> find)
    {
        try
        {
            return find();
        }
        catch (ClusterException error) when (error.Cause == ErrorCause.NotPinned && scope.Owner is null)
        {
            if (owner.Length > 0)
                throw new ClusterException(error.Kind, error.Cause, $"the user {owner} has no pin or version \"{text}\". See 'folder ls'");
            var names = snapshot.Folders.Histories.Keys.Where(key => Selects(text, key.Name)).ToList();
            if (names is not [var first, ..] || names.Exists(static key => key.Owner.Length == 0))
                throw;
            var owners = names.Where(key => key.Name == first.Name).Select(static key => key.Owner).Take(MaxNamedOwners);
            var advice = $"For a user's folder \"{first.Name}\", add --owner {string.Join(" or --owner ", owners)}";
            throw new ClusterException(error.Kind, error.Cause, $"you have no pin \"{text}\". {advice}");
        }
    }

    /// <summary>Refuses an administrator who acts for a user that can have no folders.</summary>
    public static void ThrowIfCannotOwn(PinStore state, string owner)
    {
        if (state.Access.Current.Users.GetValueOrDefault(owner) is not { } user)
        {
            throw new ClusterException(ClusterErrorKind.NotFound, $"there is no user {owner}: see 'users ls' and 'users add'")
                .WithCause(ErrorCause.UserNotFound, ("user", owner));
        }

        if (user.Role != UserRole.Pin)
        {
            var text = $"only a user with the role pin has folders of its own, and {owner} has another role. Leave --owner out";
            throw new ClusterException(ClusterErrorKind.FailedPrecondition, text).WithCause(ErrorCause.UserCannotOwn, ("user", owner));
        }
    }

    /// <summary>Returns the note for an administrator's change of a CID that only others keep; empty for any other change.</summary>
    public static string DescribeSeparatePin(StateSnapshot snapshot, PinScope scope, Cid cid, string name)
    {
        if (scope.Owner is not null || FolderNames.FindClaim(snapshot, "", cid) is not null)
            return string.Empty;
        var user = snapshot.Owned.GetOwners(cid).Order(StringComparer.Ordinal).FirstOrDefault();
        var result = $"The result is a separate pin of yours{(name.Length > 0 ? $" with the name \"{name}\"" : "")}";
        return user is null
            ? $"{cid} belongs to a site or a request, which has not changed. {result}"
            : $"{cid} belongs to the user {user}, whose folder has not changed. {result}. To change that folder, add --owner {user}";
    }

    private static bool Selects(string text, string name) =>
        text.StartsWith(name, StringComparison.Ordinal) && (text.Length == name.Length || text[name.Length] is '/' or '@');
}
