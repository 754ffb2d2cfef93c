namespace Cluster.Hosting.Lifetime;

/// <summary>Decides what the threads of the pool do when they have run out of work.</summary>
public static class IdleThreads
{
    /// <summary>
    /// Lets them sleep at once. By default they first spin, which is about a third of the processor time of a peer at rest. A service on
    /// the way of short calls must keep that, because waking a thread for each call costs up to a quarter of their rate.
    /// </summary>
    /// <remarks>The thread pool reads the setting once, when it is first used.</remarks>
    public static void StopSpinning() => AppContext.SetData("System.Threading.ThreadPool.UnfairSemaphoreSpinLimit", "0");
}
