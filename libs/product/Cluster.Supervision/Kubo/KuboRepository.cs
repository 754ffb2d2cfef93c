using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Hosting.Stores;
using Cluster.Model;
using Cluster.Model.Configuration;
using DurableFiles;

namespace Cluster.Supervision;

/// <summary>The files of the Kubo that a peer runs.</summary>
public sealed class KuboRepository(ClusterConfiguration peer)
{
    private const string Reading = "reading the IPFS repository";
    private const string KeyFormat = "/key/swarm/psk/1.0.0/";
    private const string KeyEncoding = "/base16/";

    public string Root { get; } = Path.GetFullPath(peer.Kubo.Folder, peer.Folder);

    public bool Exists => File.Exists(ConfigurationPath) && !File.Exists(UnfinishedPath);

    /// <summary>The free space for blocks, whose directory may be a link to another disk or a mount point.</summary>
    public long FreeBytes => new DriveInfo(
        Path.Combine(Root, ReadConfiguration().Datastores.BlocksPath ?? "") is var blocks && Directory.Exists(blocks) ? blocks : Root)
        .AvailableFreeSpace;

    /// <summary>The directory of the blocks if each is a file of its own; null if they are in a database.</summary>
    public string? FlatBlocksPath =>
        ReadConfiguration().Datastores is { BlocksPath: { } path, BlocksSharding: not null } ? Path.GetFullPath(path, Root) : null;

    /// <summary>Returns the size of the disk that has a directory.</summary>
    public Func<string, long> MeasureDisk { get; init; } = static folder => new DriveInfo(folder).TotalSize;

    private string SpecPath => Path.Combine(Root, "datastore_spec");

    private string ConfigurationPath => Path.Combine(Root, "config");

    private string KeyPath => Path.Combine(Root, "swarm.key");

    // An interrupted creation must not pass for a repository, which would lack its network and its key.
    private string UnfinishedPath => Path.Combine(Root, "unfinished");

    public async Task CreateAsync(string binary, string network, byte[] swarmKey, CancellationToken cancellationToken)
    {
        ConfigurationFolder.Create(Root);
        ConfigurationFolder.WriteSecret(UnfinishedPath, "");
        File.Delete(ConfigurationPath);

        // A power cut during an earlier attempt can have emptied these files, and Kubo would not write them again.
        foreach (var name in (string[])["datastore_spec", "blocks/SHARDING"])
        {
            if (new FileInfo(Path.Combine(Root, name)) is { Exists: true, Length: 0 } emptied)
                emptied.Delete();
        }

        // Kubo refuses a store whose rule is not the configured one, so the blocks of a surviving disk decide.
        var blocks = Path.Combine(Root, "blocks");
        var sharding = FlatSharding.Read(blocks) ?? (VolumeEntries.ListData(blocks).Any() && ReadSpec()?.BlocksSharding is { } earlier
            ? earlier
            : FlatSharding.Choose(MeasureDisk(Directory.Exists(blocks) ? blocks : Root)));
        PrepareNewDisk("blocks", sharding);
        WriteSpec(sharding);

        // The profile "test" turns off everything that looks for other machines.
        var profile = network == IpfsNetworks.Public ? "server" : "test";
        await InitializeAsync(binary, profile, sharding, cancellationToken);
        var configuration = ReadConfiguration();
        configuration.Initialize(network, FreeBytes, ReadStoredBytes());
        if (network == IpfsNetworks.Public)
            configuration.AdmitMembers(AddressFilters.FromMachine());
        Write(configuration);
        if (network == IpfsNetworks.Private && !File.Exists(KeyPath))
            ConfigurationFolder.WriteSecret(KeyPath, $"{KeyFormat}\n{KeyEncoding}\n{Convert.ToHexStringLower(swarmKey)}\n");
        Flush();
        File.Delete(UnfinishedPath);
        DirectorySync.Flush(Root);
    }

    /// <summary>Moves the repository to the public network. Its key goes last, so an interruption leaves it private.</summary>
    public async Task MakePublicAsync(string binary, CancellationToken cancellationToken)
    {
        var draft = DeleteDraft();
        await RunAsync("preparing the public network", binary, ["--repo-dir", draft, "init", "--profile=server"], cancellationToken);
        var configuration = ReadConfiguration();
        configuration.CopyNetwork(Read(Path.Combine(draft, "config"), static text => new KuboConfiguration(JsonNode.Parse(text))));
        configuration.AdmitMembers(AddressFilters.FromMachine());
        DeleteDraft();
        Write(configuration);
        if (File.Exists(KeyPath))
            File.Move(KeyPath, KeyPath + ".former", overwrite: true);
        DirectorySync.Flush(Root);
    }

