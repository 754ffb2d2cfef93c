using static Cluster.Model.Configuration.SettingTypes;

namespace Cluster.Model.Configuration;

/// <summary>The optional section <c>machine</c>: what the peer may use of its machine. v1.1.6 ignores it.</summary>
public sealed record MachineSection : ISection<MachineSection>
{
    internal static readonly SettingTable Table = new("machine");

    private static readonly Schema Keys = new("machine", "machine", "CLUSTER_MACHINE", "machine", Table.Settings);

    private SettingValues Values { get; init; } = SettingValues.Defaults;

    private static readonly Declaration<long> MemoryBytesKey = Table.Add(
        "memory_bytes", AtLeast(0), 0L,
        "The memory that the peer and its IPFS daemon may use together; 0 for all that the peer finds. It counts like a container's "
        + "limit in the [memory budget](limits.md#the-memory-budget), so it can only lower that.",
        OmitWhen.WhenEmpty);

    public long MemoryBytes { get => Values.Get(MemoryBytesKey); init => Values = Values.With(MemoryBytesKey, value); }

    static Schema ISection<MachineSection>.Schema => Keys;

    static MachineSection ISection<MachineSection>.CreateDefault(LoadingContext context) => new();

    MachineSection ISection<MachineSection>.Apply(RawSettings raw, LoadingContext context) => new() { Values = Table.Apply(Values, raw) };

    RawSettings ISection<MachineSection>.ToRaw() => Table.Write(Values, new());
}
