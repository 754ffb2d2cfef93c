namespace Cluster.EndToEnd.Tests.Guides;

/// <summary>The kinds of passages in a guide. Each needs other surroundings, and so has a test of its own.</summary>
internal enum GuidePart
{
    /// <summary>Typed by <c>GuideTests</c> in every run.</summary>
    Quick,

    /// <summary>Typed by <c>GuideTests</c> in the long run, together with the quick passages of the page.</summary>
    Slow,

    /// <summary>Typed by <c>BuildGuideTests</c>, in a clone.</summary>
    Build,

    /// <summary>Typed by <c>BuildGuideTests</c>, with an empty container engine.</summary>
    Image,

    /// <summary>Typed by <c>ContainerGuideTests</c>.</summary>
    Compose,

    /// <summary>Typed by the fixture of <c>KubernetesTests</c>.</summary>
    Kubernetes,

    /// <summary>Typed by <c>SystemdGuideTests</c>.</summary>
    Systemd,

    /// <summary>Typed by <c>ReleaseTests</c>, in the folder of a release.</summary>
    Release,
}