    /// <summary>
    /// Converts the repository if Kubo is newer than it, and undoes what that adds to a repository outside the public network. Kubo could
    /// convert it at its start, but would then run with the result at once.
    /// </summary>
    public async Task UpgradeAsync(string binary, Action<string> notify, CancellationToken cancellationToken)
    {
        const string Operation = "converting the IPFS repository";
        var stored = Read(Path.Combine(Root, "version"), ParseVersion);
        var needed = ParseVersion(await RunAsync(Operation, binary, ["version", "--repo"], cancellationToken));
        if (stored < needed)
        {
            notify(string.Create(CultureInfo.InvariantCulture, $"converting the IPFS repository from version {stored} to {needed}"));
            await RunAsync(Operation, binary, ["repo", "migrate"], cancellationToken);
            Flush();
        }

        if (ReadNetwork() == IpfsNetworks.Public)
            return;
        var configuration = ReadConfiguration();
        configuration.RemovePublicNodes();
        Write(configuration);

        // Kubo names an unreadable version itself when it starts.
        static int? ParseVersion(string text) => int.TryParse(text, CultureInfo.InvariantCulture, out var version) ? version : null;
    }

    /// <summary>Has Kubo create the datastores that are empty. It does so whenever a command opens the repository.</summary>
    public async Task CreateDatastoresAsync(string binary, CancellationToken cancellationToken)
    {
        if (ReadConfiguration().Datastores is { BlocksPath: { } path, BlocksSharding: { } sharding })
        {
            var folder = Directory.CreateDirectory(Path.Combine(Root, path)).FullName;
            PrepareNewDisk(path, sharding == FlatSharding.Default ? FlatSharding.Choose(MeasureDisk(folder)) : sharding);
            FollowSharding();
        }

        // Commands go to the address in this file, which a killed Kubo leaves behind.
        File.Delete(Path.Combine(Root, "api"));
        await RunAsync("creating the datastores of the IPFS repository", binary, ["repo", "stat", "--size-only"], cancellationToken);
        Flush();
    }

    /// <summary>Configures the rule in <c>blocks/SHARDING</c>, because the disk may be new, or an old one that is back.</summary>
    public void FollowSharding()
    {
        if (FlatBlocksPath is not { } path || FlatSharding.Read(path) is not { } sharding)
            return;
        var configuration = ReadConfiguration();
        configuration.Datastores.BlocksSharding = sharding;
        Write(configuration);
        WriteSpec(sharding);
    }

