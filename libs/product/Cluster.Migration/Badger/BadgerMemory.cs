namespace Cluster.Migration.Badger;

/// <summary>Entries of the logs that are in no table yet.</summary>
internal sealed class BadgerMemory(BadgerValueLogs logs)
{
    private readonly List<(byte[] Key, BadgerValue Value)> _entries = [];
    private bool _sorted;

    public void Add(byte[] key, BadgerValue value)
    {
        _entries.Add((key, value));
        _sorted = false;
    }

    public Lsm.EntryCursor CreateCursor(byte[] from)
    {
        // Stable, and from the end: of equal keys with equal versions the last one counts.
        if (!_sorted)
        {
            _entries.Reverse();
            var ordered = _entries.OrderBy(static entry => entry.Key, Comparer<byte[]>.Create(Compare)).ToList();
            _entries.Clear();
            _entries.AddRange(ordered);
            _sorted = true;
        }

        return new Cursor(logs, _entries, _entries.FindIndex(entry => entry.Key.AsSpan(0, entry.Key.Length - 8).SequenceCompareTo(from) >= 0) is var first and >= 0 ? first : _entries.Count);
    }

    /// <summary>Compares the keys without their version first: one key can be the beginning of another one.</summary>
    private static int Compare(byte[] a, byte[] b) =>
        a.AsSpan(0, a.Length - 8).SequenceCompareTo(b.AsSpan(0, b.Length - 8)) is var order and not 0 ? order : a.AsSpan(a.Length - 8).SequenceCompareTo(b.AsSpan(b.Length - 8));

    private sealed class Cursor(BadgerValueLogs logs, List<(byte[] Key, BadgerValue Value)> entries, int first) : BadgerCursor(logs)
    {
        private int _at = first - 1;

        protected override ReadOnlySpan<byte> FullKey => entries[_at].Key;

        protected override BadgerValue Stored => entries[_at].Value;

        public override bool MoveNext() => ++_at < entries.Count;
    }
}
