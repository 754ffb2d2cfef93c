"""Adds a folder, finds it, reads it back, replaces a nested file, and sees the unpin of the old version as an event.

[CLUSTER_API_KEY=...] python client.py http://127.0.0.1:9094 FOLDER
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
from ipfscluster.api.v1.folders_pb2 import ChangeFolderRequest, FolderStep, PutStep
from ipfscluster.api.v1.folders_pb2_grpc import FolderServiceStub
from ipfscluster.api.v1.pins_pb2 import DeletePinRequest, ListPinsRequest, PinOptions, PinWait
from ipfscluster.api.v1.pins_pb2_grpc import PinServiceStub

NAME = "python-example"
METADATA = {"example": "python"}
KEY = (("authorization", f"Bearer {secret}"),) if (secret := os.environ.get("CLUSTER_API_KEY")) else ()


def upload(folder: Path, files: list[Path]) -> Iterator[AddRequest]:
    pin = PinOptions(name=NAME, metadata=METADATA)
    yield AddRequest(options=AddOptions(pin=pin, wait=PinWait(), wrap=True))
    for file in files:
        yield AddRequest(path=file.as_posix())
        with (folder / file).open("rb") as stream:
            while data := stream.read(64 * 1024):
                yield AddRequest(data=data)


def run(channel: grpc.Channel, folder: Path) -> None:
    content, pins = ContentServiceStub(channel), PinServiceStub(channel)
    # Sorting keeps the files of a directory together.
    files = sorted(path.relative_to(folder) for path in folder.rglob("*") if path.is_file())
    cid = content.Add(upload(folder, files), metadata=KEY).roots[0].cid
    print("added", cid)

    search = ListPinsRequest(metadata=METADATA)
    while True:
        page = pins.ListPins(search, metadata=KEY)
        for pin in page.pins:
            print("found", pin.cid, pin.name)
        search.page_token = page.next_page_token
        if not search.page_token:
            break

    def read(pin: str, path: str) -> bytes:
        return b"".join(part.data for part in content.ReadContent(ReadContentRequest(cid=pin, path=path), metadata=KEY))

    for file in files:
        print("read", file.as_posix(), "intact" if read(cid, file.as_posix()) == (folder / file).read_bytes() else "CHANGED")

    watch = EventServiceStub(channel).WatchEvents(WatchEventsRequest(cid=cid, types=["pin.removed"]), metadata=KEY)
    next(watch)  # The first message says that the watch has begun.
    step = FolderStep(put=PutStep(path="notes/today.txt", data=b"Hello"))
    changed = FolderServiceStub(channel).ChangeFolder(ChangeFolderRequest(folder=NAME, steps=[step], unpin=True), metadata=KEY)
    print("changed", changed.cid, read(NAME, "notes/today.txt").decode())

    event = next(event for message in watch for event in message.events)
    print(event.type, event.cid)
    pins.DeletePin(DeletePinRequest(cid=changed.cid), metadata=KEY)


if __name__ == "__main__":
    scheme, _, address = sys.argv[1].rpartition("://")
    with grpc.insecure_channel(address) if scheme == "http" else grpc.secure_channel(address, grpc.ssl_channel_credentials()) as connection:
        run(connection, Path(sys.argv[2]))
