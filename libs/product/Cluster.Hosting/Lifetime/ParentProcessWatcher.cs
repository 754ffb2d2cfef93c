namespace Cluster.Hosting.Lifetime;

/// <summary>
/// Detects a stop request or the death of the supervisor, which holds the other end of this process' standard input. For a stop request it writes something and
/// closes it; if it dies, the kernel closes it.
/// </summary>
internal sealed class ParentProcessWatcher
{
    private readonly Action asked;
    private readonly Action died;

    private ParentProcessWatcher(Action asked, Action died)
    {
        this.asked = asked;
        this.died = died;
    }

    /// <summary>Calls one of the two, when standard input ends. Uses a thread of its own: reading from it blocks.</summary>
    public static void Start(Action asked, Action died)
    {
        var watch = new ParentProcessWatcher(asked, died);
        new Thread(watch.Run, 256 << 10) { IsBackground = true, Name = "parent watch" }.Start();
    }

    private void Run()
    {
        using var input = Console.OpenStandardInput();
        Span<byte> words = stackalloc byte[64];
        var any = false;
        try
        {
            while (input.Read(words) > 0)
                any = true;
        }
        catch (IOException)
        {
            // A broken input is an ended one.
        }

        (any ? asked : died)();
    }
}
