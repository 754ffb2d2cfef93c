using Cluster.CommandLine;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Hosting.Logging;
using Microsoft.Extensions.Logging;

namespace Cluster.Service.Commands;

/// <summary>Context of a command, created from the global options: configuration folder and log.</summary>
internal sealed class CommandContext
{
    private CommandContext(ConfigurationFolder folder, LogLevels levels, string logLevels, bool debug, IReadOnlyDictionary<string, string> environment)
    {
        Folder = folder;
        LogLevels = logLevels;
        Debug = debug;
        var output = LogOutput.FromEnvironment(name => environment.GetValueOrDefault(name), TimeProvider.System);
        Loggers = LoggerFactory.Create(logging => logging.SetMinimumLevel(LogLevel.Trace).AddProvider(new FacilityLoggerProvider(levels, output)));
    }

    public ConfigurationFolder Folder { get; }

    /// <summary>The value of <c>--loglevel</c>, for the services.</summary>
    public string LogLevels { get; }

    public bool Debug { get; }

    public ILoggerFactory Loggers { get; }

    public static CommandContext Get(Invocation invocation) => (CommandContext)invocation.State!;

    /// <summary>Reads the options; ends the program when a log level has a wrong shape.</summary>
    public static async Task<int?> CreateAsync(Invocation invocation, CancellationToken cancellationToken)
    {
        if (SecretText.IsMistakenForFolder(invocation.Text("config")))
        {
            await invocation.Error.PrintAsync("--config takes the directory of the peer, but was given a key or an invite\n");
            return 1;
        }

        var text = invocation.Text("loglevel");
        var debug = invocation.Boolean("debug");
        var environment = invocation.Channels.Environment;
        try
        {
            var goLog = environment.GetValueOrDefault("GOLOG_LOG_LEVEL") ?? environment.GetValueOrDefault("IPFS_LOGGING");
            var levels = Hosting.Logging.LogLevels.Parse(text, debug, goLog, line => invocation.Output.Write(line + "\n"));
            invocation.State = new CommandContext(new ConfigurationFolder(invocation.Text("config")), levels, text, debug, environment);
            return null;
        }
        catch (FormatException error)
        {
            await invocation.Error.PrintAsync(error.Message + "\n");
            return 1;
        }
    }

    /// <summary>Runs a command; prints errors to standard error and returns exit code 1 for them.</summary>
    public static Func<Invocation, CancellationToken, Task<int>> WithErrorHandling(Func<Invocation, CommandContext, CancellationToken, Task<int>> command) =>
        async (invocation, cancellationToken) =>
        {
            try
            {
                return await command(invocation, Get(invocation), cancellationToken);
            }
            catch (StartupException error)
            {
                await invocation.Output.FlushAsync(cancellationToken);
                await invocation.Error.PrintAsync(error.Message + "\n");
                if (StartupAdvice.Find(error, Get(invocation).Folder) is { } advice)
                    await invocation.NoteAsync(advice);
                return 1;
            }
        };
}
