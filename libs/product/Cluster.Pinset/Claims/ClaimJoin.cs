namespace Cluster.Pinset.Claims;

/// <summary>The effect of an administrator's write on a claim that its writer has not seen. The numbers are stored.</summary>
public enum ClaimJoin : byte
{
    /// <summary>The write replaces the claim, as <c>pin add</c> and an edit do.</summary>
    None = 0,

    /// <summary>The write only strengthens the claim, and gives it its own labels.</summary>
    Relabeling = 1,

    /// <summary>The write only strengthens the claim, and leaves the labels of another name alone, as a version of a folder does.</summary>
    Borrowing = 2,
}
