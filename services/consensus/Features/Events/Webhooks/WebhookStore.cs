using System.Text;
using Cluster.Contracts.Api.V1;
using Cluster.Pinset.Journal;
using Cluster.Storage;
using Google.Protobuf;

namespace Cluster.Consensus.Events;

/// <summary>
/// The rows of one webhook in the local database: its description, its position in the journal, and its queue. Only creation and removal
/// are synced: any other lost write repeats a delivery. Thread-safe.
/// </summary>
internal sealed class WebhookStore(Database database, string name)
{
    private const byte Prefix = 0x57;
    private const byte Descriptions = (byte)'d';

    private readonly byte[] _description = [Prefix, Descriptions, .. Encoding.ASCII.GetBytes(name)];
    private readonly byte[] _position = [Prefix, (byte)'p', .. Encoding.ASCII.GetBytes(name)];

    /// <summary>Prefix of: ID of an event → failed attempts, event.</summary>
    private readonly byte[] _queue = [Prefix, (byte)'q', .. Encoding.ASCII.GetBytes(name), 0];

    public static List<Webhook> List(Database database) =>
        database.ReadRows([Prefix, Descriptions], int.MaxValue).ConvertAll(row => Webhook.Parser.ParseFrom(row.Value));

    public void Create(Webhook webhook, JournalPosition position) => Write(Durability.Synced, batch =>
    {
        batch.Put(_description, webhook.ToByteArray());
        batch.Put(_position, Encoding.ASCII.GetBytes(position.ToString()));
    });

    public void Remove() => Write(Durability.Synced, batch =>
    {
        batch.Delete(_description);
        batch.Delete(_position);
        batch.DeletePrefix(_queue);
    });

    public Webhook Read() => Webhook.Parser.ParseFrom(database.GetBytes(_description));

    public string ReadCursor() => Encoding.ASCII.GetString(database.GetBytes(_position)!);

    public IEnumerable<(string Id, int Failures)> ListQueued()
    {
        using var rows = database.CreateCursor(CursorRange.Prefix(_queue), fillCache: false);
        while (rows.MoveNext())
            yield return (Encoding.ASCII.GetString(rows.Key[_queue.Length..]), rows.Value[0]);
    }

    public Event ReadQueued(string id) => Event.Parser.ParseFrom(database.GetBytes(GetKey(id)).AsSpan(1));

    /// <summary>Queues the events of a page and moves the position after them.</summary>
    public void Enqueue(Webhook webhook, EventPage page) => Write(Durability.Buffered, batch =>
    {
        foreach (var (message, _) in page.Items)
            batch.Put(GetKey(message.Id), [0, .. message.ToByteArray()]);
        batch.Put(_position, Encoding.ASCII.GetBytes(page.Position.ToString()));
        batch.Put(_description, webhook.ToByteArray());
    });

    /// <summary>Stores the result of an attempt. Without a number of failures the event leaves the queue.</summary>
    public void Update(Webhook webhook, Event message, int? failures) => Write(Durability.Buffered, batch =>
    {
        if (failures is null)
            batch.Delete(GetKey(message.Id));
        else
            batch.Put(GetKey(message.Id), [(byte)failures, .. message.ToByteArray()]);
        batch.Put(_description, webhook.ToByteArray());
    });

    /// <summary>Stores a disabled webhook and drops its queue.</summary>
    public void Disable(Webhook webhook) => Write(Durability.Buffered, batch =>
    {
        batch.Put(_description, webhook.ToByteArray());
        batch.DeletePrefix(_queue);
    });

    private byte[] GetKey(string id) => [.. _queue, .. Encoding.ASCII.GetBytes(id)];

    private void Write(Durability durability, Action<WriteBatch> fill)
    {
        using var batch = new WriteBatch();
        fill(batch);
        database.Write(batch, durability);
    }
}
