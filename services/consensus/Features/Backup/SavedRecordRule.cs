using System.Collections.Immutable;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Consensus.Backup;

/// <summary>
/// Decides which of the saved records that belong to no pin a restore writes. An instance serves one batch, and remembers its users and
/// sites, because later records refer to them. Not thread-safe.
/// </summary>
internal sealed class SavedRecordRule(PinStore state, StateSnapshot snapshot, Api.RestoreOptions options, GoTime now)
{
    private readonly AccessList _access = state.Access.Current;
    private readonly SiteCatalog _catalog = state.Sites.Current;
    private readonly Dictionary<string, User> _users = new(state.Access.Current.Users);
    private readonly SavedOwners _owners = new(state.Access.Current, options);
    private readonly List<Site> _sites = [.. state.Sites.Current.Sites];
    private ImmutableDictionary<string, KeyRevocation> _revocations = state.Access.Current.Revocations;

    /// <summary>The writes of the records, and the removals of those that would void them.</summary>
    public List<StateOperation> Writes { get; } = [];

    /// <summary>Returns whether a record shows that the saved cluster required credentials.</summary>
    public static bool ClosesApis(Pin record) => AccessRecordCodec.IsClosing(record) || AccessRecordCodec.ReadKey(record) is not null;

    /// <summary>Decides about the next record.</summary>
    public Api.RestoreResult Decide(Pin record)
    {
        var (kind, name, result) = Classify(_owners.Assign(record, now));
        result.Kind = kind;
        result.Name = name;
        return result;
    }

    private (string Kind, string Name, Api.RestoreResult Result) Classify(Pin record)
    {
        if (AccessRecordCodec.IsClosing(record))
            return ("other", "the need for credentials", DecideClosing(record));
        if (AccessRecordCodec.ReadUser(record) is { } user)
            return ("user", user.Name, DecideUser(user, record));
        if (AccessRecordCodec.ReadKey(record) is { } key)
            return ("key", $"{key.Id} of {key.User}{(key.Label.Length > 0 ? $" ({key.Label})" : "")}", DecideKey(key, record));

        // A user who exists may have been resumed since.
        if (AccessRecordCodec.ReadSuspension(record) is { User: var name })
            return ("other", $"the suspension of {name}", Select(name, _access.Users.ContainsKey(name)) ?? Write(record));
        if (AccessRecordCodec.ReadRevocation(record) is { } revocation)
            return ("other", $"the revocation of the key {revocation.FirstId}", DecideRevocation(revocation, record));
        if (AccessRecordCodec.ReadRemoval(record) is { } removal)
            return ("other", $"the removal of the user {removal.User}", DecideRemoval(removal, record));

        // This record only causes an event, and a restore is no handover.
        if (AccessRecordCodec.ReadHandover(record) is not null)
            return ("other", "the last handover", RestoreResults.NotSelected);
        if (SiteRecordCodec.ReadSite(record) is { } site)
            return ("site", site.Name, DecideSite(site, record));
        if (SiteRecordCodec.ReadDenial(record) is { } denial)
            return ("denial", denial.Cid.ToString(), Select("", _catalog.FindDenial(denial.Cid) is not null) ?? Write(record));
        if (SiteRecordCodec.ReadVersion(record) is { } version)
        {
            var exists = _catalog.GetVersions(version.SiteId).Any(each => each.Id == version.Id);
            return ("version", version.Cid.ToString(), DecideOfSite(each => each.Id == version.SiteId, exists, record));
        }

        if (FolderRecordCodec.ReadVersion(record) is { } saved)
        {
            var exists = snapshot.Folders.Find(saved.Folder)?.FindById(saved.Id) is not null;
            return ("folder version", $"{saved.Folder.Name}@{saved.Number}", Select(saved.Folder.Owner, exists) ?? Write(record));
        }

        if (FolderRecordCodec.ReadLimits(record) is { Folder: var folder })
        {
            // The owner may have removed the limit since, and it would unpin the versions that the folder has now.
            var exists = snapshot.Folders.Find(folder) is not null || snapshot.Folders.Limits.ContainsKey(folder);
            return ("folder limits", folder.Name, Select(folder.Owner, exists) ?? Write(record));
        }

        if (NameEntryCodec.Read(record) is { } entry)
        {
            var exists = state.Names.All.Any(each => each.RecordCid == entry.RecordCid);

            // If the site has come in an earlier batch, this cluster has signed its name already, knowing nothing of earlier sequences.
            if (entry is SignedName { Use: NameUse.Own } signed)
            {
                exists = state.Names.FindRecord(entry.SiteId, NameUse.Own)?.Sequence >= signed.Record.Sequence;
                record = (signed with { IsRestored = true }).ToPin(now);
            }

            return ("name", entry.SiteId.ToString("N"), DecideOfSite(each => each.Id == entry.SiteId, exists, record));
        }

        return PinningRequest.TryFromPin(record, out var request)
            ? ("request", request!.Cid.ToString(), DecideRequest(request))
            : ("other", record.Cid.ToString(), RestoreResults.Skipped("this peer does not know this kind of record"));
    }

    /// <summary>Returns the result for a record that is another user's or exists already, and otherwise null.</summary>
    private Api.RestoreResult? Select(string owner, bool exists) =>
        !_owners.IsSelected(owner) ? RestoreResults.NotSelected : exists ? RestoreResults.Present : null;

