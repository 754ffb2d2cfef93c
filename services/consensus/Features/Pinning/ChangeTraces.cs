using Cluster.Hosting.Telemetry;
using Ipld;

namespace Cluster.Consensus.Pinning;

/// <summary>
/// Connects the changes that watchers of the pinset receive with the requests that made them: the database and the log of changes between them keep no trace
/// context. One for the process, as spans are.
/// </summary>
internal static class ChangeTraces
{
    /// <summary>Watchers receive a change within milliseconds.</summary>
    private static readonly TimeSpan lifetime = TimeSpan.FromSeconds(10);

    private static readonly TraceContexts<Cid> contexts = new(lifetime, TimeProvider.System);

    /// <summary>To be called before the change of a pin is committed.</summary>
    /// <param name="cid">The pin.</param>
    /// <param name="context">Context of the request; empty if it is not traced.</param>
    public static void Set(Cid cid, string? context) => contexts.Set(cid, context);

    /// <summary>Returns the context of the request that changed a pin just now; empty if it is not traced.</summary>
    /// <param name="record">The pin as it is stored.</param>
    public static string Find(ReadOnlySpan<byte> record) =>
        !contexts.IsEmpty && Cid.TryFromBytes(new Pinset.Records.PinRecordView(record).Cid, out var cid, out _) ? contexts.Find(cid) : "";
}
