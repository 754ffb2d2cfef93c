namespace Cluster.WebConsole.Tests.Fixtures;

public enum InputDevice
{
    Mouse,
    Keyboard,
}
