using System.Globalization;

namespace Cluster.Contracts;

/// <summary>The names by which an error with the cause <see cref="ErrorCause.QuotaExceeded"/> says which limit was hit.</summary>
public static class Quotas
{
    /// <summary>The number of a user's pins.</summary>
    public const string Pins = "max_pins";

    /// <summary>The bytes that a user keeps.</summary>
    public const string Bytes = "max_bytes";

    /// <summary>The copies of one pin.</summary>
    public const string Replication = "max_replication";

    /// <summary>The number of replaced versions whose successors lack their copies.</summary>
    public const string ReplacedVersions = "replaced_versions";

    /// <summary>Returns the <see cref="IHasErrorCause.Facts"/> of such an error.</summary>
    public static IReadOnlyDictionary<string, string> CreateFacts(string user, string quota, long limit) =>
        new Dictionary<string, string> { ["user"] = user, ["quota"] = quota, ["limit"] = limit.ToString(CultureInfo.InvariantCulture) };
}
