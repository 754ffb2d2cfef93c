using System.Text.Json;
using KuboRpc.Json;

namespace KuboRpc;

/// <summary>Reads the response of <c>diag/cmds</c>.</summary>
internal static class KuboRequestParser
{
    /// <summary>Kubo ignores an option that it does not know, and shows it in its log.</summary>
    public const string SignatureOption = "cluster-signature";

    public static IReadOnlyList<KuboRequest> Read(JsonElement log, string? signature) => log.ValueKind == JsonValueKind.Array
        ? [.. log.EnumerateArray().Select(entry => ReadEntry(entry, signature))]
        : throw new InvalidKuboResponseException("the IPFS daemon has not answered with a list of requests");

    private static KuboRequest ReadEntry(JsonElement entry, string? signature) =>
        new(JsonFields.Integer(entry, "ID"), JsonFields.Text(entry, "StartTime"), JsonFields.Text(entry, "Command"))
        {
            IsActive = JsonFields.Find(entry, "Active") is not { ValueKind: JsonValueKind.False },
            IsOwn = JsonFields.Find(entry, "Options") is { ValueKind: JsonValueKind.Object } options
                && JsonFields.Find(options, SignatureOption) is { ValueKind: JsonValueKind.String } found
                && JsonFields.Text(found) == signature,
            Arguments = [.. JsonFields.List(entry, "Args").Where(static each => each.ValueKind == JsonValueKind.String)
                .Select(static each => JsonFields.Text(each))],
        };
}
