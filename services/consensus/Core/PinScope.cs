using Cluster.Contracts.V1;

namespace Cluster.Consensus;

/// <summary>
/// The pins that a caller reaches: all of them, or those of one owner. Features take it as a parameter, so code that forgets the caller
/// does not compile.
/// </summary>
public sealed record PinScope
{
    private PinScope()
    {
    }

    /// <summary>The scope of other peers and of an API without credentials. Features receive it from their callers only.</summary>
    public static PinScope All { get; } = new() { MayWritePinset = true };

    /// <summary>The scope of work that no caller has asked for. It reaches all pins, but its writes may take nothing away.</summary>
    public static PinScope Background { get; } = new() { MayWritePinset = true, IsBackground = true };

    /// <summary>Whether this is <see cref="Background"/>.</summary>
    public bool IsBackground { get; private init; }

    /// <summary>Whether the caller has confirmed that its unpin may remove content that a site serves.</summary>
    public bool IsForced { get; private init; }

    /// <summary>Whether the caller has confirmed that its restore may give the pins of a removed user to a new one of that name.</summary>
    public bool AdoptsPins { get; private init; }

    /// <summary>The user whose pins alone are reached: a caller with the role <c>pin</c>, or one that a caller has named.</summary>
    public string? Owner { get; private init; }

    /// <summary>Whether the caller has the role <c>pin</c>, so that it is the owner and must learn nothing of others.</summary>
    public bool IsConfined { get; private init; }

    /// <summary>The user who is recorded as the author of the caller's writes; null if there is none.</summary>
    public string? Author { get; private init; }

    /// <summary>Whether an administrator acts in place of the <see cref="Owner"/>.</summary>
    public bool IsDelegated { get; private init; }

    /// <summary>The ID of the key with which the author has called; null if there is none.</summary>
    public string? KeyId { get; private init; }

    /// <summary>Whether the caller may write pins and system records directly, as an administrator does.</summary>
    public bool MayWritePinset { get; private init; }

    /// <summary>Returns the scope of the caller that the gateway has authenticated; null stands for an API without credentials.</summary>
    public static PinScope FromCaller(Caller? caller) => caller is null ? All : new()
    {
        Owner = caller.Role == Role.Pin ? caller.User : null,
        IsConfined = caller.Role == Role.Pin,
        Author = caller.HasAdministrator ? caller.Administrator : caller.User,
        IsDelegated = caller.HasAdministrator,
        KeyId = caller.KeyId.Length > 0 ? caller.KeyId : null,
        MayWritePinset = caller.Role is not (Role.Pin or Role.Read),
    };

    /// <summary>Returns the scope of an unpin, which the caller may have forced.</summary>
    public PinScope WithForce(bool force) => force ? this with { IsForced = true } : this;

    /// <summary>Returns the scope of a restore, with which the caller may have asked for <see cref="AdoptsPins"/>.</summary>
    /// <exception cref="ClusterException">A caller with the role <c>pin</c> has asked for it.</exception>
    public PinScope WithAdoption(bool adopts) => !adopts ? this
        : !IsConfined ? this with { AdoptsPins = true }
        : throw new ClusterException(ClusterErrorKind.Denied, $"{Contracts.Denials.Forbidden}only an administrator can have pins adopted");

    /// <summary>Returns the scope of a call that may name an owner, whose pins it then reaches alone. The author stays.</summary>
    /// <exception cref="ClusterException">A caller with the role <c>pin</c> has named another user.</exception>
    public PinScope ForOwner(string owner) => owner.Length == 0 || owner == Owner ? this
        : Owner is null ? this with { Owner = owner }
        : throw new ClusterException(ClusterErrorKind.Denied, $"{Contracts.Denials.Forbidden}the role pin cannot name another owner");

    /// <summary>Returns the scope for writing a system record, after a feature has checked the caller's right to that record.</summary>
    public PinScope ForCheckedRecord() => MayWritePinset ? this : All with { Author = Author, KeyId = KeyId };
}
