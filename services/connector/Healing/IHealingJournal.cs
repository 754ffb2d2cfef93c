namespace Cluster.Connector.Healing;

/// <summary>The suspended pins, kept across restarts.</summary>
public interface IHealingJournal
{
    /// <summary>The current entries. Later changes do not alter the list. Thread-safe.</summary>
    IReadOnlyList<SuspendedPin> Pins { get; }

    /// <summary>Adds an entry durably.</summary>
    /// <exception cref="IOException">It is not stored.</exception>
    void Add(SuspendedPin pin);

    /// <summary>Removes an entry.</summary>
    void Remove(SuspendedPin pin);
}
