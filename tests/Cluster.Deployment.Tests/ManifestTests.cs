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
        var objects = new[] { "peers.yaml", "services.yaml" }
            .SelectMany(static file => KubernetesYaml.LoadAllFromString(File.ReadAllText(Path.Combine(folder, file)), strict: true)).ToArray();
        var peers = Assert.Single(objects.OfType<V1StatefulSet>());
        var services = objects.OfType<V1Service>().ToArray();
        Assert.Contains(services, service => service.Metadata.Name == peers.Spec.ServiceName && service.Spec.ClusterIP == "None");

        var labels = peers.Spec.Template.Metadata.Labels;
        Assert.All(services.Select(static service => service.Spec.Selector), Selects);
        Selects(peers.Spec.Selector.MatchLabels);
        Selects(Assert.Single(objects.OfType<V1PodDisruptionBudget>()).Spec.Selector.MatchLabels);

        var volumes = peers.Spec.Template.Spec.Volumes.Select(static volume => volume.Name).Concat(peers.Spec.VolumeClaimTemplates.Select(static claim => claim.Metadata.Name)).ToHashSet();
        Assert.All(peers.Spec.Template.Spec.InitContainers.Concat(peers.Spec.Template.Spec.Containers).SelectMany(static container => container.VolumeMounts), mount => Assert.Contains(mount.Name, volumes));

        void Selects(IDictionary<string, string> selector) => Assert.All(selector, label => Assert.Equal(label.Value, labels[label.Key]));
    }
}