    /// <summary>Returns whether a Kubo has the repository open.</summary>
    public bool IsLocked()
    {
        var path = Path.Combine(Root, "repo.lock");
        if (!OperatingSystem.IsLinux() || !File.Exists(path))
            return false;
        try
        {
            using var file = File.Open(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
            file.Lock(0, 1);
            return false;
        }
        catch (IOException)
        {
            return true;
        }
    }

    public KuboConfiguration ReadConfiguration() => Read(ConfigurationPath, static text =>
        new KuboConfiguration(JsonNode.Parse(text, documentOptions: new() { AllowDuplicateProperties = false })));

    public void Write(KuboConfiguration configuration)
    {
        // An unchanged start must also work on a full disk.
        var text = configuration.ToString();
        if (text != ReadConfiguration().ToString())
            ConfigurationFolder.WriteSecret(ConfigurationPath, text);
    }

    public string ReadNetwork() =>
        File.Exists(KeyPath) ? IpfsNetworks.Private
        : ReadConfiguration().IsLocal ? IpfsNetworks.Local
        : IpfsNetworks.Public;

    /// <summary>Returns the key of a private network; empty for the others.</summary>
    public byte[] ReadSwarmKey() => !File.Exists(KeyPath) ? [] : Read(KeyPath, static text =>
        text.Split(['\r', '\n', ' '], StringSplitOptions.RemoveEmptyEntries) is [KeyFormat, KeyEncoding, { Length: 64 } key]
            ? Convert.FromHexString(key)
            : throw new FormatException($"expected the lines {KeyFormat}, {KeyEncoding} and 64 hexadecimal digits"));

    private static T Read<T>(string path, Func<string, T> parse)
    {
        try
        {
            return parse(TextFileDecoder.Decode(File.ReadAllBytes(path)));
        }
        catch (Exception error) when (error is JsonException or FormatException)
        {
            throw new StartupException(Reading, $"{path}: {error.Message}", error);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new StartupException(Reading, ConfigurationFile.Reason(path, error), error);
        }
    }

    /// <summary>Runs <c>ipfs init</c>. It takes another rule only within a whole configuration, which a first run has to make.</summary>
    private async Task InitializeAsync(string binary, string profile, string sharding, CancellationToken cancellationToken)
    {
        const string Operation = "creating the IPFS repository";
        var draft = DeleteDraft();
        if (sharding == FlatSharding.Default)
        {
            await RunAsync(Operation, binary, ["init", $"--profile={profile}"], cancellationToken);
            return;
        }

        await RunAsync(Operation, binary, ["--repo-dir", draft, "init", $"--profile={profile}"], cancellationToken);
        var path = Path.Combine(draft, "config");
        var configuration = Read(path, static text => new KuboConfiguration(JsonNode.Parse(text)));
        configuration.Datastores.BlocksSharding = sharding;
        ConfigurationFolder.WriteSecret(path, configuration.ToString());
        await RunAsync(Operation, binary, ["init", path], cancellationToken);
        Directory.Delete(draft, recursive: true);
    }

    /// <returns>The directory for a repository that only supplies a configuration.</returns>
    private string DeleteDraft()
    {
        var draft = Path.Combine(Root, "draft");
        if (Directory.Exists(draft))
            Directory.Delete(draft, recursive: true);
        return draft;
    }

    private DatastoreSpec? ReadSpec() => File.Exists(SpecPath) ? new(Read(SpecPath, static text => JsonNode.Parse(text))) : null;

    /// <summary>Changes the rule in Kubo's record of its datastores. Kubo compares that as text, so the rest stays as it is.</summary>
    private void WriteSpec(string sharding)
    {
        if (ReadSpec()?.BlocksSharding is { } former && former != sharding)
            ConfigurationFolder.WriteSecret(SpecPath, File.ReadAllText(SpecPath).Replace(former, sharding, StringComparison.Ordinal));
    }

    /// <summary>Reads Kubo's count of the bytes in <c>blocks/</c>. It writes that file whenever it has opened the directory.</summary>
    private long ReadStoredBytes() => Path.Combine(Root, "blocks", "diskUsage.cache") is var path && File.Exists(path)
        ? Read(path, static text =>
            (JsonNode.Parse(text) as JsonObject)?["diskUsage"] is JsonValue used && used.TryGetValue(out long size) && size > 0
                ? size
                : 0)
        : 0;

    /// <summary>Begins a flatfs store on a disk that has only entries such as <c>lost+found</c>, which Kubo would reject.</summary>
    private void PrepareNewDisk(string path, string sharding)
    {
        var folder = Path.Combine(Root, path);
        if (!Directory.Exists(folder) || VolumeEntries.ListData(folder).Any())
            return;

        // Kubo must be able to list every directory among its blocks, and this one belongs to root. fsck creates it again when needed.
        if (!Environment.IsPrivilegedProcess && new DirectoryInfo(Path.Combine(folder, "lost+found")) is { Exists: true } found)
            found.Delete(recursive: false);
        ConfigurationFolder.WritePublic(Path.Combine(folder, "SHARDING"), sharding + "\n");
    }

    /// <summary>Waits until the repository is on its disks. Kubo's commands do not sync the files without which it cannot start.</summary>
    private void Flush()
    {
        var datastores = ReadConfiguration().Datastores.Paths.Select(path => Path.Combine(Root, path));
        foreach (var folder in datastores.Where(Directory.Exists).Append(Root))
            DirectorySync.FlushFileSystem(folder);
    }

    /// <returns>The standard output of the command.</returns>
    private async Task<string> RunAsync(string operation, string binary, string[] arguments, CancellationToken cancellationToken)
    {
        var start = new ProcessStartInfo(binary, arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        start.Environment["IPFS_PATH"] = Root;
        using var process = Process.Start(start)!;
        await using var killing = cancellationToken.Register(process.Kill);
        var output = await Task.WhenAll(
            process.StandardError.ReadToEndAsync(cancellationToken), process.StandardOutput.ReadToEndAsync(cancellationToken));
        await process.WaitForExitAsync(cancellationToken);
        return process.ExitCode == 0
            ? output[1]
            : throw new StartupException(operation, $"{binary} exited with code {process.ExitCode}: {output[0].Trim()}");
    }
}
