using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.Configuration;
using Grpc.Core;
using Finding = Cluster.Contracts.V1.Finding;

namespace Cluster.Service.Doctor;

/// <summary>Asks a running peer whether others can fetch content from it. It names no CID, so no IPFS daemon has to search.</summary>
internal static class PublicAccessDiagnosis
{
    private const string Topic = "public";

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Returns the verdict as a sentence, and notes. They are no problems, because other holders may serve the content.</summary>
    public static async Task<(string Verdict, Finding[] Notes)> RunAsync(CallInvoker consensus, CancellationToken cancellationToken)
    {
        try
        {
            var access = await new PublicAccessService.PublicAccessServiceClient(consensus).CheckPublicAccessAsync(
                new() { Local = true }, deadline: CallDeadline.After(CallTimeout), cancellationToken: cancellationToken);

            // An IPFS daemon that does not respond has a finding already, and a private network needs no cure.
            var notes = access.Holders
                .Where(static holder => holder is { Verdict: not PublicVerdict.Private, Findings: not [{ Check: "ipfs" }] })
                .SelectMany(static holder => holder.Findings)
                .Where(static finding => finding.State != PublicCheckState.Good)
                .Select(static finding => Findings.Create(Topic, finding.Message, finding.Cure, isNote: true));
            return (access.Summary, [.. notes]);
        }
        catch (RpcException error)
        {
            return ($"Unknown: the check failed ({PeerDiagnosis.GetReason(error)}).", []);
        }
    }
}
