using static Cluster.EndToEnd.Tests.Content.IpfsContent;

namespace Cluster.EndToEnd.Tests.Folders;

// The charge for versions that share blocks.
public sealed partial class FolderTests
{
    [NginxFact]
    public async Task A_user_pays_once_for_shared_blocks_however_the_versions_were_made()
    {
        const int Kept = 1_000_000;
        const int Daily = 100_000;
        var key = await peers.AddUserAsync("--max-bytes 10MB archivist");
        peers.Write("archive/kept", CreateFile(Kept));
        peers.Write("archive/daily", CreateFile(Daily));
        await AddAsync(key, "archive");
        await peers.RunAsync(key, "folder set --keep 100 archive");

        peers.Write("archive/daily", CreateFile(Daily));
        var second = await peers.RunAsync(key, "add -r -Q --name archive archive");
        await ExpectVersionsAsync(2);

        peers.Write("archive/daily", CreateFile(Daily));
        await peers.RunAsync(key, $"pin update --wait {second} {await RunAsync("add -r -Q archive")}");
        await ExpectVersionsAsync(3);

        peers.Write("daily", CreateFile(Daily));
        await peers.RunAsync(key, "folder put daily archive/");
        await peers.RunAsync(key, "folder forget archive@2");
        await peers.RunAsync(key, "folder forget archive@3");
        await ExpectVersionsAsync(2);

        Task ExpectVersionsAsync(int count) => peers.ExpectUsageAsync("archivist", Kept + (count * Daily), Kept + (count * Daily) + 10_000);
    }
}
