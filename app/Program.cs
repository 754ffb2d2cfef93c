// One executable holds all programs. Beside it lie links with their names: the name that it was started with tells which one is meant.
// Without such a name the first argument does.
const string containerEntrypoint = "container-entrypoint";
var programs = new SortedDictionary<string, Func<string[], Task<int>>>(StringComparer.Ordinal)
{
    ["cluster-connector"] = Cluster.Connector.Program.Main,
    ["cluster-consensus"] = Cluster.Consensus.Program.Main,
    ["cluster-gateway"] = Cluster.Gateway.Program.Main,
    ["cluster-monitor"] = Cluster.Monitor.Program.Main,
    ["cluster-tracker"] = Cluster.Tracker.Program.Main,
    // Only the image of a container starts this one: it has no link.
    [containerEntrypoint] = Cluster.Service.ContainerEntrypoint.StartAsync,
    ["ipfs-cluster-ctl"] = Cluster.Ctl.Program.Main,
    ["ipfs-cluster-follow"] = Cluster.Follow.Program.Main,
    ["ipfs-cluster-service"] = Cluster.Service.Program.Main,
};

Cluster.CommandLine.Platform.StandardStream.ReplaceConsoleWriters();
Cluster.Hosting.Release.Commit = BuildStamp.Commit;
try
{
    Cluster.Hosting.Configuration.SecretFiles.Load();
}
catch (Cluster.Hosting.StartupException error)
{
    await Console.Error.WriteLineAsync(error.Message);
    return 1;
}

// The runtime of a quick build knows the name of its assembly only.
var name = Path.GetFileName(File.ReadAllText("/proc/self/cmdline").Split('\0')[0]);
Cluster.Hosting.Lifetime.ProcessLimits.RaiseOpenFiles();
if (name is "ipfs-cluster-service" or "ipfs-cluster-follow" && Cluster.Hosting.Lifetime.ProcessLimits.FindWarning() is { } warning)
    await Console.Error.WriteLineAsync(warning);
if (programs.TryGetValue(name, out var program))
    return await program(args);
if (args.Length > 0 && programs.TryGetValue(args[0], out program))
    return await program(args[1..]);
await Console.Error.WriteLineAsync($"usage: {name} PROGRAM [ARGUMENTS], or start a link to it that has the name of a program: {string.Join(' ', programs.Keys.Where(static key => key != containerEntrypoint))}");
return 2;
