namespace Cluster.Model;

/// <summary>Type of a pin. The values are bits: peers exchange them, and filters combine them.</summary>
[Flags]
public enum PinType
{
    /// <summary>No type; never a valid filter.</summary>
    None = 0,

    /// <summary>Unknown type: <c>bad-type</c>.</summary>
    Bad = 1,

    /// <summary>Ordinary pin: <c>pin</c>.</summary>
    Data = 2,

    /// <summary>Root of sharded content. References the cluster DAG and is not pinned in IPFS.</summary>
    Meta = 4,

    /// <summary>DAG that links the shards. References the meta pin.</summary>
    ClusterDag = 8,

    /// <summary>A shard. References the previous one.</summary>
    Shard = 16,

    /// <summary>Filter for all types.</summary>
    All = Data | Meta | ClusterDag | Shard,
}

/// <summary>Converts <see cref="PinType"/> to and from names, filters and stored values.</summary>
public static class PinTypes
{
    private static readonly (string Name, PinType Type)[] Names =
    [
        ("pin", PinType.Data), ("meta-pin", PinType.Meta), ("clusterdag-pin", PinType.ClusterDag), ("shard-pin", PinType.Shard),
    ];

    /// <summary>
    /// Returns the name in JSON: <c>pin</c>, <c>meta-pin</c>, <c>clusterdag-pin</c>, <c>shard-pin</c>, <c>all</c> or <c>bad-type</c>.
    /// </summary>
    public static string ToText(this PinType type) => type switch
    {
        PinType.Data => "pin",
        PinType.Meta => "meta-pin",
        PinType.ClusterDag => "clusterdag-pin",
        PinType.Shard => "shard-pin",
        PinType.All => "all",
        _ => "bad-type",
    };

    /// <summary>Parses a name. <c>""</c> and <c>all</c> are <see cref="PinType.All"/>, unknown names are <see cref="PinType.Bad"/>.</summary>
    public static PinType Parse(ReadOnlySpan<char> name)
    {
        if (name.IsEmpty || name is "all")
            return PinType.All;
        foreach (var (known, type) in Names)
        {
            if (name.SequenceEqual(known))
                return type;
        }

        return PinType.Bad;
    }

    /// <summary>
    /// Parses the comma-separated list of <c>GET /allocations?filter=</c>. An empty list means <see cref="PinType.All"/>. Unknown names are
    /// ignored; returns false if no name is known.
    /// </summary>
    public static bool TryParseFilter(ReadOnlySpan<char> filter, out PinType types)
    {
        types = PinType.None;
        foreach (var range in filter.Split(','))
        {
            var type = Parse(filter[range]);
            if (type != PinType.Bad)
                types |= type;
        }

        return types != PinType.None;
    }

    /// <summary>Returns the value that is stored and sent: 0 bad, 1 data, 2 meta, 3 cluster DAG, 4 shard.</summary>
    public static int ToStoredIndex(this PinType type) => type <= PinType.None ? 0 : int.Log2((int)type);

    /// <summary>Returns the type for a stored value. Values of later versions are kept and written as <c>bad-type</c>.</summary>
    public static PinType FromStoredIndex(ulong index) => index < 31 ? (PinType)(1 << (int)index) : PinType.Bad;
}
