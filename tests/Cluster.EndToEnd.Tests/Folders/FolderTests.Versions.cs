using System.Text.Json.Nodes;
using static Cluster.EndToEnd.Tests.Content.IpfsContent;

namespace Cluster.EndToEnd.Tests.Folders;

// Names, listings, and the commands for versions.
public sealed partial class FolderTests
{
    [NginxFact]
    public async Task Names_work_wherever_content_is_read()
    {
        var key = await peers.AddUserAsync("reader");
        peers.Write("named/Cafe\u0301/menu.txt", "soup"u8.ToArray());
        var first = await AddAsync(key, "named");
        peers.Write("salad", "salad"u8.ToArray());
        var second = await peers.RunAsync(key, "folder put salad named/Cafe\u0301/menu.txt");

        Assert.Equal("saladsoup", await peers.RunAsync(key, "cat named/Cafe\u0301/menu.txt named@1/Cafe\u0301/menu.txt"));
        Assert.Equal(await peers.RunAsync(key, $"ls {second}"), await peers.RunAsync(key, "ls named"));
        Assert.StartsWith(first, await peers.RunAsync(key, "status named@1"));
        Assert.Contains("first", await peers.RunAsync(key, "link named/first"));
        Directory.CreateDirectory(Path.Combine(peers.Folder, "saved"));
        await peers.RunAsync(key, "get -o saved named@1");
        Assert.Equal("soup", await File.ReadAllTextAsync(Path.Combine(peers.Folder, "saved/named/Cafe\u0301/menu.txt")));
        Assert.Equal("soup", await GetAsync(key, "content/named@1?path=Cafe%CC%81/menu.txt"));
        Assert.Contains("menu.txt", await GetAsync(key, "content/named/entries?recursive=true&filter=MENU"));

        await ExpectFailureAsync(key, "cat named/Caf\u00e9/menu.txt", "Unicode normalization");
        await ExpectFailureAsync(key, "cat named/FIRST", "it has \"first\", which differs only in case");
        await ExpectFailureAsync(peers.AdminKey, "ls named", "is not a CID");
        await peers.RunAsync(key, $"pin rm {second}");
        await ExpectFailureAsync(key, "cat named/first", "folder rollback");
        Assert.Equal(first, await peers.RunAsync(key, "folder rollback named"));
    }

    [NginxFact]
    public async Task The_pages_of_a_search_stay_with_their_version()
    {
        foreach (var path in (string[])["a/1.jpg", "a/2.txt", "a/b/3.JPG", "c.jpg"])
            peers.Write($"paged/{path}", [1]);
        await AddAsync(peers.AdminKey, "paged", copies: 1);

        var page = (await RunAsync("ls -r --search *.jpg --limit 2 paged")).Split('\n');
        await RunAsync("folder rm paged/c.jpg");

        var token = Assert.Single(page, line => line.Contains("--page-token")).Split(' ')[^1];
        Assert.Equal(["a/1.jpg", "a/b/3.JPG"], page.Where(line => line.StartsWith("Qm")).Select(line => line.Split(' ')[2]));
        foreach (var member in peers.Cluster.Members)
        {
            var rest = await peers.RunAsync(peers.AdminKey, $"ls -r --search *.jpg --page-token {token} paged", member.Peer.RestPort);
            Assert.Matches(@"^Qm\w+ 1 c.jpg$", rest);
        }

        await ExpectFailureAsync(peers.AdminKey, "ls --page-token wrong paged", "page_token");
        await ExpectFailureAsync(await peers.AddUserAsync("stranger"), $"ls --page-token {token} paged", "is not a CID");
    }

