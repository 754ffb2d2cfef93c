using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Cluster.Testing.LocalIpfs;

namespace Cluster.Service.Tests;

/// <summary>A run of <c>ipfs-cluster-service</c> over stand-ins for the five services, in a folder of its own.</summary>
internal sealed partial class ServiceProcessFixture : IAsyncDisposable
{
    public const int SigInt = 2;
    public const int SigHup = 1;
    public const int SigKill = 9;
    public const int SigTerm = 15;
    public const int SigCont = 18;
    public const int SigStop = 19;

    private static readonly TimeSpan patience = TimeSpan.FromMinutes(2);
    private static readonly Lazy<string> programs = new(PutTogether);

    private readonly Process process;
    private readonly StringBuilder text = new();
    private readonly List<(string Piece, TaskCompletionSource Seen)> awaited = [];

    private ServiceProcessFixture(Process process) => this.process = process;

    public int Id => process.Id;

    public string Text
    {
        get
        {
            lock (text)
                return text.ToString();
        }
    }

    /// <summary>The output folder of <c>./build</c>, or the folder in <c>CLUSTER_OUT</c>.</summary>
    public static string BuiltPrograms { get; } = RepositoryPaths.Programs;

    /// <summary>The built program, in a folder with stubs for the services.</summary>
    public static string Program => Path.Combine(programs.Value, "ipfs-cluster-service");

    public static string NewFolder() => Directory.CreateTempSubdirectory("service-").FullName;

    /// <summary>Starts the program; <paramref name="environment"/> goes over nothing but PATH and HOME.</summary>
    public static ServiceProcessFixture Start(
        string folder, string[] arguments, Dictionary<string, string>? environment = null, bool ignoringInterrupts = false, string? program = null)
    {
        program ??= Program;
        // A child inherits ignored signals, and nohup ignores SIGHUP for the whole test run.
        string[] signals = ignoringInterrupts ? ["--default-signal=HUP", "--ignore-signal=INT"] : ["--default-signal=HUP,INT"];
        var start = new ProcessStartInfo("env", [.. signals, program, "--config", folder, .. arguments]);
        start.WorkingDirectory = folder;
        start.RedirectStandardOutput = true;
        start.RedirectStandardError = true;
        start.RedirectStandardInput = true;
        var path = Environment.GetEnvironmentVariable("PATH");
        start.Environment.Clear();
        start.Environment["PATH"] = path;
        start.Environment["HOME"] = folder;
        start.Environment["TZ"] = "UTC";
        // The stubs are compiled just in time, which this setting makes cheaper.
        start.Environment["DOTNET_EnableWriteXorExecute"] = "0";
        foreach (var (name, value) in environment ?? [])
            start.Environment[name] = value;
        var run = new ServiceProcessFixture(new Process { StartInfo = start });
        run.process.OutputDataReceived += (_, line) => run.Take(line.Data);
        run.process.ErrorDataReceived += (_, line) => run.Take(line.Data);
        run.process.Start();
        run.process.BeginOutputReadLine();
        run.process.BeginErrorReadLine();
        run.process.StandardInput.Close();
        return run;
    }

    /// <summary>The program and its services in a folder of their own, where a test may take one away.</summary>
    public static string CopyProgram()
    {
        var folder = Directory.CreateTempSubdirectory("service-program-").FullName;
        Copy(Path.GetDirectoryName(Program) + "/.", folder);
        return Path.Combine(folder, Path.GetFileName(Program));
    }

    /// <summary>Creates an initialised folder with ports chosen by the system.</summary>
    public static async Task<string> InitialisedAsync()
    {
        var folder = NewFolder();
        await using var init = Start(folder, ["init", "--randomports"]);
        Assert.Equal(0, await init.ExitAsync());
        return folder;
    }

    public async Task<int> ExitAsync()
    {
        using var limit = new CancellationTokenSource(patience);
        await process.WaitForExitAsync(limit.Token);
        return process.ExitCode;
    }

