using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;

namespace Cluster.Ctl.Output;

/// <summary>Formats the answer to "can others fetch my content?" for people.</summary>
internal static class PublicAccessOutput
{
    public static string Format(PublicAccess access)
    {
        // Peers that were all set up as private have nothing to add to the summary.
        var isPlain = access.Verdict == PublicVerdict.Private
            && access.Holders.SelectMany(static holder => holder.Findings).All(static finding => finding.Cure.Length == 0);
        IEnumerable<string> lines = [access.Summary, .. isPlain ? [] : access.Holders.SelectMany(FormatHolder)];
        return string.Concat(lines.Select(static line => TerminalText.Escape(line) + "\n"));
    }

    private static IEnumerable<string> FormatHolder(PublicHolder holder)
    {
        yield return string.Empty;
        yield return $"{TextOutput.PeerLabel(holder.Peer.Name, holder.Peer.Id)}: {holder.Verdict.ToString().ToLowerInvariant()}";
        foreach (var finding in holder.Findings)
        {
            var state = finding.State == PublicCheckState.Good ? "ok" : finding.State.ToString().ToUpperInvariant();
            yield return $"  {state,-7}  {finding.Check,-13}  {finding.Message}";
            if (finding.Cure.Length > 0)
                yield return $"{"cure:",24}  {finding.Cure}";
        }
    }
}
