using System.Runtime.CompilerServices;
using Cluster.Connector.Deletion;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Tests.Collecting;

/// <summary>The steps of a collection, between which a test can act. It can also take single safeguards away.</summary>
internal sealed class SteppedKubo(IOwnKubo kubo) : IOwnKubo
{
    /// <summary>Runs before each step, with the name of its method. It may throw.</summary>
    public Func<string, Task> Before { get; set; } = static _ => Task.CompletedTask;

    /// <summary>Changes what the collection learns of a request.</summary>
    public Func<KuboRequest, KuboRequest> Distort { get; set; } = static request => request;

    public bool SkipsProof { get; set; }

    /// <summary>Whether a file is deleted that a mark wants back from the trash.</summary>
    public bool IgnoresLastMark { get; set; }

    /// <summary>The number of files that were moved into the trash.</summary>
    public int Moved { get; private set; }

    /// <summary>Acts once, before the first call of a step at which a condition holds.</summary>
    public void Once(string step, Func<Task> act, Func<bool>? condition = null)
    {
        var (earlier, isDone) = (Before, false);
        Before = async name =>
        {
            await earlier(name);
            if (name != step || isDone || condition?.Invoke() == false)
                return;
            isDone = true;
            await act();
        };
    }

    public async Task<string?> FindObstacleAsync(CancellationToken cancellationToken)
    {
        await Before(nameof(FindObstacleAsync));
        return SkipsProof ? null : await kubo.FindObstacleAsync(cancellationToken);
    }

    public async IAsyncEnumerable<KuboPin> ListPinsAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await Before(nameof(ListPinsAsync));
        await foreach (var pin in kubo.ListPinsAsync(cancellationToken))
            yield return pin;
    }

    public async Task<Cid> GetFilesRootAsync(CancellationToken cancellationToken)
    {
        await Before(nameof(GetFilesRootAsync));
        return await kubo.GetFilesRootAsync(cancellationToken);
    }

    public async Task<IReadOnlyList<KuboRequest>> ListRequestsAsync(CancellationToken cancellationToken)
    {
        await Before(nameof(ListRequestsAsync));
        return [.. (await kubo.ListRequestsAsync(cancellationToken)).Select(Distort)];
    }

    public async Task KeepRequestsAsync(TimeSpan time, CancellationToken cancellationToken)
    {
        await Before(nameof(KeepRequestsAsync));
        await kubo.KeepRequestsAsync(time, cancellationToken);
    }

    public IEnumerable<IReadOnlyList<Multihash>> ListFiles() => Step().ListFiles();

    public bool HasFile(Multihash hash) => kubo.HasFile(hash);

    public byte[]? ReadFile(Multihash hash) => kubo.ReadFile(hash);

    public bool TryMoveToTrash(Multihash hash)
    {
        var isMoved = Step().TryMoveToTrash(hash);
        Moved += isMoved ? 1 : 0;
        return isMoved;
    }

    public void Restore(Multihash hash)
    {
        if (IgnoresLastMark)
            kubo.DeleteFromTrash([hash]);
        else
            Step().Restore(hash);
    }

    public void RestoreAll() => Step().RestoreAll();

    public IReadOnlyList<Multihash> DeleteFromTrash(IReadOnlyCollection<Multihash> hashes) => Step().DeleteFromTrash(hashes);

    private IOwnKubo Step([CallerMemberName] string name = "")
    {
        Task.Run(() => Before(name)).GetAwaiter().GetResult();
        return kubo;
    }
}