    private Api.RestoreResult Write(Pin record)
    {
        Writes.Add(StateOperation.Put(record));
        return RestoreResults.Restored();
    }

    /// <summary>This record closes the APIs for good, so it returns only together with all keys.</summary>
    private Api.RestoreResult DecideClosing(Pin record) =>
        Select("", _access.IsClosed) ?? (options.Keys ? Write(record) : RestoreResults.NotSelected);

    private Api.RestoreResult DecideUser(User user, Pin record)
    {
        var note = _owners.FindNamesake(user) ?? _owners.FindUnadopted(user, owner => state.Owners.GetUsage(owner).Pins > 0);
        if (_owners.IsSelected(user.Name) && note is { } reason)
            return RestoreResults.Skipped(reason);
        if (Select(user.Name, _users.ContainsKey(user.Name)) is { } result)
            return result;
        _users.Add(user.Name, user);
        if (_access.FindRemoval(user) is { } removal)
            Writes.Add(StateOperation.Remove(removal.ToPin().Cid));
        return Write(record);
    }

    /// <summary>A user who exists has been restored since, and stays.</summary>
    private Api.RestoreResult DecideRemoval(UserRemoval removal, Pin record) =>
        Select(removal.User, _access.Removals.ContainsKey((removal.User, removal.UserCreated)))
        ?? (_users.GetValueOrDefault(removal.User)?.Created == removal.UserCreated ? RestoreResults.NotSelected : Write(record));

    /// <summary>A key that is valid has been restored since, and stays.</summary>
    private Api.RestoreResult DecideRevocation(KeyRevocation revocation, Pin record)
    {
        if (Select(revocation.User, _revocations.ContainsKey(revocation.FirstId)) is { } result)
            return result;
        if (!options.Keys || _access.Keys.Any(key => key.FirstId == revocation.FirstId))
            return RestoreResults.NotSelected;
        _revocations = _revocations.Add(revocation.FirstId, revocation);
        return Write(record);
    }

    private Api.RestoreResult DecideKey(ApiKey key, Pin record)
    {
        if (Select(key.User, _access.Keys.Contains(key)) is { } result)
            return result;
        if (!options.Keys)
            return RestoreResults.Skipped("keys are restored only with --keys");
        var revocation = _revocations.GetValueOrDefault(key.FirstId);
        if (key.Rotations > 0 && revocation is { EndedWithUser: false })
            return RestoreResults.Skipped("it descends from a key that was revoked");
        if (_access.Keys.Any(other => other.Succeeds(key.Id)))
            return RestoreResults.Skipped("it was rotated, and its successor is valid");
        if (key.Expires <= now.ToDateTimeOffset())
            return RestoreResults.Skipped("it has expired");
        if (!_users.TryGetValue(key.User, out var user))
            return options.ValidateOnly ? Write(record) : RestoreResults.Skipped("its user does not exist");

        // A user of the same name may be another person, with another role.
        if (user.Created != key.UserCreated)
            return RestoreResults.Skipped($"the cluster has another user named {key.User}");
        if (revocation is not null)
        {
            // Without the revocation, a successor that a thief has made would be valid.
            var others = _access.VoidKeys.Where(other => other.FirstId == key.FirstId && other.Hash != key.Hash);
            Writes.AddRange(others.Select(static other => StateOperation.Remove(other.ToPin().Cid)));
            Writes.Add(StateOperation.Remove(revocation.ToPin().Cid));
        }

        return Write(record);
    }

    private Api.RestoreResult DecideSite(Site site, Pin record)
    {
        if (Select(site.Owner, _catalog.FindById(site.Id) is not null) is { } result)
            return result;

        // The older of two sites gets the name and the hosts, and a saved one is usually older.
        if (_catalog.FindByName(site.Name) is not null)
            return RestoreResults.Skipped("the cluster has another site with this name");
        if (site.Hosts.FirstOrDefault(host => _catalog.FindByHost(host) is not null) is { } taken)
            return RestoreResults.Skipped($"another site has the host {taken}");
        _sites.Add(site);
        var factors = site.Replication == default ? default : RestoreInput.Override(site.Replication, options);
        return Write(factors == site.Replication ? record : (site with { Replication = factors }).ToPin());
    }

    private Api.RestoreResult DecideOfSite(Predicate<Site> isItsSite, bool exists, Pin record)
    {
        var site = _sites.Find(isItsSite);
        return Select(site?.Owner ?? "", exists)
            ?? (site is not null || options.ValidateOnly ? Write(record) : RestoreResults.Skipped("its site does not exist"));
    }

    /// <summary>Decides about a request that has failed, or whose content an administrator had unpinned.</summary>
    private Api.RestoreResult DecideRequest(PinningRequest request)
    {
        var exists = !RestoreInput.Lacks(snapshot, request);
        if (request.IsHidden && SiteRecordCodec.IsSite(request.Parent))
            return DecideOfSite(site => site.RecordCid == request.Parent, exists, WithFactors(request));
        var hasExpired = !request.ExpireAt.IsZero && request.ExpireAt <= now;
        return Select(request.Owner, exists) ?? (hasExpired ? RestoreResults.Skipped("it has expired") : Write(WithFactors(request)));
    }

    private Pin WithFactors(PinningRequest request) => request.Replication == default
        ? request.ToPin()
        : (request with { Replication = RestoreInput.Override(request.Replication, options) }).ToPin();
}