    /// <summary>Waits until a piece of text was printed.</summary>
    public Task PrintedAsync(string piece)
    {
        lock (text)
        {
            if (text.ToString().Contains(piece, StringComparison.Ordinal))
                return Task.CompletedTask;
            var seen = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            awaited.Add((piece, seen));
            return seen.Task.WaitAsync(patience);
        }
    }

    public Task ReadyAsync() => PrintedAsync("** IPFS Cluster is READY **");

    public void Signal(int signal) => Assert.Equal(0, Kill(process.Id, signal));

    public static void Signal(int pid, int signal) => Assert.Equal(0, Kill(pid, signal));

    /// <summary>Waits until all services run. A child is there for a moment before it becomes one.</summary>
    public Task ServicesAsync() =>
        Eventually.HoldsAsync(() => Hosting.ServiceName.All.All(service => Services().ContainsKey(service.Executable)));

    /// <summary>The services that run as children: command line to process id.</summary>
    public Dictionary<string, int> Services()
    {
        var services = new Dictionary<string, int>();
        foreach (var entry in Directory.EnumerateDirectories("/proc"))
        {
            if (!int.TryParse(Path.GetFileName(entry), CultureInfo.InvariantCulture, out var pid))
                continue;
            try
            {
                var stat = File.ReadAllText(entry + "/stat");
                var fields = stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
                if (fields[0] != "Z" && int.Parse(fields[1], CultureInfo.InvariantCulture) == process.Id)
                    services[File.ReadAllText(entry + "/cmdline").TrimEnd('\0').Replace('\0', ' ')] = pid;
            }
            catch (IOException)
            {
                // It ended meanwhile.
            }
        }

        return services;
    }

    /// <summary>Waits until none of the processes is there.</summary>
    public static Task GoneAsync(IEnumerable<int> pids) => Eventually.HoldsAsync(() => !pids.Any(IsThere), "a process is still there");

    private static bool IsThere(int pid)
    {
        try
        {
            return !File.ReadAllText($"/proc/{pid}/stat").Contains(") Z ", StringComparison.Ordinal);
        }
        catch (IOException)
        {
            // It may end between the opening of the file and its reading, too.
            return false;
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (!process.HasExited)
        {
            var services = Services().Values.ToArray();
            process.Kill();
            await process.WaitForExitAsync();
            foreach (var pid in services)
                _ = Kill(pid, SigKill);
        }

        process.Dispose();
    }

    private static string PutTogether()
    {
        Assert.True(File.Exists(Path.Combine(BuiltPrograms, "ipfs-cluster")), $"{BuiltPrograms}/ipfs-cluster is missing: run ./build first.");
        var folder = Path.Combine(AppContext.BaseDirectory, "programs");
        if (Directory.Exists(folder))
            Directory.Delete(folder, recursive: true);
        Copy(BuiltPrograms, folder);
        foreach (var service in Hosting.ServiceName.All)
        {
            var link = Path.Combine(folder, service.Executable);
            File.Delete(link);
            File.CreateSymbolicLink(link, Path.Combine(AppContext.BaseDirectory, "Cluster.Service.Stub"));
        }

        return folder;
    }

    /// <summary>
    /// Copies files in another process. A file that is open for writing cannot be executed, and a child of this process may inherit the descriptor.
    /// </summary>
    private static void Copy(string source, string target)
    {
        using var copy = Process.Start("cp", ["-a", source, target]);
        copy.WaitForExit();
        Assert.Equal(0, copy.ExitCode);
    }

    private void Take(string? line)
    {
        if (line is null)
            return;
        lock (text)
        {
            text.AppendLine(line);
            foreach (var (piece, seen) in awaited)
            {
                if (line.Contains(piece, StringComparison.Ordinal))
                    seen.TrySetResult();
            }
        }
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int Kill(int pid, int signal);
}
