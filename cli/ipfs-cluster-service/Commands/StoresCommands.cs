using Cluster.CommandLine;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Hosting.Stores;

namespace Cluster.Service.Commands;

/// <summary>
/// The commands that change <c>stores.json</c>. They read no settings, because the operator's shell may lack the variables of the unit.
/// </summary>
internal static class StoresCommands
{
    private const string Replacing = "replacing a store";

    public static Command Create() => new("stores", "declare a disk of a stopped peer replaced")
    {
        DescribedByUsage = false,
        Subcommands =
        [
            new("replace", "accept an empty or another directory in place of a store")
            {
                Arguments = "<path>...",
                Description = """
                    A peer does not start while its pinset or its IPFS repository is missing or is
                    another one. If the data is gone for good, name its directory or the mount
                    point above it. The next start takes what it finds there, or creates an empty
                    store. Nothing is deleted, and a closed peer stays closed.

                      ipfs-cluster-service stores replace /mnt/disk2
                    """,
                Action = CommandContext.WithErrorHandling(ReplaceAsync),
            },
        ],
    };

    public static Command CreateOpenApis() => new("open-apis", "open the APIs of a stopped peer that has lost its keys")
    {
        Description = """
            A peer whose APIs were closed by keys stays closed when it loses its pinset.
            After this command, any client that reaches the APIs is an administrator until
            you create a key. It has no effect while the pinset or the cluster has keys.

              ipfs-cluster-service open-apis
            """,
        Arguments = " ",
        MaxArguments = 0,
        Action = CommandContext.WithErrorHandling(OpenAsync),
    };

    private static async Task<int> ReplaceAsync(Invocation invocation, CommandContext context, CancellationToken cancellationToken)
    {
        if (invocation.Arguments.Count == 0 || invocation.Arguments.Contains(""))
            throw new StartupException(Replacing, "name its directory, as the message of the failed start does");
        PeerOwner.Assume(context.Folder, invocation.Error.WriteLine);
        var file = new StoreRecordFile(context.Folder.Root);
        SortedSet<string> replaced = new(StringComparer.Ordinal);
        Change(file, Replacing, record => invocation.Arguments.Select(Path.GetFullPath).Aggregate(record, Replace));
        foreach (var path in replaced)
            await invocation.Output.PrintAsync($"declared replaced: {path}\n");
        return 0;

        StoreRecord Replace(StoreRecord record, string path)
        {
            var stores = record.Stores.Where(store => Matches(file.GetPath(store.Value), path)).ToList();
            if (stores.Count == 0)
            {
                var known = string.Join(", ", record.Stores.Values.Select(file.GetPath).DefaultIfEmpty("none"));
                throw new StartupException(Replacing, $"this peer has no store in {path}. Its stores are: {known}");
            }

            replaced.UnionWith(stores.Select(store => file.GetPath(store.Value)));
            return stores.Aggregate(record, (before, store) => before.WithStore(store.Key, store.Value with { IsReplaced = true }));
        }
    }

    private static bool Matches(string store, string path) => StoreLocation.IsWithin(store, path)
        || (new DirectoryInfo(store).LinkTarget is { } target
            && StoreLocation.IsWithin(Path.GetFullPath(target, Path.GetDirectoryName(store)!), path));

    private static async Task<int> OpenAsync(Invocation invocation, CommandContext context, CancellationToken cancellationToken)
    {
        PeerOwner.Assume(context.Folder, invocation.Error.WriteLine);
        Change(new(context.Folder.Root), "opening the APIs", static record => record with { IsClosed = false, AwaitsCluster = false });
        await invocation.Output.PrintAsync("From its next start, this peer requires keys only if its pinset or its cluster has some.\n");
        return 0;
    }

    private static void Change(StoreRecordFile file, string operation, Func<StoreRecord, StoreRecord> change)
    {
        if (!ConfigurationFolder.MayExist(file.Location))
            throw new StartupException(operation, $"there is no {file.Location}. Name the directory of the peer with --config");
        using var held = ExecutionLock.Acquire(file.Folder);
        InitCommand.Try(operation, file.Location, () => file.Update(change));
    }
}
