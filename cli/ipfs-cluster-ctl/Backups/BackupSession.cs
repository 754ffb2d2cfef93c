using System.Buffers;
using System.Text;
using System.Text.Json;
using Cluster.Backup;
using Cluster.CommandLine;
using Cluster.Ctl.Output;

namespace Cluster.Ctl.Backups;

/// <summary>The state of a backup command: the location, the line of progress, and output as text or as JSON lines.</summary>
internal sealed class BackupSession : IDisposable
{
    private const int MaxGarbage = 24 << 20;

    private readonly ProgressBar _bar;

    /// <summary>A store that waits for its server says so from any thread.</summary>
    private readonly Lock _lock = new();
    private (BackupStage Stage, long At) _shown;
    private long _liveBytes;

    private BackupSession(Invocation invocation, CtlContext ctl)
    {
        (Invocation, Ctl) = (invocation, ctl);
        _bar = ProgressBar.Create(invocation, ctl);
        var cache = GetCacheDirectory(invocation);
        Context = new(BackupStores.Open(invocation.Arguments[0], ctl.Clock, Note), cache, ctl.Clock)
        {
            Warn = Note,
            ReportProblem = Print,
            ReportLostFile = (root, path) => Print($"{root}{path} lost", ("cid", root), ("path", path[1..]), ("status", "lost")),
            ReportProgress = Show,
        };
    }

    public Invocation Invocation { get; }

    public CtlContext Ctl { get; }

    public BackupContext Context { get; private set; }

    /// <summary>The key that this run has generated, and has to save before it encrypts anything; null if there is none.</summary>
    public AgeKey? NewKey { get; private set; }

    /// <summary>The value of <c>--id</c>; null if it is not given.</summary>
    public string? Id => Invocation.IsGiven("id") ? Invocation.Text("id") : null;

    /// <summary>Returns the action of a command whose first argument is a location.</summary>
    public static Func<Invocation, CancellationToken, Task<int>> Command(
        Func<BackupSession, CancellationToken, Task> work, bool takesCids = false, bool mayEncrypt = false) =>
        CtlContext.Command(async (invocation, ctl, cancellationToken) =>
        {
            if (invocation.Arguments.Count == 0 || (invocation.Arguments.Count > 1 && !takesCids))
                throw new CommandException("parsing arguments", "give one location: a directory, or s3://BUCKET/PREFIX");
            try
            {
                using var session = new BackupSession(invocation, ctl);
                await session.UnlockAsync(mayEncrypt && invocation.Boolean("encrypt"), cancellationToken);
                await work(session, cancellationToken);
            }
            catch (LostBlockException error)
            {
                throw CreateIncompleteError($"{error.Message}. See \"backup verify --read-data\"");
            }
            catch (Exception error) when (error is BackupException or IOException or UnauthorizedAccessException or InvalidDataException
                or Ipld.IpldDecodeException)
            {
                throw new CommandException(string.Empty, error.Message);
            }
        });

    /// <summary>Returns the error that ends a command which has finished all other pins.</summary>
    public static CommandException CreateIncompleteError(string text) => new(string.Empty, text, ExitCodes.Incomplete);

    public static string FormatBytes(long bytes) => HumanReadable.Bytes((ulong)Math.Max(0, bytes));

    /// <summary>Prints a result. Its fields are texts, numbers and truth values.</summary>
    public void Print(string text, params ReadOnlySpan<(string Name, object Value)> fields) =>
        Write(Ctl.Json ? FormatJson(fields) + "\n" : TerminalText.Escape(text) + "\n");

    /// <summary>Prints text that is escaped already.</summary>
    public void Write(string text)
    {
        using var scope = _lock.EnterScope();
        _bar.Clear();
        Invocation.Output.Write(text);
        if (Invocation.Channels.IsTerminal)
            Invocation.Output.Flush();
    }

    /// <summary>Shows a text in place of the progress bar.</summary>
    public void ShowText(string text) => _bar.ReportText(text);

    public void Note(string text)
    {
        using var scope = _lock.EnterScope();
        _bar.Clear();
        Invocation.Output.Flush();
        Invocation.Error.Write($"note: {TerminalText.Escape(SecretText.Hide(text))}\n");
    }

    public void Dispose()
    {
        _bar.Dispose();
        Context.Store.Dispose();
    }

