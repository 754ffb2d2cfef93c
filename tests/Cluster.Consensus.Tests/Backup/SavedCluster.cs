using System.Text;
using Cluster.Consensus.Backup;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Cluster.Pinset.Transfer;
using Google.Protobuf;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Backup;

/// <summary>The export of a peer, which is restored as the client and the gateway do it, but without blocks.</summary>
internal sealed class SavedCluster
{
    /// <summary>The bytes that each pin is said to have.</summary>
    public const long Size = 1000;

    public SavedCluster(TestPeer peer)
    {
        using var snapshot = peer.State.CreateSnapshot();
        var text = string.Concat(BackupLines.Write(snapshot).Select(static part => Encoding.UTF8.GetString(part.Span)));
        foreach (var line in text.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            var entry = BackupLines.Read(Encoding.UTF8.GetBytes(line)).Single();
            if (!SystemRecordKinds.IsRecord(entry.Cid.Bytes))
                Pins.Add(line + "\n");
            else if (Pins.Count > 0)
                Pins[^1] += line + "\n";
            else
                Records.Add(entry);
        }
    }

    /// <summary>The records that belong to no pin.</summary>
    public List<Pin> Records { get; } = [];

    /// <summary>The lines of each pin with its records.</summary>
    public List<string> Pins { get; } = [];

    public async Task<List<Api.RestoreResult>> RestoreRecordsAsync(TestPeer target, Api.RestoreOptions options)
    {
        using var snapshot = target.State.CreateSnapshot();
        var rule = new SavedRecordRule(target.State, snapshot, options, GoTime.Now(target.Clock));
        var results = Records.ConvertAll(rule.Decide);
        if (rule.Writes.Count > 0)
            await target.Consensus.CommitAsync(rule.Writes, default);
        return results;
    }

    public async Task<List<Api.RestoreResult>> RestorePinsAsync(TestPeer target, Api.RestoreOptions options, params object[] services)
    {
        var restorer = target.Create<ContentRestorer>(services);
        var results = new List<Api.RestoreResult>();
        foreach (var lines in Pins.Select(ByteString.CopyFromUtf8))
        {
            var request = new V1.PlanRestoreRequest { Options = options };
            request.Items.Add(new V1.PlanRestoreRequest.Types.Item { Lines = lines });
            var plan = (await restorer.PlanAsync(request, default)).Items.Single();
            var commit = new V1.CommitRestoreRequest { Options = options, Lines = lines, Allocations = { plan.Peers }, Size = Size };
            results.Add(plan.Result.Outcome != Api.RestoreOutcome.Restored || options.ValidateOnly
                ? plan.Result
                : await restorer.CommitAsync(PinScope.All, commit, default));
        }

        return results;
    }
}
