using Xunit;

namespace Cluster.Testing;

/// <summary>A fact that needs a <see cref="SmallDisk"/>, and is skipped where none can be mounted.</summary>
public sealed class MountFactAttribute : FactAttribute
{
    public MountFactAttribute()
    {
        if (!SmallDisk.CanMount())
            Skip = "Needs root with the right to mount a file system.";
    }
}
