using System.Diagnostics;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;

namespace Cluster.Supervision;

/// <summary>One run of a service: its process, which ends when its standard input does. Safe to use after its end.</summary>
internal sealed class ServiceProcess
{
    private readonly Process process;
    private readonly StreamWriter input;

    private ServiceProcess(Process process)
    {
        this.process = process;
        input = process.StandardInput;
        Errors = process.StartInfo.RedirectStandardError ? process.StandardError : StreamReader.Null;
        Id = process.Id;
        Exited = ExitAsync();
    }

    public int Id { get; }

    /// <summary>The standard error of a process that was started to have it read. The caller reads it to its end and disposes it.</summary>
    public StreamReader Errors { get; }

    /// <summary>Completes with the exit code when the process has ended: a signal's number plus 128 when one killed it.</summary>
    public Task<int> Exited { get; }

    /// <summary>
    /// Starts the executable in this program's folder. Its command line contains only the name, without the user's paths. It inherits the outputs of this
    /// process.
    /// </summary>
    /// <exception cref="System.ComponentModel.Win32Exception">The executable is missing or cannot run.</exception>
    public static ServiceProcess Start(ServiceName service, IReadOnlyDictionary<string, string> environment) => Start(service.Executable, [], environment);

    /// <summary>Starts any program that ends with its standard input.</summary>
    /// <exception cref="System.ComponentModel.Win32Exception">The program is missing or cannot run.</exception>
    public static ServiceProcess Start(string program, string[] arguments, IReadOnlyDictionary<string, string> environment) =>
        Start(new ProcessStartInfo(program, arguments), environment);

    /// <summary>Starts a program in a session of its own, which Ctrl-C does not reach. The caller reads its <see cref="Errors"/>.</summary>
    /// <exception cref="System.ComponentModel.Win32Exception">The program is missing or cannot run.</exception>
    public static ServiceProcess StartDetached(string program, string[] arguments, IReadOnlyDictionary<string, string> environment)
    {
        using var output = Console.OpenStandardOutputHandle();
        var start = new ProcessStartInfo(program, arguments)
        {
            StartDetached = true,
            StandardOutputHandle = output,
            RedirectStandardError = true,
        };
        return Start(start, environment);
    }

    private static ServiceProcess Start(ProcessStartInfo start, IReadOnlyDictionary<string, string> environment)
    {
        start.RedirectStandardInput = true;
        foreach (var (name, value) in environment)
            start.Environment[name] = value;
        return new ServiceProcess(PeerOwner.WithLowPorts(() => Process.Start(start)!));
    }

    /// <summary>Requests a graceful stop. The end of the input without this request means that the supervisor died.</summary>
    public void RequestStop()
    {
        try
        {
            input.Write("stop\n");
            input.Close();
        }
        catch (IOException)
        {
            // It ended already.
        }
    }

    /// <summary>Kills the process.</summary>
    public void Kill()
    {
        try
        {
            process.Kill();
        }
        catch (InvalidOperationException)
        {
            // It ended already.
        }
    }

    private async Task<int> ExitAsync()
    {
        await process.WaitForExitAsync(CancellationToken.None);
        var code = process.ExitCode;
        process.Dispose();
        return code;
    }
}