    [NginxFact]
    public async Task Entries_are_moved_and_versions_are_compared_restored_and_limited()
    {
        peers.Write("tidy/in/a", [1]);
        var first = await AddAsync(peers.AdminKey, "tidy");
        await RunAsync("folder mkdir -m shelves tidy/out/empty");
        await RunAsync("folder mv tidy/in/a tidy/out");
        await RunAsync("folder mv tidy/in tidy/was");
        var root = await RunAsync("folder cp tidy/out/a tidy/b");

        peers.Write("expected/out/a", peers.Write("expected/b", [1]));
        File.Copy(Path.Combine(peers.Folder, "tidy/first"), Path.Combine(peers.Folder, "expected/first"));
        Directory.CreateDirectory(Path.Combine(peers.Folder, "expected/was"));
        Directory.CreateDirectory(Path.Combine(peers.Folder, "expected/out/empty"));
        Assert.Equal(await HashAsync("expected"), root);
        Assert.Equal("added   b", await RunAsync("folder diff tidy"));
        Assert.Equal("added   b\nremoved in/\nadded   out/\nadded   was/", await RunAsync("folder diff tidy@1 tidy"));
        Assert.Matches(@"\n2 +\w{16} +pinned .* root +\d+ k?B +shelves\n", await RunAsync("folder versions tidy"));
        await ExpectFailureAsync(peers.AdminKey, "folder rm tidy@4/first", "version");

        Assert.Equal(first, await RunAsync("folder rollback --to 1 tidy"));
        await ExpectFailureAsync(peers.AdminKey, $"pin rm {first}", "also the newest version");
        Assert.Contains("Would unpin 4 versions", await RunAsync("folder set --keep 2 --keep-age 2w --dry-run tidy"));
        Assert.Contains("Unpinned 4 versions", await RunAsync("folder set --keep 2 tidy"));
        var versions = JsonNode.Parse(await RunAsync("--enc json folder versions tidy"))!["versions"]!.AsArray();
        Assert.Equal([true, true, false, false, false, true], versions.Select(version => (bool?)version!["pinned"] == true));
        Assert.Matches($@"\ntidy +6 +{first} +\S+ +2\b", await RunAsync("folder ls"));
        Assert.Matches(@"\n5 +\w{16} +kept ", await RunAsync("folder versions tidy"));
        Assert.Equal("Version 5 is not marked as kept.", await RunAsync("folder keep --clear tidy@5"));
        Assert.Equal("Version 5 has ended.", await RunAsync("folder forget tidy@5"));
        await ExpectFailureAsync(peers.AdminKey, "ls tidy@5", "no longer pinned");
    }

    [NginxFact]
    public async Task A_purge_frees_a_file_and_keeps_the_versions_without_it()
    {
        var first = await AddAsync(peers.AdminKey, "private");
        var secret = peers.Write("secret", CreateFile(1000));
        await RunAsync("folder put secret private/");
        await RunAsync("folder mkdir private/later");
        var file = await HashAsync("secret");

        Assert.Matches(@"\n3 .*\n2 [^\n]*$", await RunAsync("folder purge --dry-run private/secret"));
        Assert.InRange(await peers.CountCopiesAsync(file, secret), 2, 3);
        var (code, output) = await peers.TryRunAsync(peers.AdminKey, "folder purge private/secret");

        // A holder may still need the old head for its copy of the new one, and the command must then not report success.
        Assert.Contains("Versions removed: 2", output);
        Assert.Equal(output.Contains("may not delete the content yet") ? 1 : 0, code);
        await peers.UntilAsync(async () => await peers.CountCopiesAsync(file, secret) == 0);
        Assert.DoesNotContain("secret", await RunAsync("--enc json folder versions private"));
        Assert.Contains("later/", await RunAsync("ls private"));
        Assert.StartsWith(first, await RunAsync("status private@1"));
    }

