using System.Text;
using Cluster.Pinset.SystemRecords;
using Cluster.Pinset.Transfer;
using Grpc.Core;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>The lines that a peer sends for a backup.</summary>
/// <param name="Records">The records that belong to no pin.</param>
/// <param name="Pins">Each pin with its line and the lines of its records.</param>
internal sealed record ExportedPinset(List<string> Records, List<(Model.Pin Pin, StringBuilder Lines)> Pins)
{
    public static async Task<ExportedPinset> ReadAsync(Api.BackupService.BackupServiceClient client)
    {
        using var call = client.ExportPinset(new());
        var parts = await call.ResponseStream.ReadAllAsync().Select(part => part.Lines.ToStringUtf8()).ToListAsync();
        var export = new ExportedPinset([], []);
        foreach (var line in string.Concat(parts).Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            var entry = BackupLines.Read(Encoding.UTF8.GetBytes(line))[0];
            if (!SystemRecordKinds.IsRecord(entry.Cid.Bytes))
                export.Pins.Add((entry, new(line)));
            else if (export.Pins.Count > 0)
                export.Pins[^1].Lines.Append('\n').Append(line);
            else
                export.Records.Add(line);
        }

        return export;
    }
}
