using System.Text.Json;
using Ipld;
using KuboRpc.Http;
using KuboRpc.Json;
using static System.FormattableString;

namespace KuboRpc.Blocks;

/// <summary>The response to a <c>dag/import</c>.</summary>
internal sealed class ImportReport
{
    private long? _blocks;

    /// <summary>Number of roots that the IPFS daemon has tried to pin.</summary>
    public int Roots { get; private set; }

    /// <summary>The errors of the roots that it could not pin. The key is a CID of version 1, whichever version was sent.</summary>
    public Dictionary<Cid, KuboException> PinErrors { get; } = [];

    /// <summary>Reads a response to its end.</summary>
    public static async Task<ImportReport> ReadAsync(KuboResponse response)
    {
        var report = new ImportReport();
        await foreach (var line in response.ReadValuesAsync())
        {
            using var document = JsonFields.Parse(line);
            if (JsonFields.Find(document.RootElement, "Root") is { ValueKind: JsonValueKind.Object } root)
                report.AddRoot(root);
            if (JsonFields.Find(document.RootElement, "Stats") is { ValueKind: JsonValueKind.Object } stats)
                report._blocks = JsonFields.Integer(stats, "BlockCount");
        }

        return report;
    }

    /// <summary>Throws unless the IPFS daemon has counted as many blocks as were sent.</summary>
    public void ThrowUnlessStored(long sent)
    {
        if (_blocks is null)
            throw new InvalidKuboResponseException("the daemon did not tell how many blocks it has imported");
        if (_blocks != sent)
            throw new InvalidKuboResponseException(Invariant($"the daemon imported {_blocks} of {sent} blocks"));
    }

    private void AddRoot(JsonElement root)
    {
        Roots++;
        if (JsonFields.Text(root, "PinErrorMsg") is not { Length: > 0 } reason)
            return;
        var advice = KuboErrorClassifier.Classify(reason) == KuboErrorCause.HashMismatch ? ". Add it once more to heal that block" : "";
        var error = new InvalidKuboResponseException($"the daemon could not pin the root of the blocks: {reason}{advice}");
        if (JsonFields.Find(root, "Cid") is not { } link || !Cid.TryParse(JsonFields.Text(link, "/"), out var cid, out _))
            throw error;
        PinErrors[cid.ToV1()] = error;
    }
}
