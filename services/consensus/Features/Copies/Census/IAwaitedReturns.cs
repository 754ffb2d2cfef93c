using Cluster.Model;

namespace Cluster.Consensus.Census;

/// <summary>Tells which pins a repair has taken from the local peer, and is going to give back. Thread-safe.</summary>
public interface IAwaitedReturns
{
    /// <summary>Returns those of some pins. The peer keeps its copies of them, or it would have to fetch them again.</summary>
    IEnumerable<Pin> Filter(IEnumerable<Pin> pins);
}
