using System.Text.Json;
using Cluster.Contracts.V1;
using Cluster.Hosting.Configuration;
using Cluster.Hosting.Lifetime;
using Cluster.Supervision;
using KuboRpc;
using static System.FormattableString;

namespace Cluster.Service.Doctor;

/// <summary>Judges <c>Import.BatchMaxSize</c>, which decides how many uploads fit into the memory of this machine.</summary>
internal static class MemoryDiagnosis
{
    private const int AmpleImports = 16;

    /// <summary>Returns a note if smaller batches would let more uploads run, and otherwise null.</summary>
    /// <param name="memory">The budget of this machine.</param>
    /// <param name="settings">The section <c>Import</c> of the IPFS daemon's configuration as JSON.</param>
    /// <param name="repository">The directory of the peer's own Kubo; null for another IPFS daemon.</param>
    public static Finding? Check(MemoryBudget memory, string settings, string? repository)
    {
        using var document = JsonDocument.Parse(settings);
        var batchBytes = ImportBatch.GetBytes(document.RootElement);
        var imports = memory.GetImports(batchBytes);
        if (imports >= Math.Min(AmpleImports, memory.GetImports(KuboSetting.ImportBatchBytes)))
            return null;
        return Findings.Create(
            "memory",
            Invariant($"the IPFS daemon keeps up to {batchBytes >> 20} MiB in memory for each upload, so only {imports} run at a time"),
            IpfsCures.Configure(Invariant($"--json Import.BatchMaxSize {KuboSetting.ImportBatchBytes}"), repository),
            isNote: true);
    }
}
