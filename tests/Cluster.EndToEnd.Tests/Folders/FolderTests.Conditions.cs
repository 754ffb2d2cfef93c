using System.Text;
using System.Text.Json.Nodes;
using static Cluster.EndToEnd.Tests.Content.IpfsContent;

namespace Cluster.EndToEnd.Tests.Folders;

// Changes that meet each other, changes that are repeated, and the folders of other parties.
public sealed partial class FolderTests
{
    [NginxFact]
    public async Task Each_of_several_concurrent_puts_of_one_name_is_in_a_version()
    {
        await AddAsync(peers.AdminKey, "contested");
        string[] texts = ["anna", "ben", "carl", "dora"];

        var answers = await Task.WhenAll(texts.Select(text => ChangeAsync("contested", Put("video", text))));
        var careful = await Task.WhenAll(texts.Select(text => ChangeAsync("contested", Put("new", text, "{'path':'new','free':true}"))));

        Assert.Equal(string.Concat(texts), await RunAsync($"cat {string.Join(' ', answers.Select(each => $"{each["cid"]}/video"))}"));
        var winner = Assert.Single(texts.Where((_, index) => careful[index]["cid"] is not null));
        Assert.Equal(winner, await RunAsync("cat contested/new"));
        Assert.Equal(3, careful.Count(answer => answer.ToJsonString().Contains("PATH_CONFLICT")));
    }

    [NginxFact]
    public async Task A_step_is_applied_only_if_its_paths_are_as_it_requires()
    {
        peers.Write("guarded/sub/file", [1]);
        await AddAsync(peers.AdminKey, "guarded");
        var seen = await HashAsync("guarded/sub/file");
        var isUnchanged = $"{{'path':'sub/file','cid':'{seen}'}},{{'path':'sub','directory':true}}";

        Assert.NotNull((await ChangeAsync("guarded", Put("sub/file", "second", isUnchanged)))["cid"]);
        var refusal = (await ChangeAsync("guarded", Put("sub/file", "third", isUnchanged))).ToJsonString();

        peers.Write("second", "second"u8.ToArray());
        Assert.Contains("PATH_CONFLICT", refusal);
        Assert.Contains(await HashAsync("second"), refusal);
        Assert.Contains("PATH_CONFLICT", $"{await ChangeAsync("guarded", Put("gone/a", "", "{'path':'gone','directory':true}"))}");
        Assert.Contains("INVALID_ARGUMENT", $"{await ChangeAsync("guarded", Put("a", "", "{'path':'a','free':false}"))}");
        peers.Write("bulky/sub/file", CreateFile(700_000));
        foreach (var command in (string[])["put -n second", "cp -n guarded/first", "mv -n guarded/first", "cp -n guarded@1/first"])
            await ExpectFailureAsync(peers.AdminKey, $"folder {command} guarded/sub/file", "\"sub/file\" is a file");
        await ExpectFailureAsync(peers.AdminKey, "folder put -n -r bulky/sub guarded/", "\"sub/file\" is a file");
        await peers.UntilAsync(async () => !(await RunAsync("pin ls")).Contains("files for a folder"));
        await ExpectFailureAsync(peers.AdminKey, "folder rollback --expect 1 guarded", "another newest version");
        await RunAsync("folder put -n second guarded/sub/");
        await RunAsync("folder rollback --expect 3 guarded");
        Assert.Equal("second", await RunAsync("cat guarded/sub/file"));
    }

    [NginxFact]
    public async Task A_call_that_is_repeated_with_its_id_is_made_once()
    {
        await AddAsync(peers.AdminKey, "again");
        const string Rename = "{'move':{'from':'first','to':'renamed'}}";
        const string Rollback = "{'folder':'again','requestId':'three','expectedHeads':['3']}";

        var both = await Task.WhenAll(Enumerable.Range(0, 2).Select(_ => ChangeAsync("again", Rename, "'requestId':'one'")));
        var expecting = await ChangeAsync("again", Put("a", "a"), "'requestId':'two','expectedVersion':'2'");
        var rolledBack = await PostAsync("folders:rollBack", Rollback);

        Assert.All(both, answer => Assert.Equal("2", (string?)answer["version"]?["number"]));
        Assert.Single(both, answer => (bool?)answer["repeated"] == true);
        ExpectRepetition(expecting, await ChangeAsync("again", Put("a", "a"), "'requestId':'two','expectedVersion':'2'"));
        ExpectRepetition(rolledBack, await PostAsync("folders:rollBack", Rollback));
        Assert.Equal("5", (string?)(await ChangeAsync("again", Put("b", "b"), "'requestId':'one'"))["version"]?["number"]);

        static void ExpectRepetition(JsonNode first, JsonNode second)
        {
            Assert.True((bool?)second["repeated"], $"{second}");
            Assert.Equal($"{first["version"]!["id"]} {first["base"]}", $"{second["version"]!["id"]} {second["base"]}");
        }
    }

