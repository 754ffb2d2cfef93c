"""Adds a folder with two copies, finds it, reads it back, and sees its unpin as an event.

CLUSTER_API_KEY=... python client.py HOST:9094 FOLDER
"""

import os
import sys
from collections.abc import Iterator
from pathlib import Path

import grpc
from ipfscluster.api.v1.content_pb2 import AddOptions, AddRequest, ReadContentRequest
from ipfscluster.api.v1.content_pb2_grpc import ContentServiceStub
from ipfscluster.api.v1.events_pb2 import WatchEventsRequest
from ipfscluster.api.v1.events_pb2_grpc import EventServiceStub
from ipfscluster.api.v1.pins_pb2 import DeletePinRequest, ListPinsRequest, PinOptions, PinWait
from ipfscluster.api.v1.pins_pb2_grpc import PinServiceStub

METADATA = {"example": "python"}


def upload(folder: Path, files: list[Path]) -> Iterator[AddRequest]:
    pin = PinOptions(name=folder.name, metadata=METADATA, min_copies=2)
    yield AddRequest(options=AddOptions(pin=pin, wait=PinWait(copies=2), wrap=True))
    for file in files:
        yield AddRequest(path=file.as_posix())
        with (folder / file).open("rb") as stream:
            while data := stream.read(64 * 1024):
                yield AddRequest(data=data)


def run(channel: grpc.Channel, folder: Path) -> None:
    content, pins = ContentServiceStub(channel), PinServiceStub(channel)
    # Sorting keeps the files of a directory together.
    files = sorted(path.relative_to(folder) for path in folder.rglob("*") if path.is_file())
    cid = content.Add(upload(folder, files)).roots[0].cid
    print("added", cid)

    search = ListPinsRequest(metadata=METADATA)
    while True:
        page = pins.ListPins(search)
        for pin in page.pins:
            print("found", pin.cid, "on", len(pin.allocations), "peers")
        search.page_token = page.next_page_token
        if not search.page_token:
            break

    for file in files:
        data = b"".join(part.data for part in content.ReadContent(ReadContentRequest(cid=cid, path=file.as_posix())))
        print("read", file.as_posix(), "intact" if data == (folder / file).read_bytes() else "CHANGED")

    watch = EventServiceStub(channel).WatchEvents(WatchEventsRequest(cid=cid, types=["pin.removed"]))
    next(watch)  # The first message says that the watch has begun.
    pins.DeletePin(DeletePinRequest(cid=cid))
    event = next(event for message in watch for event in message.events)
    print(event.type, event.cid)


if __name__ == "__main__":
    key = grpc.access_token_call_credentials(os.environ["CLUSTER_API_KEY"])
    with grpc.secure_channel(sys.argv[1], grpc.composite_channel_credentials(grpc.ssl_channel_credentials(), key)) as connection:
        run(connection, Path(sys.argv[2]))
