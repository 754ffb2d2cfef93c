namespace Cluster.Contracts;

/// <summary>What the services and their clients share about the two copies that the factor -1 promises.</summary>
public static class SecondCopies
{
    /// <summary>The number of copies.</summary>
    public const int Promised = 2;

    /// <summary>The header or trailer of the response to an add that has only one copy.</summary>
    public const string Header = "X-Single-Copy";

    /// <summary>The same for people.</summary>
    public const string Warning =
        "the content has only one copy, because no second peer could take one. Keep your original until \"health copies\" passes.";
}
