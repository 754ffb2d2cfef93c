using System.Text.Json;
using Cluster.RestClient;

namespace Cluster.Ctl.Output;

/// <summary>Formats counted copies for people.</summary>
internal static class CopyOutput
{
    private static readonly string[] PinStates = ["healthy", "misplaced", "degraded", "unavailable", "pending"];
    private static readonly string[] CopyStates = ["good", "retained", "waiting", "failed", "damaged", "absent", "unknown"];

    public static string FormatSummary(JsonElement summary) =>
        string.Concat(PinStates.Select(state => $"{state,-12}{summary.GetMember("pins").GetNumber(state),9}\n"))
        + "\nCopies by peer:\n"
        + string.Concat(Sort(summary.GetItems("peers")).Select(FormatPeer));

    /// <summary>Confirms a stop, or names the peers whose copies could not be counted.</summary>
    public static string FormatStop(JsonElement summary) => summary.GetNumber("last_copies") == 0
        ? "ok to stop: no pin loses its last good copy\n"
        : string.Concat(Sort(summary.GetItems("peers")).Where(peer => peer.GetText("error").Length > 0).Select(FormatPeer));

    public static string FormatPin(JsonElement pin)
    {
        var copies = $"{pin.GetNumber("good")} of {pin.GetNumber("needed")} copies";
        return Join(pin.GetText("cid"), pin.GetText("name"), FormatState(pin), copies)
            + string.Concat(Sort(pin.GetItems("copies")).Select(FormatCopy));
    }

    private static string FormatCopy(JsonElement copy)
    {
        var size = copy.GetNumber("size") is > 0 and var bytes ? HumanReadable.Bytes((ulong)bytes) : string.Empty;
        var check = copy.GetText("checked_at") is { Length: >= 19 } time
            ? $"{(copy.GetFlag("verified") ? "verified" : "last checked")} {time[..19].Replace('T', ' ')} UTC"
            : string.Empty;
        return FormatPrefix(copy) + Join(FormatState(copy), size, check);
    }

    private static string FormatPeer(JsonElement peer)
    {
        var copies = peer.GetMember("copies");
        var counts = CopyStates.Where(state => copies.GetNumber(state) > 0).Select(state => $"{copies.GetNumber(state)} {state}");
        var note = peer.GetText("state") switch
        {
            "present" => string.Empty,
            "legacy" => "unverified: its version, such as v1.1.6, neither scrubs nor retains copies",
            _ => FormatState(peer),
        };
        return FormatPrefix(peer) + Join(string.Join(", ", counts.DefaultIfEmpty("none")), note);
    }

    private static string FormatState(JsonElement item) => item.GetText("state").ToUpperInvariant()
        + (item.GetText("error") is { Length: > 0 } error ? ": " + error.ReplaceLineEndings(" ") : string.Empty);

    private static string FormatPrefix(JsonElement item) => $"    > {GetName(item),-20} : ";

    private static string GetName(JsonElement item) => item.GetText("peername") is { Length: > 0 } name ? name : item.GetText("peer");

    private static IEnumerable<JsonElement> Sort(IEnumerable<JsonElement> items) => items.OrderBy(GetName, StringComparer.Ordinal);

    private static string Join(params string[] parts) => string.Join(" | ", parts.Where(part => part.Length > 0)) + "\n";
}
