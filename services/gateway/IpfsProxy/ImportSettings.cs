using System.Globalization;
using System.Text.Json.Nodes;
using Ipld;

namespace Cluster.Gateway.IpfsProxy;

/// <summary>The settings in the section <c>Import</c> of Kubo's configuration that determine CIDs; null where they are not set.</summary>
internal sealed record ImportSettings(int? CidVersion, bool? RawLeaves, string? Chunker, string? Hash, bool Trickle, DagShape Shape)
{
    public static ImportSettings Default { get; } = Parse(null);

    /// <exception cref="ProxyException">A setting or its value is unknown, so Kubo might give another CID.</exception>
    public static ImportSettings Parse(JsonObject? section)
    {
        HashSet<string> known = [];
        var shape = new DagShape();
        string? estimation = GetChoice("UnixFSHAMTDirectorySizeEstimation", "links", "block", "disabled");
        int? threshold = GetNumber("UnixFSHAMTDirectorySizeThreshold");
        shape = new DagShape
        {
            MaxFileLinks = GetNumber("UnixFSFileMaxLinks") ?? shape.MaxFileLinks,
            MaxDirectoryLinks = GetNumber("UnixFSDirectoryMaxLinks") ?? shape.MaxDirectoryLinks,
            HamtFanout = GetNumber("UnixFSHAMTDirectoryMaxFanout") ?? shape.HamtFanout,
            MaxDirectoryBytes = estimation == "disabled" || threshold == 0 ? long.MaxValue : threshold ?? shape.MaxDirectoryBytes,
            MeasuresBlocks = estimation == "block",
            WritesDataFirst = GetChoice("UnixFSPBNodeFieldOrder", "links-first", "data-first") == "data-first",
        };
        var settings = new ImportSettings(
            GetNumber("CidVersion"),
            GetChoice("UnixFSRawLeaves", "true", "false") is { } raw ? raw == "true" : null,
            GetText("UnixFSChunker"),
            GetText("HashFunction"),
            GetChoice("UnixFSDAGLayout", "balanced", "trickle") == "trickle",
            shape);
        var unknown = section?.FirstOrDefault(pair => pair.Value is not null && !known.Contains(pair.Key) && MayChangeCids(pair.Key)).Key;
        return unknown is null ? settings : throw CreateError(unknown);

        string? GetText(string key)
        {
            known.Add(key);
            return section?[key]?.ToString();
        }

        string? GetChoice(string key, params string[] choices) =>
            GetText(key) is { } text && !choices.Contains(text) ? throw CreateError(key) : GetText(key);

        int? GetNumber(string key) => GetText(key) is { } text ? ParseSize(text) ?? throw CreateError(key) : null;

        ProxyException CreateError(string key) =>
            new(500, $"Import.{key}={GetText(key)} of the IPFS daemon is not supported when adding to cluster: "
                + "unset it, or add to the IPFS daemon and pin the CID here");
    }

    private static bool MayChangeCids(string key) =>
        !key.StartsWith("Batch", StringComparison.Ordinal) && !key.StartsWith("FastProvide", StringComparison.Ordinal);

    /// <summary>Parses a number with an optional unit, such as <c>256KiB</c> or <c>1.5 MB</c>; null if it is none.</summary>
    private static int? ParseSize(string text)
    {
        string digits = string.Concat(text.TakeWhile(static c => char.IsAsciiDigit(c) || c == '.'));
        double unit = text[digits.Length..].Trim().ToUpperInvariant() switch
        {
            "" or "B" => 1,
            "K" or "KB" => 1e3,
            "M" or "MB" => 1e6,
            "G" or "GB" => 1e9,
            "KI" or "KIB" => 1 << 10,
            "MI" or "MIB" => 1 << 20,
            "GI" or "GIB" => 1 << 30,
            _ => 0,
        };
        bool isNumber = double.TryParse(digits, CultureInfo.InvariantCulture, out double number);
        return isNumber && unit > 0 ? (int)Math.Min(number * unit, int.MaxValue) : null;
    }
}
