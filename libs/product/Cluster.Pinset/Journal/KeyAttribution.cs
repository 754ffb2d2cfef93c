using System.Collections.Concurrent;
using System.Text;
using Cluster.Model;
using Cluster.Pinset.Records;
using Ipld;

namespace Cluster.Pinset.Journal;

/// <summary>A write that a user is making with a key.</summary>
/// <param name="Cid">The pin or the system record. For a request, it is the content.</param>
/// <param name="Author">The user.</param>
/// <param name="KeyId">The ID of the key.</param>
public readonly record struct KeyUse(Cid Cid, string Author, string KeyId);

/// <summary>
/// Notes in the journal with which key a change was made. Replicated writes carry only the name of their author, so only the peer that
/// has received the call can do that. The ID is a further field of the entry's record, which earlier releases skip. Thread-safe.
/// </summary>
public sealed class KeyAttribution
{
    private const int KeyIdField = 16;

    private readonly ConcurrentDictionary<(Cid Cid, string Author), string> _running = new();
    private int _commits;

    /// <summary>Returns the ID of the key in the entry of a change; empty if it has none.</summary>
    public static string Read(in JournalEntry entry)
    {
        for (var reader = new ProtobufReader(GetRecord(entry)); reader.Next();)
        {
            if (reader.Field == KeyIdField)
                return Encoding.UTF8.GetString(reader.Content);
        }

        return string.Empty;
    }

    /// <summary>Announces the writes of a commit. Dispose of the result when this peer has applied the commit.</summary>
    public IDisposable Announce(IReadOnlyList<KeyUse> uses)
    {
        Interlocked.Increment(ref _commits);

        // If two keys of one user write the same CID at once, naming neither is better than naming the wrong one.
        foreach (var (cid, author, id) in uses)
            _running.AddOrUpdate((cid, author), static (_, given) => given, static (_, other, given) => other == given ? given : "", id);
        return new Announcement(this, uses);
    }

    /// <summary>Adds the keys to those entries of a transaction that were announced.</summary>
    internal void Apply(Span<JournalEntry> entries)
    {
        foreach (ref var entry in Volatile.Read(ref _commits) == 0 ? [] : entries)
        {
            var isRemoval = IsRemoval(entry);
            if (!isRemoval && entry.Kind is not (JournalKind.Added or JournalKind.Updated or JournalKind.RequestAdded
                or JournalKind.RequestUpdated or JournalKind.Audited))
            {
                continue;
            }

            var record = GetRecord(entry);
            if (!_running.TryGetValue(PinRecord.ReadWriter(record, isRemoval), out var id) || id.Length == 0)
                continue;
            var field = new byte[3 + Encoding.UTF8.GetByteCount(id)];
            new ProtobufWriter(field).Text(KeyIdField, id);

            // In every other body the record comes last.
            byte[] body = entry.Kind == JournalKind.Audited && isRemoval
                ? AuditedChange.Encode([.. record, .. field], [])
                : [.. entry.Body.Span, .. field];
            entry = entry with { Body = body };
        }
    }

    private static bool IsRemoval(in JournalEntry entry) => entry.Kind is JournalKind.Removed or JournalKind.RequestRemoved
        || (entry.Kind == JournalKind.Audited && AuditedChange.GetAfter(entry.Body.Span).IsEmpty);

    private static ReadOnlySpan<byte> GetRecord(in JournalEntry entry) => entry.Kind != JournalKind.Audited ? entry.Body.Span
        : IsRemoval(entry) ? AuditedChange.GetBefore(entry.Body.Span)
        : AuditedChange.GetAfter(entry.Body.Span);

    private sealed class Announcement(KeyAttribution keys, IReadOnlyList<KeyUse> uses) : IDisposable
    {
        public void Dispose()
        {
            foreach (var (cid, author, _) in uses)
                keys._running.TryRemove((cid, author), out _);
            Interlocked.Decrement(ref keys._commits);
        }
    }
}
