using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>A property by which the entries of the Pinning Service API are indexed.</summary>
public readonly record struct ListTerm
{
    // Users choose the texts, so the hash must resist collisions.
    private ListTerm(char kind, string text) =>
        Hash = BinaryPrimitives.ReadUInt128BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(kind + text)));

    /// <summary>The term that every entry has.</summary>
    public static ListTerm All => default;

    internal UInt128 Hash { get; }

    public static ListTerm FromName(string name) => new('n', name);

    public static ListTerm FromMeta(string key, string value) => new('m', FormattableString.Invariant($"{key.Length} {key}{value}"));

    /// <summary>Creates the term of failed requests, which the index by content lacks.</summary>
    public static ListTerm FromFailedContent(Cid cid) => new('c', cid.ToString());
}
