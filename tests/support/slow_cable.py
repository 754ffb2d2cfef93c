"""Gives a port of the bridge br0 a rate and a delay, until the standard input ends. Run it as root in the bridge's network namespace.

    python3 slow_cable.py PORT BITS_PER_SECOND ROUND_TRIP_MS QUEUE_MS

After any input, the uplink behaves as if other traffic kept its queue full.

It does the work of tc's netem, which some kernels lack. The packets pass through two TAP devices, so TCP meets a real bottleneck.
"""

import fcntl
import os
import select
import struct
import subprocess
import sys
import time
from collections import deque

TUNSETIFF = 0x400454CA
TAP_WITHOUT_HEADER = 0x1002

# What a full queue still takes of the packets that pass here.
FREE_QUEUE_SECONDS = 0.1


class Direction:
    """The packets that are on their way from one device to the other."""

    def __init__(self, source: int, target: int, bits_per_second: float, delay: float, queue: float) -> None:
        self.source, self.target = source, target
        self.bits_per_second, self.delay, self.queue = bits_per_second, delay, queue
        self.packets: deque[tuple[float, bytes]] = deque()
        self.busy_until = 0.0

    def receive(self) -> None:
        while True:
            try:
                packet = os.read(self.source, 65536)
            except BlockingIOError:
                return
            now = time.monotonic()
            if self.busy_until - now < self.queue:
                self.busy_until = max(self.busy_until, now) + 8 * len(packet) / self.bits_per_second
                self.packets.append((self.busy_until + self.delay, packet))

    def deliver(self) -> None:
        while self.packets and self.packets[0][0] <= time.monotonic():
            os.write(self.target, self.packets.popleft()[1])


def create_tap(name: str, bridge: str) -> int:
    tap = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(tap, TUNSETIFF, struct.pack("16sH22x", name.encode(), TAP_WITHOUT_HEADER))
    subprocess.run(["ip", "link", "set", name, "master", bridge, "up"], check=True)
    return tap


def main(port: str, bits_per_second: float, delay: float, queue: float) -> None:
    subprocess.run(["ip", "link", "add", f"{port}b", "up", "type", "bridge"], check=True)
    subprocess.run(["ip", "link", "set", port, "master", f"{port}b"], check=True)
    near, far = create_tap(f"{port}n", f"{port}b"), create_tap(f"{port}f", "br0")
    uplink = Direction(near, far, bits_per_second, delay, queue)
    directions = [uplink, Direction(far, near, bits_per_second, delay, queue)]

    # The link must keep its pace while the peers keep all cores busy.
    os.nice(-10)
    print("ready", flush=True)
    while True:
        due = [direction.packets[0][0] for direction in directions if direction.packets]

        # Waking for each packet would take more processor time than the peers do.
        timeout = max(0.001, min(due) - time.monotonic()) if due else None
        if 0 in select.select([0, near, far], [], [], timeout)[0]:
            if not os.read(0, 1024):
                return
            uplink.delay, uplink.queue = delay + queue, FREE_QUEUE_SECONDS
        for direction in directions:
            direction.receive()
            direction.deliver()


if __name__ == "__main__":
    main(sys.argv[1], float(sys.argv[2]), float(sys.argv[3]) / 2000, float(sys.argv[4]) / 1000)