    [NginxFact]
    public async Task A_purge_discards_the_uploads_that_have_the_file_and_no_others()
    {
        await AddAsync(peers.AdminKey, "uploaded");
        peers.Write("passport", CreateFile(1001));
        peers.Write("holiday", CreateFile(1002));
        await RunAsync("folder put passport uploaded/");
        var stale = await UploadAsync("passport");
        var other = await UploadAsync("holiday");

        var (_, output) = await peers.TryRunAsync(peers.AdminKey, "folder purge uploaded/passport");

        Assert.Contains($"{stale} is an unfinished upload", output);
        await peers.UntilAsync(async () => !(await RunAsync("pin ls")).Contains(stale));
        Assert.Contains(other, await RunAsync("pin ls"));

        // Other tests of this cluster expect that no upload is left.
        await RunAsync($"pin rm {other}");

        async Task<string> UploadAsync(string file)
        {
            await using var content = File.OpenRead(Path.Combine(peers.Folder, file));
            using var form = new MultipartFormDataContent { { new StreamContent(content), "file", file } };
            var query = $"wrap-with-directory=true&name={Uri.EscapeDataString(Model.FolderUploads.PinName)}";
            using var request = new HttpRequestMessage(HttpMethod.Post, $"add?{query}") { Content = form };
            request.Headers.Authorization = new("Bearer", peers.AdminKey);
            using var response = await peers.Cluster.Peer.Http.SendAsync(request);
            return (string)JsonNode.Parse((await response.Content.ReadAsStringAsync()).Trim().Split('\n')[^1])!["cid"]!;
        }
    }

    [NginxFact]
    public async Task A_purge_finds_a_file_that_an_add_has_renamed()
    {
        var secret = peers.Write("renaming/old/name", CreateFile(1000));
        var first = await AddAsync(peers.AdminKey, "renaming");
        await RunAsync("folder mkdir -p renaming/later");
        Directory.Delete(Path.Combine(peers.Folder, "renaming/old"), recursive: true);
        peers.Write("renaming/new", secret);
        await AddAsync(peers.AdminKey, "renaming");

        Assert.Contains(first, await RunAsync("folder purge --dry-run renaming/new"));
    }

    [NginxFact]
    public async Task An_administrator_purges_and_merges_the_folder_of_a_user_whose_quota_is_full()
    {
        var key = await peers.AddUserAsync("--max-pins 2 owner");
        var stranger = await peers.AddUserAsync("neighbour");
        await AddAsync(key, "owned");
        await peers.RunAsync(key, "folder cp -r owned/first owned/second");
        await ExpectFailureAsync(stranger, "folder purge --owner owner owned/first", "only its own folders");
        await ExpectFailureAsync(stranger, "folder merge --owner owner owned", "only its own folders");

        var (_, output) = await peers.TryRunAsync(peers.AdminKey, "folder purge --owner owner owned/first owned/second");

        Assert.Contains("Versions removed: 2", output);
        Assert.DoesNotContain("only an administrator", output);
        Assert.Matches(@"\n3 +\w{16} +head .* root\b", await peers.RunAsync(key, "folder versions owned"));
        Assert.Contains("nothing to merge", await RunAsync("folder merge --owner owner owned"));
    }

    [NginxFact]
    public async Task Large_files_are_uploaded_first_and_leave_no_other_pin()
    {
        var key = await peers.AddUserAsync("filmer");
        peers.Write("films/sub/kept", [1]);
        await AddAsync(key, "films", "--profile unixfs-v1-2025");
        var film = peers.Write("film", peers.Write("films/sub/film", peers.Write("films/renamed", CreateFile(3_000_000))));
        peers.Write("more-films/deep/film", peers.Write("films/sub/deep/film", film));

        await peers.RunAsync(key, "folder put --unpin --profile unixfs-v1-2025 film films/sub");
        await peers.RunAsync(key, "folder put --unpin --profile unixfs-v1-2025 film films/renamed");
        await ExpectFailureAsync(key, "folder put --profile unixfs-v1-2025 film films/first/film", "is a file");
        var root = await peers.RunAsync(key, "folder put -r --unpin --profile unixfs-v1-2025 more-films/. films/sub");

        Assert.Equal(await HashAsync("--profile unixfs-v1-2025 films"), root);
        await peers.UntilAsync(async () => (await peers.RunAsync(key, "pin ls")).Split('\n') is [var only] && only.StartsWith(root));
        Assert.InRange(await peers.CountCopiesAsync($"{root}/sub/deep/film", film), 2, 3);
    }

    private async Task<string> GetAsync(string key, string route)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"api/v1/{route}");
        request.Headers.Authorization = new("Bearer", key);
        using var response = await peers.Cluster.Peer.Http.SendAsync(request);
        return await response.Content.ReadAsStringAsync();
    }
}
