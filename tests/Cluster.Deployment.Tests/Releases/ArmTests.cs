namespace Cluster.Deployment.Tests.Releases;

/// <summary>The files of a release for arm64, under QEMU. That checks their code and libraries, but not ARM's memory ordering.</summary>
[Trait("Category", "Long")]
[Collection(nameof(Containers))]
public sealed class ArmTests(Containers containers)
{
    /// <summary>
    /// Unpacks the image as the system on which the other forms run. Its C library is Debian's, and QEMU finds no other one for ARM, so a
    /// library that the image lacks fails the test.
    /// </summary>
    private const string UnpackImage = """
        set -e
        mkdir image system
        tar -xzf /release/cluster-micro-*-image-arm64.tar.gz -C image
        test "$(jq -r .architecture "image/$(jq -r '.[0].Config' image/manifest.json)")" = arm64
        for layer in $(jq -r '.[0].Layers[]' image/manifest.json); do tar -xf "image/$layer" -C system; done
        """;

    private const string Qemu = "qemu-aarch64 -L /home/user/system";

    [ContainerFact]
    public async Task The_package_and_the_image_hold_programs_that_run_on_ARM()
    {
        await using var machines = new ReleaseFixture(containers);
        await machines.StartAsync("pi");
        await machines.RunAsUserAsync("pi", UnpackImage + "\ndpkg-deb -x /release/cluster-micro_*_arm64.deb package");

        Assert.Equal("arm64\n", await machines.RunAsync("pi", "dpkg-deb -f cluster-micro_*_arm64.deb Architecture"));
        Assert.Equal("ok\n", await machines.RunAsUserAsync("pi", $"{Qemu} system/usr/bin/sh -c 'echo ok'"));

        // The package depends on the system's OpenSSL, which the image keeps beside its programs.
        foreach (var (root, options) in new[] { ("system", ""), ("package", "-E LD_LIBRARY_PATH=system/usr/lib/ipfs-cluster") })
        {
            await machines.RunAsUserAsync("pi", $"{Qemu} {options} {root}/usr/bin/ipfs-cluster-service --config {root}-peer init");
            Assert.StartsWith("ipfs version ", await machines.RunAsUserAsync("pi", $"{Qemu} {root}/usr/lib/ipfs-cluster/ipfs version"));
        }
    }

    [ContainerFact]
    public async Task An_ARM_peer_joins_an_x64_peer_and_adds_gets_and_publishes()
    {
        await using var machines = new ReleaseFixture(containers);
        await machines.StartAsync("one");
        await machines.StartAsync("pi");
        await machines.RunAsUserAsync("one", "tar -xzf /release/cluster-micro-*-linux-amd64.tar.gz --strip-components=1");
        await machines.StartPeerAsync("one", "./ipfs-cluster-service daemon --init --with-ipfs --ipfs-network private");
        var invite = (await machines.RunAsUserAsync("one", "./ipfs-cluster-service invite | grep -oE 'invite1-\\S+' | head -1")).Trim();

        // The kernel cannot start the programs by itself, so scripts take the place of their links. Kubo runs without emulation, so
        // the image's Kubo, which QEMU would show in /usr/bin, is removed.
        await machines.RunAsUserAsync("pi", $"""
            {UnpackImage}
            rm -r system/usr/bin
            tar -xzf /release/cluster-micro-*-linux-arm64.tar.gz --strip-components=1
            tar -xzf /release/cluster-micro-*-linux-amd64.tar.gz --strip-components=1 --wildcards --no-wildcards-match-slash '*/ipfs'
            for name in $(find . -maxdepth 1 -lname ipfs-cluster -printf '%f '); do
              rm $name
              printf '#!/bin/sh\nexec {Qemu} -0 %s /home/user/ipfs-cluster "$@"\n' $name >$name
              chmod +x $name
            done
            """);
        await machines.StartPeerAsync("pi", $"./ipfs-cluster-service daemon --init --with-ipfs --invite {invite}");
        await machines.UntilAsync("one", "2 of 2 online", "/home/user/ipfs-cluster-ctl health summary");
        await machines.UntilAsync("pi", "2 of 2 online", "/home/user/ipfs-cluster-ctl health summary");

        await machines.RunAsUserAsync("pi", ReleaseFixture.Walk("~/ipfs-cluster-ctl", "arm", peers: 2));
        await machines.RunAsUserAsync("one", ReleaseFixture.Walk("~/ipfs-cluster-ctl", "x64", peers: 2));

        // The single file needs the C++ library, which Debian's cross compiler brings, and OpenSSL, which the unpacked archive has.
        const string Client = "qemu-aarch64 -L /usr/aarch64-linux-gnu -E LD_LIBRARY_PATH=$HOME /release/ipfs-cluster-ctl-*-linux-arm64";
        await machines.RunAsUserAsync("pi", ReleaseFixture.Walk(Client, "file", peers: 2));
    }
}
