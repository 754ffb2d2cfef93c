namespace Cluster.WebConsole.Tests;

/// <summary>The tasks that people come for, on one shared cluster. An unexpected error in the browser's log fails a test.</summary>
[Collection(nameof(BrowserFixture))]
public sealed partial class TaskTests(ClusterFixture fixture, BrowserFixture browser) : IClassFixture<ClusterFixture>, IAsyncLifetime
{
    public static TheoryData<InputDevice> Devices => [InputDevice.Mouse, InputDevice.Keyboard];

    private ConsoleTab Tab => fixture.Tab;

    private PeerProcess Peer => fixture.Peer;

    private IReadOnlyList<ClusterMember> Members => fixture.Cluster.Members;

    public async ValueTask InitializeAsync() => await fixture.ResetAsync();

    public async ValueTask DisposeAsync()
    {
        // A page that asks for no pin, because the next test removes them.
        await Tab.ShowAsync("/nowhere");
        await Tab.SeeAsync("Page not found");
        Tab.AssertCleanLog();
    }

    private async Task BeginAsync(InputDevice device, string path = "/peers")
    {
        Tab.Device = device;
        await Tab.LoadAsync(path);
        await Expect(Tab.Page.Locator(".shell h1")).ToBeFocusedAsync();
    }

    /// <summary>Audits the page in one of the two runs of a task.</summary>
    private Task AuditOnceAsync() => Tab.Device == InputDevice.Mouse ? Tab.AuditAsync() : Task.CompletedTask;
}
