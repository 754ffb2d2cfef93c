namespace Cluster.Hosting.Batching;

/// <summary>Completes the calls of one message in one work item of the thread pool. Not thread-safe.</summary>
internal sealed class CompletionGroup
{
    private List<Action> _completions = [];

    public void Add(Action completion) => _completions.Add(completion);

    /// <summary>Starts the completions that were added since the last start.</summary>
    public void Start()
    {
        ThreadPool.UnsafeQueueUserWorkItem(Run, _completions, preferLocal: true);
        _completions = [];
    }

    private static void Run(List<Action> completions)
    {
        using var deferral = WriterSignal.Defer();
        foreach (var completion in completions)
            completion();
    }
}
