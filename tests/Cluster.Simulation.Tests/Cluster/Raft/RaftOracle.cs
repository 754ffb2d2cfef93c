using System.Security.Cryptography;
using Cluster.Consensus.RaftReplication;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Checks that the members which have applied the log up to the same entry have the same pinset.</summary>
internal sealed class RaftOracle(SimCluster cluster)
{
    private readonly Dictionary<long, (Machine Machine, byte[] Hash)> _pinsets = [];
    private readonly Dictionary<Machine, long> _checked = [];

    public void Check()
    {
        foreach (var machine in cluster.Machines)
        {
            if (machine.Replica is not RaftConsensus raft || _checked.GetValueOrDefault(machine) == raft.Applied || raft.Applied == 0)
                continue;
            var applied = raft.Applied;
            _checked[machine] = applied;
            var hash = Hash(raft);
            if (!_pinsets.TryAdd(applied, (machine, hash)) && !_pinsets[applied].Hash.SequenceEqual(hash))
                cluster.Fail($"check 38: {machine} and {_pinsets[applied].Machine} have different pinsets after entry {applied}");
        }
    }

    private static byte[] Hash(RaftConsensus raft)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        using var snapshot = raft.State.CreateSnapshot();
        using var pins = snapshot.List();
        while (pins.MoveNext())
            hash.AppendData(pins.Record);
        using var records = snapshot.ListSystemRecords();
        while (records.MoveNext())
            hash.AppendData(records.Record);
        return hash.GetHashAndReset();
    }
}
