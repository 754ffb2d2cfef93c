using Cluster.Pinset.SystemRecords;
using Libp2p;
using Libp2p.Ipns;

namespace Cluster.Consensus.Names;

/// <summary>Decides when a site's name is signed, and which records of a followed name are accepted. Does no I/O.</summary>
public static class NameRules
{
    public const string IpnsPrefix = "/ipns/";

    /// <summary>An empty folder, inlined in its CID. The name points to it until a version is live, so that it is known at once.</summary>
    public const string EmptyFolder = "/ipfs/bafyaabakaieac";

    public static readonly TimeSpan Lifetime = TimeSpan.FromDays(30);
    public static readonly TimeSpan RenewalAge = TimeSpan.FromDays(7);
    public static readonly TimeSpan TimeToLive = TimeSpan.FromMinutes(1);

    /// <summary>Returns the path that a site's own name must point to.</summary>
    public static string GetValue(SiteVersion? served) => served is null ? EmptyFolder : $"/ipfs/{served.Cid}";

    /// <summary>Returns the record that replaces the current one of a site; null if that is still right.</summary>
    public static IpnsRecord? Sign(PrivateKey key, IpnsRecord? current, SiteVersion? served, DateTimeOffset now)
    {
        var value = GetValue(served);

        // A signer that sees a restored site before its record writes the empty folder in that record's place. The name may therefore
        // have had other versions before the one that seems to be its first.
        var seemsFirst = served is not null && (current is null || current.Value == EmptyFolder);
        var sequence = seemsFirst ? OutrankPast(served, now) : (ulong)(served?.Number ?? 0);
        if (current is not null)
        {
            var isSame = current.Value == value;
            if (isSame && current.Sequence >= sequence && current.Expiry - now > Lifetime - RenewalAge)
                return null;

            // When the served version fails, an older one takes its place. Readers accept that only with a higher sequence.
            sequence = Math.Max(sequence, isSame ? current.Sequence : current.Sequence + 1);
        }

        return IpnsRecord.Create(key, value, sequence, now + Lifetime, TimeToLive);
    }

    /// <summary>Returns the record that replaces one from a backup; null while the restore has yet to bring back a version.</summary>
    public static IpnsRecord? SignRestored(PrivateKey key, IpnsRecord restored, SiteVersion? served, DateTimeOffset now)
    {
        if (served is null && restored.Value != EmptyFolder)
            return null;
        var sequence = Math.Max(restored.Sequence + 1, OutrankPast(served, now));
        return IpnsRecord.Create(key, GetValue(served), sequence, now + Lifetime, TimeToLive);
    }

    /// <summary>Returns what is wrong with the record of a site's own name; null if it is current and was renewed in time.</summary>
    public static string? FindDefect(IpnsRecord? record, SiteVersion? served, DateTimeOffset now)
    {
        if (record is null)
            return "not signed yet";
        if (record.Expiry <= now)
            return "the record has expired";
        if (record.Value != GetValue(served))
            return "the record has an older version";
        return record.Expiry - now < Lifetime / 2 ? FormattableString.Invariant($"the record expires on {record.Expiry:yyyy-MM-dd}") : null;
    }

    /// <summary>Returns the IPNS name that a site follows; null if it follows none, or a DNSLink name.</summary>
    public static PeerId? GetFollowedKey(Site site) =>
        site.Follow.StartsWith(IpnsPrefix, StringComparison.Ordinal)
        && PeerId.TryParse(site.Follow[IpnsPrefix.Length..], out var name, out _)
            ? name
            : null;

    /// <summary>
    /// Returns the stored record of a followed name if a found one has to supersede it, and otherwise null. An expired record does not
    /// count, because an owner who has moved the key to a new repository starts at the sequence 0 again.
    /// </summary>
    public static IpnsRecord? GetRecordInForce(IpnsRecord? stored, PeerId name, DateTimeOffset now) =>
        stored is not null && stored.Name == name && stored.Expiry > now ? stored : null;

    /// <summary>Returns why a record that was found for a followed name must not be used beside the one in force; null if it may.</summary>
    public static string? FindObjection(IpnsRecord found, IpnsRecord? known, DateTimeOffset now)
    {
        if (found.Expiry <= now)
            return "its newest record has expired, so its owner must publish it again";
        return known is not null && found.Sequence < known.Sequence
            ? $"the network returned the sequence {found.Sequence}, which is older than the known {known.Sequence}"
            : null;
    }

    /// <summary>Returns whether an entry still describes a name of its site, which is null if it has been removed.</summary>
    public static bool IsInUse(NameEntry entry, Site? site) => site is not null && entry switch
    {
        { Use: NameUse.Own } => site.HasIpns,
        SignedName signed => GetFollowedKey(site) == signed.Record.Name,
        _ => site.Follow.Length > 0,
    };

    /// <summary>
    /// A sequence is the time of a version in milliseconds, so the present time outranks whatever a lost cluster has published.
    /// </summary>
    private static ulong OutrankPast(SiteVersion? served, DateTimeOffset now) =>
        (ulong)Math.Max(served?.Number ?? 0, now.ToUnixTimeMilliseconds());
}
