namespace Libp2p.Bitswap;

/// <summary>Parameters of bitswap; the defaults are those of go-bitswap.</summary>
public sealed record BitswapOptions
{
    /// <summary>Bytes of a received message, at most; a longer one ends the stream.</summary>
    public int MaxMessageSize { get; init; } = 4 << 20;

    /// <summary>Size of blocks in bytes after which a message is sent; a larger block is sent alone.</summary>
    public int TargetMessageSize { get; init; } = 16384;

    /// <summary>Blocks up to this size in bytes are sent in response to want-have.</summary>
    public int ReplaceHaveSize { get; init; } = 1024;

    /// <summary>Maximum number of wants of one peer that are kept until their block arrives.</summary>
    public int MaxWantsPerPeer { get; init; } = 1024;

    /// <summary>Bytes of a CID; entries with longer ones are ignored.</summary>
    public int MaxCidLength { get; init; } = 168;

    /// <summary>Delay before all peers are asked when the expected ones do not respond.</summary>
    public TimeSpan SearchDelay { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Delay before another peer is asked for a block that one has announced.</summary>
    public TimeSpan AnswerTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Interval at which all wants are sent again.</summary>
    public TimeSpan ResendInterval { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Timeout for writing a list of wants, and for any progress in writing blocks; then the stream is reset.</summary>
    public TimeSpan SendTimeout { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Maximum number of blocks that one session requests concurrently.</summary>
    public int SessionWindow { get; init; } = 256;
}
