namespace Ipld;

/// <summary>Finds the DAG that has most of another. Beyond its capacity it forgets the smallest ones. Not thread-safe.</summary>
/// <typeparam name="T">What the caller knows about a DAG.</typeparam>
/// <param name="minShare">The share of a DAG that another must have to count as a version of it.</param>
public sealed class VersionFinder<T>(double minShare)
    where T : class
{
    // About 4 MB.
    private const int Capacity = 1024;

    private readonly List<(DagOutline Outline, T Item)> _known = [];

    /// <summary>Remembers a DAG.</summary>
    public void Add(DagOutline outline, T item)
    {
        _known.Add((outline, item));
        if (_known.Count > Capacity)
            _known.RemoveAt(_known.Index().MinBy(static known => known.Item.Outline.Bytes).Index);
    }

    /// <summary>Returns the closest version, and the latest of equal ones; null if there is none.</summary>
    public T? Find(DagOutline outline)
    {
        ArgumentNullException.ThrowIfNull(outline);
        (T? Item, double Share) best = (null, minShare);
        foreach (var (other, item) in _known)
        {
            if (outline.GetShareIn(other) is var share && share >= best.Share)
                best = (item, share);
        }

        return best.Item;
    }

    /// <summary>Returns whether a DAG is still remembered.</summary>
    public bool Contains(T item) => _known.Exists(known => known.Item == item);

    /// <summary>Forgets the DAGs that meet a condition.</summary>
    public void Remove(Predicate<T> isRemoved) => _known.RemoveAll(known => isRemoved(known.Item));
}
