using Cluster.Pinset;
using Ipld;

namespace Cluster.Consensus.Jobs;

/// <summary>The part of an index of the pinset that one step of a job handles.</summary>
/// <param name="Cids">The selected CIDs.</param>
/// <param name="Examined">Number of entries read.</param>
/// <param name="Cursor">Position of the last entry read; empty at the end of the index.</param>
internal sealed record IndexPage(List<Cid> Cids, int Examined, byte[] Cursor)
{
    private const int MaxSelected = 500;
    private const int MaxExamined = 10_000;

    /// <summary>Reads the next entries of an index.</summary>
    internal static IndexPage Read(IndexCursor index, Func<Cid, bool> select)
    {
        var cids = new List<Cid>();
        var examined = 0;
        while (index.MoveNext())
        {
            var cid = index.Cid;
            if (select(cid))
                cids.Add(cid);
            if (++examined == MaxExamined || cids.Count == MaxSelected)
                return new(cids, examined, index.Position.ToArray());
        }

        return new(cids, examined, []);
    }

    /// <summary>Returns the progress of a job that has handled this page.</summary>
    internal JobProgress Advance(JobProgress before, int changed, int failed) =>
        new(Cursor, before.Examined + Examined, before.Changed + changed, before.Failed + failed);
}
