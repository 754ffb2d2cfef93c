namespace Cluster.Model;

/// <summary>
/// Number of peers that pin a CID: at least <paramref name="Minimum"/>, if possible <paramref name="Maximum"/>. 0 means the default of the
/// peer, and -1 for both means all peers. Values of users are not checked before <see cref="Validate"/>.
/// </summary>
public readonly record struct ReplicationFactors(int Minimum, int Maximum)
{
    /// <summary>Whether all peers pin the CID.</summary>
    public static ReplicationFactors AllPeers => new(-1, -1);

    public bool IsAllPeers => Minimum == -1 && Maximum == -1;

    /// <summary>Replaces each factor that is 0 with its default.</summary>
    public ReplicationFactors WithDefaults(ReplicationFactors defaults) =>
        new(Minimum == 0 ? defaults.Minimum : Minimum, Maximum == 0 ? defaults.Maximum : Maximum);

    /// <summary>Like <see cref="WithDefaults"/>, but a lone factor stands for both if the other's default contradicts it.</summary>
    public ReplicationFactors CompleteWith(ReplicationFactors defaults) =>
        WithDefaults(defaults) is var filled && filled.Validate() is null ? filled : WithDefaults(new(Maximum, Minimum));

    /// <summary>Returns whether one of these factors keeps more copies than a factor that was asked for explicitly.</summary>
    public bool Exceed(ReplicationFactors asked) =>
        (asked.Minimum > 0 && (Minimum < 0 || Minimum > asked.Minimum)) || (asked.Maximum > 0 && (Maximum < 0 || Maximum > asked.Maximum));

    /// <summary>Returns the error text of v1.1.6, or null if the factors are valid.</summary>
    public string? Validate()
    {
        if (Minimum == 0 || Maximum == 0)
            return "cluster.replication_factor_min and max must be set";
        if (Minimum > Maximum)
            return "cluster.replication_factor_min is larger than max";
        if (Minimum < -1)
            return "cluster.replication_factor_min is wrong";
        if (Maximum < -1)
            return "cluster.replication_factor_max is wrong";
        return (Minimum == -1) != (Maximum == -1) ? "cluster.replication_factor_min and max must be -1 when one of them is" : null;
    }

    public override string ToString() => $"{Minimum}/{Maximum}";
}
