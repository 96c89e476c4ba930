"""Your OSD. So far it serves clients alone, and trusts the network. node.py has the methods that you can use."""
from typing import Any

from node import Map, Message, Node, Request


class OSD(Node):
    def on_start(self, disk: dict[str, Any]) -> None:
        self.objects: dict[str, str] = {}

    def on_map(self, new: Map) -> None:
        self.map = new

    def on_request(self, request: Request) -> None:
        if self.map.acting[:1] != [self.id]:
            return  # Only the primary serves clients. The client will try again.
        if request.op == "write":
            self.objects[request.object] = request.value
        elif request.op == "append":
            self.objects[request.object] = self.objects.get(request.object, "") + request.value
        self.reply(request, self.objects.get(request.object, ""))

    def on_message(self, sender: int, message: Message) -> None:
        # Messages come from self.send(osd, {"type": "hello", ...}) on another OSD.
        print("from", sender, message)

    def on_peek(self, name: str) -> str:
        return self.objects.get(name, "")


if __name__ == "__main__":
    OSD().run()