    [NginxFact]
    public async Task A_copy_takes_its_source_from_an_old_version_or_another_folder()
    {
        var key = await peers.AddUserAsync("copier");
        peers.Write("papers/taxes/2025", "paid"u8.ToArray());
        peers.Write("inbox/taxes/2026", "due"u8.ToArray());
        await AddAsync(key, "papers");
        await AddAsync(key, "inbox");
        await peers.RunAsync(key, "folder rm -r papers/taxes");

        await peers.RunAsync(key, "folder cp papers@1/taxes papers/");
        await peers.RunAsync(key, "folder cp inbox/taxes papers");
        await peers.RunAsync(key, "folder cp inbox papers/old");

        Assert.Equal("paidduedue", await peers.RunAsync(key, "cat papers/taxes/2025 papers/taxes/2026 papers/old/taxes/2026"));
        await ExpectFailureAsync(key, "folder mv inbox/first papers/moved", "within one folder");
    }

    [NginxFact]
    public async Task An_administrator_and_a_reader_reach_the_folder_of_a_user()
    {
        var owner = await peers.AddUserAsync("alice");
        var reader = await peers.AddUserAsync("--role read carol");
        await AddAsync(owner, "project");
        var head = await peers.RunAsync(owner, "folder mkdir project/sub");
        var large = peers.Write("plans", CreateFile(700_000));
        peers.Write("memo", "memo"u8.ToArray());

        await ExpectFailureAsync(reader, "cat project/first", "--owner alice");
        Assert.Contains("separate pin", await RunAsync($"folder mkdir {head}/fork"));
        await RunAsync("folder put --owner alice memo project/sub");
        var root = await RunAsync("folder put --owner alice plans project/");

        Assert.Equal("memo", await peers.RunAsync(owner, "cat project/sub/memo"));
        Assert.Equal("memo", await peers.RunAsync(reader, "cat --owner alice project/sub/memo"));
        Assert.Equal("added   plans", await peers.RunAsync(reader, "folder diff --owner alice project"));
        Assert.Equal(2, (await peers.RunAsync(reader, "folder ls --owner alice")).Split('\n').Length);
        Assert.InRange(await peers.CountCopiesAsync($"{root}/plans", large), 2, 3);
        await peers.UntilAsync(async () => !(await RunAsync("pin ls")).Contains("files for a folder"));
        await ExpectFailureAsync(reader, "folder rm --owner alice project/plans", "role");
        var stranger = await peers.AddUserAsync("mallory");
        Assert.Contains("FORBIDDEN", $"{await PostAsync("folders:change", "{'folder':'project','owner':'alice'}", stranger)}");
    }

    private static string Put(string path, string text, string conditions = "") =>
        $"{{'put':{{'path':'{path}','data':'{Convert.ToBase64String(Encoding.UTF8.GetBytes(text))}'}},'conditions':[{conditions}]}}";

    private Task<JsonNode> ChangeAsync(string folder, string step, string fields = "'message':''") =>
        PostAsync("folders:change", $"{{'folder':'{folder}','steps':[{step}],{fields}}}");

    /// <summary>Sends JSON that has single quotes, and returns the answer or the error.</summary>
    private async Task<JsonNode> PostAsync(string route, string json, string? key = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"api/v1/{route}");
        request.Content = new StringContent(json.Replace('\'', '"'), Encoding.UTF8, "application/json");
        request.Headers.Authorization = new("Bearer", key ?? peers.AdminKey);
        using var response = await peers.Cluster.Peer.Http.SendAsync(request);
        return JsonNode.Parse(await response.Content.ReadAsStringAsync())!;
    }
}
