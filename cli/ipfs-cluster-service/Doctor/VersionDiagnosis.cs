using System.Text.Json.Nodes;
using Cluster.Contracts.V1;
using Cluster.Hosting.Configuration;
using KuboRpc;

namespace Cluster.Service.Doctor;

/// <summary>Judges the version of the IPFS daemon by the table of Kubo's faults.</summary>
internal static class VersionDiagnosis
{
    /// <summary>Returns a finding for each fault that can harm this peer. IPFS daemons other than Kubo are not judged.</summary>
    /// <param name="agent">The agent version of the IPFS daemon, such as <c>kubo/0.40.1/39f8a65</c>.</param>
    /// <param name="isPublic">Whether the IPFS daemon is in the public network.</param>
    /// <param name="provideJson">Its setting <c>Provide</c>.</param>
    public static Finding[] Check(string agent, bool isPublic, string provideJson = "null")
    {
        if (KuboVersion.FromAgent(agent) is not { } version)
            return [];
        var strategy = (JsonNode.Parse(provideJson) as JsonObject)?["Strategy"]?.ToString() ?? "";
        var faults = KuboFaults.All.Where(fault => fault.Affects(version) && fault.Scope switch
        {
            KuboFaultScope.Unsupported => true,
            KuboFaultScope.RemoteCrash or KuboFaultScope.PublicNetwork => isPublic,
            KuboFaultScope.ProvidesPins => strategy.Split('+').Any(static part => part is "pinned" or "roots"),
            _ => false,
        });
        return
        [
            .. faults.Select(fault => Findings.Create(
                "version",
                $"Kubo {version.Number} has a fault that {fault.FixedIn} fixes: {fault.Description}",
                GetCure(fault),
                isNote: fault.Scope != KuboFaultScope.Unsupported)),
        ];
    }

    /// <summary>Returns the whole table as text.</summary>
    public static string ListFaults() => string.Concat(KuboFaults.All.Select(static fault =>
        $"Kubo {(fault.Since is { Major: 0, Minor: 0 } ? "" : $"from {fault.Since} and ")}before {fault.FixedIn}: {fault.Description}\n"
        + $"  cure: {GetCure(fault)}\n"));

    private static string GetCure(KuboFault fault) =>
        $"install Kubo {KuboFaults.Advised} or later and restart it"
        + (fault.Workaround.Length > 0 ? $". Until then, {fault.Workaround}" : "");
}
