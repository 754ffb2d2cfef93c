using System.Diagnostics;
using Cluster.Hosting.Configuration;
using Cluster.Hosting.Logging;
using Cluster.Model.Configuration;
using Libp2p;

namespace Cluster.Hosting.Tests;

/// <summary>File systems, mounts and ports as deployments have them.</summary>
public sealed class MachineTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("machine-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_log_file_keeps_the_lines_of_all_writers_and_restarts_when_emptied()
    {
        var path = Path.Combine(_folder, "log");
        using FileStream first = LogFile.Open(path), second = LogFile.Open(path);
        first.Write("one\n"u8);
        second.Write("two\n"u8);
        Assert.Equal("one\ntwo\n", File.ReadAllText(path));

        File.WriteAllText(path, "");
        first.Write("three\n"u8);
        Assert.Equal("three\n", File.ReadAllText(path));
    }

    [Fact]
    public void Sockets_that_the_folder_cannot_hold_are_found_in_a_temporary_one()
    {
        string sockets;
        using (SocketFolderLease.Acquire(_folder, folder => folder.StartsWith(_folder) ? "not supported" : null))
        {
            sockets = new ServiceEndpoints(_folder, static _ => null).SocketFolder;
            Assert.DoesNotContain(_folder, sockets);
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute, File.GetUnixFileMode(sockets));
        }

        Assert.False(Directory.Exists(sockets));
        Assert.Empty(Directory.GetFileSystemEntries(_folder));
    }

    [Fact]
    public void Without_any_place_for_sockets_the_error_names_the_folder() =>
        Assert.Contains(_folder, Assert.Throws<StartupException>(() => SocketFolderLease.Acquire(_folder, static _ => "no")).Message);

    [MountFact]
    public void A_file_that_is_mounted_on_its_own_is_overwritten()
    {
        using var disk = SmallDisk.Mount(1 << 20);
        var (outside, inside) = (Path.Combine(_folder, "outside"), Path.Combine(disk.Folder, "peerstore"));
        File.WriteAllText(outside, "a longer text");
        File.WriteAllText(inside, "");
        using var mount = Process.Start("mount", ["--bind", outside, inside]);
        mount.WaitForExit();

        ConfigurationFolder.WritePublic(inside, "new");

        Assert.Equal("new", File.ReadAllText(outside));
        Assert.Single(Directory.GetFiles(disk.Folder));
    }

    [Theory]
    [InlineData("/ip4/0.0.0.0/tcp/9096", "/ip4/127.0.0.1/tcp/9096", true)]
    [InlineData("/ip4/127.0.0.1/tcp/9096", "/ip4/0.0.0.0/tcp/9096", true)]
    [InlineData("/ip4/127.0.0.1/tcp/9096", "/ip4/127.0.0.2/tcp/9096", false)]
    [InlineData("/ip4/0.0.0.0/tcp/9096", "/ip4/0.0.0.0/tcp/9196", false)]
    [InlineData("/ip4/0.0.0.0/tcp/0", "/ip4/0.0.0.0/tcp/0", false)]
    public void An_API_leaves_the_port_of_the_cluster_to_the_cluster(string ofCluster, string ofApi, bool isConflict)
    {
        var cluster = new ClusterSection { ListenAddresses = [Multiaddr.Parse(ofCluster)] };
        var api = new RestApiSection { Libp2pListenAddresses = [Multiaddr.Parse(ofApi)] };

        Assert.Equal(isConflict, ClusterPort.FindConflict(api, cluster) is not null);
        Assert.Equal(isConflict ? 0 : 1, ClusterPort.GetFreeAddresses(api, cluster).Count);
    }
}
