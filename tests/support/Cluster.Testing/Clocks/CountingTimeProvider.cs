namespace Cluster.Testing;

/// <summary>A clock that counts how often its timestamp is read, which shows whether the tested code is spinning.</summary>
public sealed class CountingTimeProvider(TimeProvider inner) : DelegatingTimeProvider(inner)
{
    private int _reads;

    public int Reads => Volatile.Read(ref _reads);

    public override long GetTimestamp()
    {
        Interlocked.Increment(ref _reads);
        return base.GetTimestamp();
    }
}
