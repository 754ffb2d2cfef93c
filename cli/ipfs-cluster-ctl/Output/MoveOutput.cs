using System.Globalization;
using System.Text.Json;
using Cluster.RestClient;

namespace Cluster.Ctl.Output;

/// <summary>Formats orders and the reports of moves as text.</summary>
internal static class MoveOutput
{
    public static readonly string[] Stages = ["queued", "fetching", "confirming", "releasing", "blocked"];

    public static string FormatOrders(JsonElement json, Func<string, string> getName) => string.Concat(json.GetItems("orders")
        .Select(order => order.GetText("type")
            + (order.GetText("peer") is { Length: > 0 } peer ? $" of {getName(peer)}" : string.Empty)
            + (order.GetText("until") is { Length: > 0 } until ? $" until {until}\n" : "\n"))
        .DefaultIfEmpty("no orders in force\n"));

    /// <summary>Returns the blocked pins or all listed ones, the shares of the peers, and a line of sums.</summary>
    public static string FormatReport(JsonElement report, Func<string, string> getName, bool listsAll)
    {
        var pins = report.GetItems("pins").Where(pin => listsAll || pin.GetText("stage") == "blocked").ToList();
        var lines = pins.ConvertAll(pin => $"{pin.GetText("cid")}  {pin.GetText("stage")}  " + (pin.GetText("obstacle") switch
        {
            "" => $"{Join(pin, "from")} -> {Join(pin, "to")}",
            var obstacle => obstacle,
        }));
        var unlisted = (listsAll ? Stages.Sum(stage => report.GetNumber(stage)) : report.GetNumber("blocked")) - pins.Count;
        if (unlisted > 0)
            lines.Add($"and {unlisted} more");
        lines.AddRange(report.GetItems("peers").Select(peer =>
            $"{getName(peer.GetText("peer"))}: {Share(peer, "used")} -> {Share(peer, "planned")} of {Bytes(peer, "capacity")}"));
        var counts = string.Join(", ", Stages.Where(each => report.GetNumber(each) > 0).Select(each => $"{report.GetNumber(each)} {each}"));
        lines.Add(counts.Length == 0 ? "nothing left to move" : $"pins: {counts}; {Bytes(report, "bytes")} to fetch");
        return string.Join('\n', lines) + "\n";

        string Join(JsonElement pin, string name) =>
            string.Join(',', pin.GetItems(name).Select(peer => getName(peer.ToString())).DefaultIfEmpty("none"));
    }

    private static string Bytes(JsonElement json, string name) => HumanReadable.Bytes((ulong)Math.Max(0, json.GetNumber(name)));

    private static string Share(JsonElement peer, string name) =>
        ((double)peer.GetNumber(name) / Math.Max(1, peer.GetNumber("capacity"))).ToString("0.0%", CultureInfo.InvariantCulture);
}
