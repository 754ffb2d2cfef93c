using Cluster.EndToEnd.Tests.Setup;

namespace Cluster.EndToEnd.Tests.Serving;

/// <summary>
/// Runs the manual's Caddyfile for several machines on two peers, with Pebble as the certificate authority. The reader always reaches the
/// first machine and the authority the second, which is the worst that a load balancer can do.
/// </summary>
public sealed class SeveralProxiesTests
{
    private const string Storage = "/mnt/shared/caddy";

    private const string Authority = """
        {"pebble": {"listenAddress": "10.7.0.3:14000", "managementListenAddress": "10.7.0.3:15000",
                    "certificate": "cert.pem", "privateKey": "key.pem", "httpPort": 80, "tlsPort": 443}}
        """;

    [MachineFact("caddy", "pebble", "pebble-challtestsrv", "openssl"), Trait("Category", "Long")]
    public async Task Caddys_pass_a_challenge_that_reaches_the_other_one_only_if_they_share_storage()
    {
        await using var network = await MachineFixture.CreateNetworkAsync("one", "two", "authority");
        await using var one = new MachineFixture(network, "one", PublishedPrograms.Out);
        await using var two = new MachineFixture(network, "two", PublishedPrograms.Out);
        await using var names = new MachineFixture(network, "authority", PublishedPrograms.Out);
        await using var authority = new MachineFixture(network, "authority", PublishedPrograms.Out);
        await PublishAsync(one, two);
        await names.StartAsync(
            "pebble-challtestsrv -dns01 127.0.0.1:8053 -management 127.0.0.1:8055 -http01= -https01= -tlsalpn01= "
            + "-defaultIPv4 10.7.0.2 -defaultIPv6=",
            "Starting management server");
        await File.WriteAllTextAsync($"{authority.Home}/pebble.json", Authority);
        await authority.RunAsync(
            "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=pebble -addext subjectAltName=IP:10.7.0.3 -keyout key.pem -out cert.pem");
        await authority.StartAsync(
            "PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 pebble -config pebble.json -dnsserver 127.0.0.1:8053",
            "ACME directory available");
        await authority.ObserveAsync("curl -fsS --cacert cert.pem -o root.pem https://10.7.0.3:15000/roots/0", static _ => true);

        await using (var first = await StartCaddyAsync("one", $"{one.Home}/caddy"))
        await using (await StartCaddyAsync("two", $"{two.Home}/caddy"))
        {
            Assert.DoesNotContain("Hello", await ReadAsync("10.7.0.1", seconds: 10));
            await Eventually.HoldsAsync(() => first.Log.Contains("challenge failed"));
        }

        await using (var first = await StartCaddyAsync("one", $"{authority.Home}/shared"))
        await using (var second = await StartCaddyAsync("two", $"{authority.Home}/shared"))
        {
            var page = await ReadAsync("10.7.0.1", seconds: 60);
            Assert.True(page == "Hello", $"{page}\n{first.Log}\n{second.Log}");
            Assert.Equal("Hello", await ReadAsync("10.7.0.2", seconds: 60));
            Assert.DoesNotContain("obtaining certificate", second.Log);
        }

        async Task<MachineFixture> StartCaddyAsync(string machine, string storage)
        {
            var page = await File.ReadAllTextAsync(Path.Combine(RepositoryPaths.Root, "docs", "share", "publish-a-site.md"));
            var file = page.Split("```caddyfile\n")[1..].Select(static rest => rest.Split("```")[0]).Single(text => text.Contains(Storage));
            var caddy = new MachineFixture(network, machine, PublishedPrograms.Out);
            var trial = $"acme_ca https://10.7.0.3:14000/dir\nacme_ca_root {authority.Home}/cert.pem\n";
            await File.WriteAllTextAsync($"{caddy.Home}/Caddyfile", file.Insert("{\n".Length, trial).Replace(Storage, storage));
            await caddy.StartAsync("caddy run --config Caddyfile", "serving initial configuration");
            return caddy;
        }

        async Task<string> ReadAsync(string address, int seconds) => (await authority.TypeAsync(
            $"curl -sS -m {seconds} --cacert root.pem --resolve docs.example.org:443:{address} https://docs.example.org/")).Output.Trim();
    }

    private static async Task PublishAsync(MachineFixture one, MachineFixture two)
    {
        await one.StartAsync("ipfs-cluster-service daemon --init --with-ipfs --ipfs-network private");
        await two.StartAsync((await one.RunAsync("ipfs-cluster-service invite 2>/dev/null")).Trim());
        await one.RunAsync("""
            mkdir public && echo Hello > public/index.html
            ipfs-cluster-ctl sites add --host docs.example.org docs
            ipfs-cluster-ctl sites publish docs public
            """);
        await two.ObserveAsync("curl -s -H 'Host: docs.example.org' http://127.0.0.1:9098/", static page => page.Contains("Hello"));
    }
}
