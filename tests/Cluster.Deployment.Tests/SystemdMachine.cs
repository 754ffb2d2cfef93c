using Cluster.EndToEnd.Tests.Guides;

namespace Cluster.Deployment.Tests;

/// <summary>A container that runs systemd. It sees the files of this machine through an overlay, but not the repository.</summary>
internal static class SystemdMachine
{
    /// <summary>Starts the container with further options of <c>podman run</c>, and waits until it has booted.</summary>
    public static async Task StartAsync(Containers containers, string name, params string[] options)
    {
        string[] empty = ["/tmp", "/run", "/run/lock", RepositoryPaths.Root];

        // The sandbox of a unit needs the right to mount, which AppArmor's profile for containers denies. Root needs SYS_PTRACE to
        // see which program another user runs. A privileged container would also get the devices of this machine, and its systemd would
        // change the settings of the kernel.
        await containers.PodmanAsync(
        [
            "run", "-d", "--name", name, "--cap-add=SYS_ADMIN,SYS_PTRACE", "--security-opt=apparmor=unconfined", "--systemd=always",
            .. empty.Select(static folder => $"--tmpfs={folder}:notmpcopyup"), .. options,
            "--rootfs", "/:O", "/lib/systemd/systemd", "--unit=basic.target",
        ]);
        await containers.UntilAsync("running", "exec", name, "systemctl", "is-system-running");
    }

    /// <summary>Types a command of a guide into a terminal. Variables last until the user's next command.</summary>
    public static Task<(int ExitCode, string Output, string Error)> TypeAsync(
        Containers containers, string name, string user, string folder, string command) => Command.TryRunAsync(
        "podman",
        [
            "exec", $"--user={user}", $"--workdir={folder}", user == "root" ? "--env=HOME=/root" : $"--env=HOME=/home/{user}",
            "--env=LANG=C.UTF-8", "--env=SHELL=/bin/bash", name,
            "script", "-qec", Guide.KeepVariables($"/tmp/variables-{user}", $"stty cols 140; {command}"), "/dev/null",
        ],
        containers.Variables);

    /// <summary>Kills and removes the container. podman fails if systemd ends its shutdown just as the time for that runs out.</summary>
    public static Task RemoveAsync(Containers containers, string name) =>
        containers.PodmanAsync("rm", "--force", "--ignore", "--volumes", "-t", "0", name);
}
