using Cluster.Testing.LocalIpfs;
using k8s;
using k8s.Models;

namespace Cluster.Deployment.Tests;

/// <summary>The files in <c>deploy/kubernetes</c>, read by the types of the Kubernetes API.</summary>
public sealed class ManifestTests
{
    private static readonly string folder = Path.Combine(RepositoryPaths.Root, "deploy", "kubernetes");

    [Fact]
    public void The_manifests_have_only_fields_that_Kubernetes_knows_and_name_each_other()
    {
        var objects = new[] { "peers.yaml", "services.yaml", "network-policy.yaml" }
            .SelectMany(static file => KubernetesYaml.LoadAllFromString(File.ReadAllText(Path.Combine(folder, file)), strict: true)).ToArray();
        var peers = Assert.Single(objects.OfType<V1StatefulSet>());
        var services = objects.OfType<V1Service>().ToArray();
        Assert.Contains(services, service => service.Metadata.Name == peers.Spec.ServiceName && service.Spec.ClusterIP == "None");

        var labels = peers.Spec.Template.Metadata.Labels;
        Assert.All(services.Select(static service => service.Spec.Selector), Selects);
        Selects(peers.Spec.Selector.MatchLabels);
        Selects(Assert.Single(objects.OfType<V1PodDisruptionBudget>()).Spec.Selector.MatchLabels);

        // The policy opens the ports that the pods offer, and only that of the IPFS swarm to all.
        var policy = Assert.Single(objects.OfType<V1NetworkPolicy>()).Spec;
        var pod = peers.Spec.Template.Spec;
        Selects(policy.PodSelector.MatchLabels);
        Assert.Equal(
            pod.InitContainers.Concat(pod.Containers).SelectMany(static container => container.Ports).Select(static port => $"{port.ContainerPort}").Order(),
            policy.Ingress.SelectMany(static rule => rule.Ports).Select(static port => port.Port.Value).Distinct().Order());
        Assert.All(Assert.Single(policy.Ingress, static rule => rule.FromProperty is null).Ports, static port => Assert.Equal("4001", port.Port.Value));
        Assert.Contains(pod.Containers[0].Env, static variable => variable is { Name: "CLUSTER_DISABLEREPINNING", Value: "false" });
        Assert.Contains(pod.Containers[0].Env, static variable => variable is { Name: "CLUSTER_REPLICAS_GCINTERVAL", Value: "24h" });

        var volumes = peers.Spec.Template.Spec.Volumes.Select(static volume => volume.Name).Concat(peers.Spec.VolumeClaimTemplates.Select(static claim => claim.Metadata.Name)).ToHashSet();
        Assert.All(peers.Spec.Template.Spec.InitContainers.Concat(peers.Spec.Template.Spec.Containers).SelectMany(static container => container.VolumeMounts), mount => Assert.Contains(mount.Name, volumes));

        void Selects(IDictionary<string, string> selector) => Assert.All(selector, label => Assert.Equal(label.Value, labels[label.Key]));
    }
}
