namespace Cluster.Testing;

/// <summary>The system's clock, which runs a function at its n-th call, to provoke races.</summary>
public sealed class CallbackTimeProvider : TimeProvider
{
    private Action? _act;
    private int _left;

    /// <summary>Whether the function was run.</summary>
    public bool IsDone => Volatile.Read(ref _act) is null;

    /// <summary>Runs a function at the given call of the clock.</summary>
    public void At(int call, Action what)
    {
        _left = call;
        Volatile.Write(ref _act, what);
    }

    /// <summary>Does nothing any more; true if it was done before.</summary>
    public bool Stop() => Interlocked.Exchange(ref _act, null) is null;

    public override DateTimeOffset GetUtcNow()
    {
        if (Volatile.Read(ref _act) is { } what && Interlocked.Decrement(ref _left) == 0 && Interlocked.CompareExchange(ref _act, null, what) == what) what();
        return base.GetUtcNow();
    }
}
