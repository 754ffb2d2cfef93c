using System.Text;
using Cluster.CommandLine;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.Takeover;
using Cluster.RestClient;
using Cluster.Storage;
using Ipld;

namespace Cluster.Follow.Commands;

/// <summary><c>list</c>: the pinset with the status of each pin, or as stored on disk if the peer is stopped.</summary>
internal static class ListCommand
{
    /// <summary>Deadline of the whole list.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromMinutes(10);

    public static async Task<int> RunAsync(Invocation invocation, Follower follower, CancellationToken cancellationToken)
    {
        if (!follower.IsInitialized)
            return await InfoCommand.NotInitializedAsync(invocation, follower);
        try
        {
            var client = await follower.CreateClientAsync(RequestTimeout, cancellationToken);
            await foreach (var pin in client.StatusAllAsync(TrackerStatus.Undefined, local: true, cancellationToken))
            {
                foreach (var (_, status) in pin.PeerMap ?? [])
                    await PrintAsync(invocation, status.Status.ToText(), pin.Cid, pin.Name, status.Error);
            }

            return 0;
        }
        catch (ClusterApiException error) when (error.Error.Code != 0)
        {
            return await invocation.FailAsync($"{error.Message}\nThe Peer API seems to be running but returned with code {error.Error.Code}");
        }
        catch (Exception error) when (error is ClusterApiException or InvalidRequestException)
        {
            // The peer is not running.
            await PrintStoredAsync(invocation, follower, cancellationToken);
            return 0;
        }
    }

    private static async Task PrintStoredAsync(Invocation invocation, Follower follower, CancellationToken cancellationToken)
    {
        var folder = DatabaseFolder.Get(follower.Folder.Root, follower.LoadDefaults(), PinStore.FolderName);
        if (!Directory.Exists(folder))
        {
            if (StateTakeover.FindFolder(follower.LoadDefaults()) is { } old)
                await invocation.Error.PrintAsync($"The pinset in {old} is of v1.1.6. \"run\" takes it over.\n");
            return;
        }

        try
        {
            // Read-only access takes no lock, so a peer can start at the same time.
            using var database = Database.Open(folder, new DatabaseOptions { Format = PinStore.Format, ReadOnly = true });
            using var snapshot = PinStore.Open(database).CreateSnapshot();
            using var pins = snapshot.List();
            while (pins.MoveNext())
            {
                cancellationToken.ThrowIfCancellationRequested();
                var pin = pins.Current;
                await PrintAsync(invocation, "offline", pin.Cid, pin.Options.Name, error: "");
            }
        }
        catch (StorageException error)
        {
            throw new StartupException("error obtaining the pinset", error.Message, error);
        }
    }

    private static Task PrintAsync(Invocation invocation, string status, Cid cid, string name, string error) =>
        invocation.Output.WriteAsync(TerminalText.Escape($"{status,-20} {cid} {name}{(error.Length > 0 ? $" ({error})" : "")}") + "\n");
}