    private static string FormatJson(ReadOnlySpan<(string Name, object Value)> fields)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(bytes))
        {
            json.WriteStartObject();
            foreach (var (name, value) in fields)
            {
                if (value is int or long)
                    json.WriteNumber(name, value as int? ?? (long)value);
                else if (value is bool truth)
                    json.WriteBoolean(name, truth);
                else
                    json.WriteString(name, value.ToString());
            }

            json.WriteEndObject();
        }

        return Encoding.UTF8.GetString(bytes.WrittenSpan);
    }

    private static string GetCacheDirectory(Invocation invocation)
    {
        if (invocation.Text("cache") is { Length: > 0 } given)
            return given;
        var home = Read("HOME") ?? Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);
        var folder = Read(OperatingSystem.IsWindows() ? "LOCALAPPDATA" : "XDG_CACHE_HOME")
            ?? Path.Combine(home, OperatingSystem.IsMacOS() ? "Library/Caches" : ".cache");
        return Path.Combine(folder, "ipfs-cluster-backup");

        string? Read(string name) => invocation.Channels.Environment.GetValueOrDefault(name) is { Length: > 0 } value ? value : null;
    }

    /// <summary>Applies the key file. With one, even a new location is encrypted, so that a timer never falls back to plain.</summary>
    private async Task UnlockAsync(bool encrypts, CancellationToken cancellationToken)
    {
        var (path, store) = (Invocation.Text("key-file"), Context.Store);
        SecretFiles.CheckPath("--key-file or CLUSTER_BACKUP_KEY_FILE", path);
        if (Directory.Exists(path))
            throw new BackupException($"{path} is a directory. Name the key file itself");
        if (!File.Exists(path) && await EncryptedStore.IsEncryptedAsync(store, cancellationToken))
        {
            throw new BackupException($"{store.Location} is encrypted{(path.Length > 0 ? $", and {path} does not exist" : "")}. "
                + "Name its key with --key-file or CLUSTER_BACKUP_KEY_FILE");
        }

        if (path.Length == 0 && encrypts)
            throw new BackupException("--encrypt needs --key-file. A new key is written to that file if it does not exist");
        if (path.Length == 0)
            return;
        NewKey = encrypts && !Path.Exists(path) ? AgeKey.Generate() : null;
        if (NewKey is not null && Path.GetFullPath(path).StartsWith(store.Location + Path.DirectorySeparatorChar, StringComparison.Ordinal))
            throw new BackupException($"{path} is inside the location, where a key protects nothing. Give --key-file another path");
        var encrypted = new EncryptedStore(store, NewKey is null ? SecretFiles.ReadKeys(path) : [NewKey]);
        await encrypted.CheckAsync(cancellationToken);
        Context = Context with { Store = encrypted };
    }

    private void Print(PinProblem problem)
    {
        var kind = problem.Kind.ToString().ToLowerInvariant();
        Print($"{problem.Cid} {kind}: {problem.Reason}", ("cid", problem.Cid), ("status", kind), ("reason", problem.Reason));
    }

    /// <summary>
    /// Collects garbage early. The runtime would let the large buffers of packs and index files pile up, and a collection is cheap here
    /// because few objects are alive.
    /// </summary>
    private void LimitGarbage()
    {
        if (GC.GetTotalMemory(forceFullCollection: false) - _liveBytes < MaxGarbage)
            return;
        GC.Collect();
        _liveBytes = GC.GetTotalMemory(forceFullCollection: false);
    }

    private void Show(BackupProgress progress)
    {
        // This is called for every pin and block, and most calls would format a line that is not shown.
        var now = Ctl.Clock.GetTimestamp();
        if (progress.Stage == _shown.Stage && Ctl.Clock.GetElapsedTime(_shown.At, now).TotalMilliseconds < 50)
            return;
        _shown = (progress.Stage, now);
        LimitGarbage();
        using var scope = _lock.EnterScope();
        switch (progress.Stage)
        {
            case BackupStage.WalkingPins:
                _bar.Report(progress.Done, progress.Total, progress.Bytes > 0 ? progress.Bytes : -1);
                break;
            case BackupStage.ReadingPinset:
                _bar.ReportText($"reading the pinset: {HumanReadable.Count((long)progress.Done, "pin")}");
                break;
            default:
                var what = progress.Stage == BackupStage.ReadingIndex ? "the index" : "packs";
                _bar.ReportText($"reading {what}: {progress.Done}/{progress.Total}");
                break;
        }
    }
}
