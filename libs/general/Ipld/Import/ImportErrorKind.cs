namespace Ipld;

/// <summary>The kind of an <see cref="ImportException"/>.</summary>
public enum ImportErrorKind
{
    /// <summary>The content cannot be imported.</summary>
    Content,

    /// <summary>An option, such as the chunker or the hash function, has an invalid value.</summary>
    InvalidOption,

    /// <summary>A directory or a link was given where a CAR file was expected.</summary>
    NotACarFile,
}
