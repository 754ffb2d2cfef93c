using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Cluster.Model;
using Libp2p;

namespace Cluster.Pinset.Transfer;

/// <summary>The values for what an entry that was written by hand leaves out. Without them no peer would hold its content.</summary>
/// <param name="Replication">The configured replication factors.</param>
/// <param name="LocalPeer">The first holder: an import has no metrics to allocate by.</param>
public sealed record StateImportDefaults(ReplicationFactors Replication, PeerId LocalPeer)
{
    /// <exception cref="FormatException">The entry has an unknown type.</exception>
    internal Pin Complete(Pin pin, JsonElement entry)
    {
        if (pin.Type is PinType.Bad or PinType.All)
        {
            // Exports have "bad-type" for what was once imported without a type, and a backup must stay readable.
            var type = GetMember(entry, "type") is { ValueKind: not JsonValueKind.Undefined } value ? value.GetRawText() : null;
            if (type != "\"bad-type\"")
                throw new FormatException($"unknown type {type}: expected pin, meta-pin, clusterdag-pin or shard-pin");
        }

        if (pin.Type is not (PinType.None or PinType.Data))
            return pin;
        var hasDepth = GetMember(entry, "max_depth").ValueKind == JsonValueKind.Number;
        var factors = Complete(pin.Options.Replication);
        var isExported = hasDepth && factors == pin.Options.Replication;
        return pin with
        {
            Type = PinType.Data,
            MaxDepth = hasDepth ? pin.MaxDepth : pin.Options.Mode.ToDepth(),
            Options = pin.Options with { Replication = factors },
            Allocations = isExported || factors.IsAllPeers || pin.Allocations is { Count: > 0 } ? pin.Allocations : [LocalPeer],
        };
    }

    private ReplicationFactors Complete(ReplicationFactors given)
    {
        var factors = given.WithDefaults(Replication);
        if (factors == given || factors.Validate() is null)
            return factors;
        // One factor is given, and the default of the other contradicts it.
        var factor = given.Minimum == 0 ? given.Maximum : given.Minimum;
        return new(factor, factor);
    }

    private static JsonElement GetMember(JsonElement entry, string name) => entry.EnumerateObject()
        .LastOrDefault(member => member.Value.ValueKind != JsonValueKind.Null
            && Ascii.EqualsIgnoreCase(JsonMarshal.GetRawUtf8PropertyName(member), name)).Value;
}
